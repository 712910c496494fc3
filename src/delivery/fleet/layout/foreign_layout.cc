#include "delivery/fleet/layout/foreign_layout.h"

#include <algorithm>

#include "delivery/gitops/applications/names.h"
#include "delivery/render/application_set.h"
#include "delivery/render/composition.h"
#include "delivery/render/fleet_bundle.h"
#include "delivery/render/manifests.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {
namespace {

Json labels_of_site(const SiteProfile& site) {
  Json labels = Json::object();
  for (const auto& [key, value] : site.labels) labels[key] = value;
  return labels;
}

class RancherFleetLayout final : public Layout {
 public:
  RancherFleetLayout(tree::Tree commit, std::string directory, std::vector<std::string> bundles)
      : commit_(std::move(commit)), directory_(std::move(directory)), bundles_(std::move(bundles)) {}

  std::unique_ptr<Layout> twin(const Layout*) const override { return std::make_unique<RancherFleetLayout>(*this); }
  const RolloutPolicy& rollout() const override { return rollout_; }
  Result<tree::Tree> repository() override { return commit_; }

  Result<std::vector<Assignment>> assignments(const SiteProfile& site) override {
    return std::vector<Assignment>{{"fleet", tree::digest_of(commit_.digest() + json::dump(spec_for(site))), true}};
  }

  Result<PackagePtr> package(const SiteProfile& site, const std::string&) override {
    Package package{.spec = spec_for(site), .objects_known = false};
    const render::Cluster without_keys{.keep_encrypted = true};
    render::Reading reading(commit_, without_keys);
    std::map<std::string, bool> deployed;  // by directory
    for (const std::string& directory : bundles_) {
      render::Reading own(commit_, without_keys);
      const auto bundle = TRY(render::FleetBundle::read(own, directory, package.spec["fleet"]));
      deployed[directory] = bundle.deployed;
      if (!bundle.deployed) continue;
      reading.paths.merge(own.paths);
      const std::string chart = render::path_from(directory, json::str(bundle.options, {"helm", "chart"}));
      if (chart == directory) continue;
      if (commit_.has(chart)) reading.paths.insert(chart);
      for (const tree::File& file : commit_.below(chart)) reading.paths.insert(file.path);
    }
    for (const tree::File& file : commit_.below(directory_)) {
      std::string holder = file.path;  // the innermost bundle
      while (!holder.empty() && !deployed.contains(holder)) holder = render::path_from(holder, "..");
      if (const auto found = deployed.find(holder); found != deployed.end() && found->second)
        reading.paths.insert(file.path);
    }
    for (const tree::File& file : commit_.below(directory_))  // With these, a site defers pruning.
      if (tree::is_placeholder(file.path)) reading.paths.insert(file.path);
    for (const std::string& path : reading.paths) package.sources[path] = TRY(commit_.read(path));
    package.sources[render::path_from(directory_, ".keep")];  // the directory exists even without a bundle
    return std::make_shared<const Package>(std::move(package));
  }

 private:
  Json spec_for(const SiteProfile& site) const {
    return {{"path", directory_}, {"fleet", {{"clusterName", site.name}, {"clusterLabels", labels_of_site(site)}}}};
  }

  const tree::Tree commit_;
  const std::string directory_;
  const std::vector<std::string> bundles_;
  const RolloutPolicy rollout_;
};

class ArgoCdLayout final : public Layout {
 public:
  ArgoCdLayout(tree::Tree commit, std::vector<RenderedObjectPtr> objects, std::vector<std::string> warnings,
               std::vector<Target> targets, std::set<std::string> left_out)
      : left_out_(std::move(left_out)),
        commit_(std::move(commit)),
        targets_(std::move(targets)),
        objects_(std::move(objects)),
        warnings_(std::move(warnings)) {
    for (const RenderedObjectPtr& object : objects_) digests_.push_back(tree::digest_of(json::dump(object->value)));
  }

  std::unique_ptr<Layout> twin(const Layout*) const override { return std::make_unique<ArgoCdLayout>(*this); }
  std::vector<Target> targets() const override { return targets_; }
  const RolloutPolicy& rollout() const override { return rollout_; }
  Result<tree::Tree> repository() override { return commit_; }

  Result<std::vector<Assignment>> assignments(const SiteProfile& site) override {
    const Json cluster = render::site_as_cluster(site.name, labels_of_site(site));
    std::string inputs = json::dump(cluster);
    for (size_t i = 0; i < objects_.size(); ++i)
      if (is_for(objects_[i]->value, cluster)) inputs += digests_[i];
    return std::vector<Assignment>{
        {.name = "argo-cd", .inputs = tree::digest_of(inputs), .refers = true, .left_out = left_out_}};
  }

  Result<PackagePtr> package(const SiteProfile& site, const std::string&) override {
    const Json cluster = render::site_as_cluster(site.name, labels_of_site(site));
    Package package{.spec = {{"format", "Manifests"}, {"targetNamespace", "argocd"}, {"createNamespace", true}},
                    .warnings = warnings_};
    Json secret = {{"apiVersion", "v1"}, {"kind", "Secret"}};
    secret["metadata"] = {{"namespace", "argocd"}, {"name", "skerry-site"}, {"labels", cluster["labels"]}};
    secret["metadata"]["annotations"][render::kArgoSiteMark] = "true";
    secret["stringData"] = {{"name", site.name}, {"server", cluster["server"]}};
    package.objects.push_back(std::make_shared<const RenderedObject>(RenderedObject{std::move(secret), "the Site"}));
    for (const RenderedObjectPtr& object : objects_)
      if (is_for(object->value, cluster)) package.objects.push_back(object);
    return std::make_shared<const Package>(std::move(package));
  }

 private:
  static bool is_for(const Json& object, const Json& cluster) {
    return json::str(object, "kind") != "Application" || render::is_destined_for(object, cluster);
  }

  const std::set<std::string> left_out_;
  const tree::Tree commit_;
  const std::vector<Target> targets_;
  const std::vector<RenderedObjectPtr> objects_;
  const std::vector<std::string> warnings_;
  std::vector<std::string> digests_;
  const RolloutPolicy rollout_;
};

bool has_rancher_field(const tree::Tree& commit, const std::string& path) {
  const auto documents = render::parse_documents(path, commit.read(path).value_or(""));
  if (!documents || documents->empty() || documents->front().value.contains("applications")) return false;
  for (const char* field : {"namespace", "defaultNamespace", "helm", "kustomize", "yaml", "targetCustomizations"})
    if (documents->front().value.contains(field)) return true;
  return false;
}

Result<bool> mentions_argo_cd(const tree::Tree& commit, const std::string& directory) {
  for (const tree::File& file : commit.below(directory)) {
    if (!render::has_manifest_extension(file.path)) continue;
    const std::string text = TRY(commit.read(file.path));
    if (text.find("argoproj.io/v1alpha1") != text.npos && text.find("Application") != text.npos) return true;
  }
  return false;
}

bool is_of_argo_cd(const Json& object) {
  return json::str(object, "apiVersion").starts_with("argoproj.io/") && json::str(object, "kind").starts_with("App");
}

bool is_local_destination(const Json& application) {
  return render::is_destined_for(application, {{"name", "in-cluster"}, {"server", "https://kubernetes.default.svc"}});
}

// In such a repository, what is for Argo CD's own cluster is meant for the management cluster, and not for each site.
bool addresses_other_clusters(const Json& object) {
  if (!is_of_argo_cd(object)) return false;
  const Json& application =
      json::str(object, "kind") == "ApplicationSet" ? json::find(object, {"spec", "template"}) : object;
  return json::str(object, "kind") != "AppProject" && !is_local_destination(application);
}

std::optional<Target> target_of_object(const Json& object) {
  const gitops::ObjectId id = gitops::ObjectId::of(object);
  if (gitops::annotation_in(object, "skerry.io/health") == "ignore" || (id.is("", "Namespace") && id.name == "argocd"))
    return std::nullopt;
  if (!is_of_argo_cd(object))
    return Target{id.text(), "it is not Argo CD's, and a repository for several clusters has no destination for it"};
  if (id.kind != "Application") return std::nullopt;
  return Target::of_destination(id.text(), json::find(object, {"spec", "destination"}));
}

}  // namespace

Target Target::of_destination(const std::string& subject, const Json& destination) {
  const std::string server = json::str(destination, "server"), name = json::str(destination, "name");
  Target target{.subject = subject,
                .why_not = "its destination " + in_quotes(server.empty() ? name : server) + " is not a site"};
  const size_t start = sizeof "https://" - 1, end = server.rfind(".site.invalid");
  const std::string site = server.empty()                      ? name
                           : end != server.npos && end > start ? server.substr(start, end - start)
                                                               : "";
  Json application;
  application["spec"]["destination"] = destination;
  if (render::is_destined_for(application, render::site_as_cluster(site, {}))) target.site = site;
  return target;
}

Result<std::unique_ptr<Layout>> read_foreign_layout(const tree::Tree& commit, const std::string& directory,
                                                    const LayoutTools& tools) {
  // A file without any field of Rancher's may be a hub's own with a mistake. It must not replace all applications.
  const tree::File* top = commit.find(render::path_from(directory, "fleet.yaml"));
  if (top != nullptr && !has_rancher_field(commit, top->path)) return nullptr;
  if (TRY(render::has_fleet_bundles(commit, directory))) {
    TRY(tree::require_directory(tree::without_optional(commit), directory));
    return std::make_unique<RancherFleetLayout>(commit, directory,
                                                TRY(render::fleet_bundle_directories(commit, directory)));
  }
  if (top != nullptr || !TRY(mentions_argo_cd(commit, directory))) return nullptr;
  UsedRemotes used;
  auto read = tools.render(commit, {.path = directory, .target_namespace = "argocd"}, {}, used);
  if (!read && used.has_failed) return Error(Reason::kServiceUnavailable, read.error().message);
  // A single cluster reads more layouts. If it cannot read this one either, the expansion reports that.
  if (!read && !read.error().is(Reason::kInvalid)) return read.error();
  if (!read || std::ranges::none_of(read->objects, tools.is_legacy ? is_of_argo_cd : addresses_other_clusters))
    return nullptr;
  render::Rendered& rendered = *read;
  std::vector<Target> targets;
  std::vector<RenderedObjectPtr> objects;
  std::vector<std::string> warnings;
  for (size_t i = 0; i < rendered.objects.size(); ++i) {
    Json& object = rendered.objects[i];
    const std::string kind = json::str(object, "kind");
    if (auto target = target_of_object(object)) targets.push_back(std::move(*target));
    if (is_of_argo_cd(object))
      objects.push_back(
          std::make_shared<const RenderedObject>(RenderedObject{std::move(object), rendered.origins[i], true}));
    else warnings.push_back(rendered.origins[i] + ": the " + kind + " is not Argo CD's, and is not sent to sites");
  }
  std::set<std::string> left_out(rendered.files.begin(), rendered.files.end());
  std::erase_if(left_out, std::not_fn(tree::is_placeholder));
  return std::make_unique<ArgoCdLayout>(commit, std::move(objects), std::move(warnings), std::move(targets),
                                        std::move(left_out));
}

}  // namespace skerry::fleet
