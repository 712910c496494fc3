#include "delivery/fleet/layout/layout.h"

#include <algorithm>

#include "delivery/fleet/layout/foreign_layout.h"
#include "delivery/fleet/layout/machines_file.h"
#include "delivery/fleet/layout/material.h"
#include "delivery/fleet/layout/memo.h"
#include "delivery/gitops/applications/inputs.h"
#include "delivery/render/composition.h"
#include "delivery/render/variables.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"

namespace skerry::fleet {
namespace {

constexpr size_t kKeptMaterial = 8000, kKeptRendered = 2000;  // objects, of some kilobytes each

// An application of the fleet's file, with its paths as they are for some sites, and what is at those.
struct Variant {
  Status status{};
  Json spec{};
  render::Recipe recipe{};
  std::shared_ptr<const Material> material{};
  std::vector<std::shared_ptr<const Material>> values_files{};
  VariableNames variables{};
  bool has_encrypted = false, lacks_remote = false;
  std::string digest{};  // of all that
  mutable std::vector<std::weak_ptr<const RenderedObject>> last_objects{};
};

// An object that has come out as it did for the last site becomes that very one, which others know again by its
// address.
void share_with_last(const Variant& variant, std::vector<RenderedObjectPtr>& objects) {
  for (size_t i = 0; i < std::min(objects.size(), variant.last_objects.size()); ++i)
    if (auto last = variant.last_objects[i].lock();
        last && last != objects[i] && last->is_bundled == objects[i]->is_bundled && last->value == objects[i]->value)
      objects[i] = std::move(last);
  variant.last_objects.assign(objects.begin(), objects.end());
}

// Those texts of a spec that say what is read, and where it goes.
std::vector<Json*> places_in_spec(Json& spec) {
  std::vector<Json*> places{&spec["path"], &spec["targetNamespace"]};
  if (json::find(spec, {"helm", "valuesFiles"}).is_array())
    for (Json& file : spec["helm"]["valuesFiles"]) places.push_back(&file);
  return places;
}

// Could `pattern`, a path with variables, name the file at `path` or a folder that it is in?
bool may_name(std::string_view pattern, std::string_view path) {
  const auto wanted = split(pattern, '/'), parts = split(path, '/');
  if (wanted.size() > parts.size()) return false;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const size_t open = wanted[i].find("${"), close = wanted[i].rfind('}');
    const bool fits = open == std::string_view::npos ? parts[i] == wanted[i]
                                                     : parts[i].starts_with(wanted[i].substr(0, open)) &&
                                                           parts[i].ends_with(wanted[i].substr(close + 1));
    if (!fits) return false;
  }
  return true;
}

PackagePtr settings_package(Json spec) {
  Json object = json::object_of("apiVersion", "skerry.io/v1", "kind", "NodeSettings", "metadata",
                                json::object_of("name", "default"), "spec", std::move(spec));
  return std::make_shared<Package>(
      Package{.spec = json::object_of("format", "Manifests", "targetNamespace", "kube-system"),
              .objects = {std::make_shared<const RenderedObject>(RenderedObject{std::move(object), "settings"})}});
}

class CommitLayout final : public Layout {
 public:
  CommitLayout(tree::Tree commit, std::string file_name, FleetFile file, const LayoutTools& tools)
      : commit_(std::move(commit)), tools_(tools), file_name_(std::move(file_name)), file_(std::move(file)) {
    for (FleetFile::Application& application : file_.applications) {
      VariableNames& names = in_places_.emplace_back();
      for (const Json* place : places_in_spec(application.spec)) collect_site_variables(*place, names);
      const render::Recipe recipe = *render::Recipe::from_spec(application.spec);
      values_files_.insert(recipe.values_files.begin(), recipe.values_files.end());
    }
  }

  std::unique_ptr<Layout> twin(const Layout* beside) const override {
    auto made = std::make_unique<CommitLayout>(commit_, file_name_, file_, tools_);
    made->declarations_ = declarations_;
    if (const auto* other = dynamic_cast<const CommitLayout*>(beside)) made->last_values_ = other->last_values_;
    return made;
  }

  const RolloutPolicy& rollout() const override { return file_.rollout; }
  DeclarationsPtr declarations() const override { return declarations_; }
  bool is_implied() const override { return !commit_.has(file_name_); }
  void rest() override { tools_.rest(); }

  std::vector<Target> targets() const override {
    std::vector<Target> all;
    const auto add = [&](const std::string& subject, const api::LabelSelector& sites) {
      if (!sites.empty()) all.push_back({subject, "no site has " + sites.to_string(), sites});
    };
    for (const FleetFile::Application& one : file_.applications)
      add(one.is_cluster ? "cluster " + json::str(one.spec, "path") : "application " + one.name, one.sites);
    for (const FleetFile::Group& group : file_.groups) add("a group of values", group.sites);
    for (const MaintenanceWindow& window : file_.rollout.windows) add("a maintenance window", window.sites);
    return all;
  }

  Result<tree::Tree> repository() override {
    if (!repository_) repository_ = TRY(without_site_values(commit_, commit_, file_name_));
    return *repository_;
  }

  Result<std::vector<Assignment>> assignments(const SiteProfile& profile) override {
    const SiteProfile site = declarations_->with_labels(profile);
    TRY(turn_to(site));
    std::vector<Assignment> out;
    for (size_t i = 0; i < file_.applications.size(); ++i) {
      const FleetFile::Application& application = file_.applications[i];
      if ((!out.empty() && out.back().name == application.name) || !application.sites.matches(site.labels)) continue;
      for (const std::string& other : application.depends_on)
        if (!index_of(other, site))
          return render::error_at(file_name_,
                                  application.name + " depends on " + other + ", which is not assigned to this site");
      if (application.is_cluster && !takes_remotes(site))
        return Error(Reason::kInvalid, "this site's version cannot receive a whole repository: upgrade it");
      const auto made_of = variant(i);
      const bool refers = made_of->material && made_of->material->refers;
      out.push_back(
          {application.name, inputs_of(*made_of, site), refers, made_of->lacks_remote, application.is_cluster});
      if (made_of->material) out.back().left_out = made_of->material->left_out;
    }
    if (const Json settings = declarations_->node_settings(site); !settings.is_null()) {
      if (index_of(kSettingsApplication, site))
        return render::error_at(
            file_name_, std::string("settings need the application name ") + kSettingsApplication + ". Rename yours");
      out.insert(std::ranges::lower_bound(out, std::string(kSettingsApplication), {}, &Assignment::name),
                 {kSettingsApplication, tree::digest_of(kSettingsApplication + json::dump(settings))});
    }
    return out;
  }

  Result<PackagePtr> package(const SiteProfile& profile, const std::string& application) override {
    const SiteProfile site = declarations_->with_labels(profile);
    const auto index = index_of(application, site);
    if (!index && application == kSettingsApplication)
      if (Json settings = declarations_->node_settings(site); !settings.is_null())
        return settings_package(std::move(settings));
    if (!index)
      return Error(Reason::kNotFound, "no application " + application + " is assigned to the site " + site.name);
    TRY(turn_to(site));
    const auto made_of = variant(*index);
    TRY(made_of->status);
    const std::string inputs = inputs_of(*made_of, site);
    auto package = packages_.find<Package>(inputs);
    if (package) return package;
    package = std::make_shared<Package>(TRY(make_package(file_.applications[*index], *made_of, site)));
    if (!made_of->variables.contains("site.name") && recurrence_.is_worth_keeping(application, inputs))
      packages_.keep(inputs, package, 1 + package->objects.size() + package->sources.size());
    return package;
  }

 private:
  Status turn_to(const SiteProfile& site) {
    if (!site_ || !site_->is_of(site)) site_ = TRY(SiteVariables::read(file_, commit_, site, *last_values_));
    return {};
  }

  std::optional<size_t> index_of(const std::string& name, const SiteProfile& site) const {
    for (size_t i = 0; i < file_.applications.size(); ++i)
      if (file_.applications[i].name == name && file_.applications[i].sites.matches(site.labels)) return i;
    return std::nullopt;
  }

  std::string inputs_of(const Variant& variant, const SiteProfile& site) const {
    std::string own = site_->fingerprint(variant.variables);
    if (variant.material && variant.material->chart && site.rules) own += site.rules->api_digest;
    return own.empty() ? variant.digest : tree::digest_of(variant.digest + own);
  }

  std::shared_ptr<const Variant> variant(size_t index) {
    if (auto only = only_variants_[index].lock()) return only;
    const std::string key = std::to_string(index) + " " + site_->fingerprint(in_places_[index]);
    if (auto known = materials_.find<Variant>(key)) return known;
    const FleetFile::Application& application = file_.applications[index];
    auto made = std::make_shared<Variant>(Variant{.spec = application.spec});
    made->status = gather(application, site_->pick(in_places_[index]), *made);
    made->digest =
        tree::digest_of(application.name + (application.renders_at_site ? "+" : "") + json::dump(made->spec) +
                        made->digest + (made->status ? "" : made->status.error().message));
    materials_.keep(key, made);
    if (in_places_[index].empty()) only_variants_[index] = made;
    return made;
  }

  Status gather(const FleetFile::Application& application, const Json& in_places, Variant& out) {
    for (Json* place : places_in_spec(out.spec)) {
      auto text = render::substitute_in_name(place->get_ref<const std::string&>(), in_places);
      if (!text) return render::error_at(file_name_, text.error().message);
      *place = std::move(*text);
    }
    if (application.is_cluster) {
      out.digest = TRY(repository()).digest();
      return {};
    }
    render::Recipe& recipe = out.recipe = TRY(render::Recipe::from_spec(out.spec));
    if (!is_dns_label(recipe.target_namespace))
      return render::error_at(
          file_name_, "targetNamespace " + in_quotes(recipe.target_namespace) + " is not a valid namespace name");
    if (recipe.release_name.empty()) recipe.release_name = application.name;
    collect_site_variables(recipe.values, out.variables);
    out.material = TRY(use(
        "at " + json::str(out.spec, "format") + " " + recipe.target_namespace + " " + recipe.path,
        [&] { return Material::of_application(commit_, recipe, tools_); }, out));
    if (out.spec.contains("helm") && !out.material->chart)
      return render::error_at(recipe.path, "`helm` is given, but there is no Chart.yaml");
    for (const std::string& path : recipe.values_files)
      out.values_files.push_back(TRY(use(
          "values " + path, [&] { return Material::of_values(commit_, path); }, out)));
    if (out.has_encrypted && !out.spec.contains("decryption"))
      return render::error_at(
          file_name_, application.name + " has SOPS-encrypted files: decryption.secretName must name the site's key");
    // Which files are left out of a chart that travels.
    for (const std::string& path : out.material->paths)
      if (out.material->chart && is_for_others(path, recipe)) out.digest += path;
    return {};
  }

  Result<std::shared_ptr<const Material>> use(const std::string& key,
                                              const std::function<std::shared_ptr<Material>()>& read, Variant& by) {
    auto material = materials_.find<Material>(key);
    if (!material) {
      material = read();
      materials_.keep(key, material, 1 + std::max(material->objects.size(), material->paths.size()));
    }
    by.lacks_remote =
        !material->status && (material->remotes.has_failed || material->status.error().is(Reason::kServiceUnavailable));
    TRY(material->status);
    by.digest += material->digest;
    by.variables.insert(material->variables.begin(), material->variables.end());
    by.has_encrypted |= material->has_encrypted;
    return material;
  }

  // Of a file in a chart's folder: people keep their sites' values there.
  bool is_for_others(const std::string& path, const render::Recipe& recipe) const {
    if (path == file_name_ || path == file_.machines_file ||
        (!file_.site_values.empty() && may_name(file_.site_values, path)))
      return true;
    if (std::ranges::none_of(values_files_, [&](const std::string& pattern) { return may_name(pattern, path); }))
      return false;
    return path != clean_path("./" + recipe.path + "/Chart.yaml") &&
           path != clean_path("./" + recipe.path + "/values.yaml");
  }

  // Whether it would come out the same at the site.
  Result<bool> add_release(const Variant& variant, Json values, const SiteProfile& site, Package& package) {
    render::Cluster cluster;
    if (site.rules) {
      cluster.kube_version = site.rules->kube_version;
      cluster.api_versions = site.rules->api_versions;
    }
    const render::Recipe recipe{.path = variant.recipe.path,
                                .format = variant.recipe.format,
                                .target_namespace = variant.recipe.target_namespace,
                                .release_name = variant.recipe.release_name,
                                .values = std::move(values)};
    UsedRemotes as_in_material;
    auto release = TRY(tools_.render(commit_, recipe, std::move(cluster), as_in_material));
    for (size_t i = 0; i < release.objects.size(); ++i)
      package.objects.push_back(
          std::make_shared<const RenderedObject>(RenderedObject{.value = std::move(release.objects[i]),
                                                                .origin = std::move(release.origins[i]),
                                                                .is_bundled = i < release.definitions}));
    return release.repeatable && !variant.material->asks_for_history;
  }

  Result<Package> make_package(const FleetFile::Application& application, const Variant& variant,
                               const SiteProfile& site) {
    if (application.is_cluster) {
      const tree::Digest digest = TRY(repository()).digest();
      return Package{
          .spec = variant.spec, .sources = {{"digest", digest}}, .objects_known = false, .is_repository = true};
    }
    const Json variables = site_->pick(variant.variables);
    const render::Recipe& recipe = variant.recipe;
    Package package{.spec = variant.spec, .warnings = variant.material->warnings};
    bool at_site = application.renders_at_site || variant.has_encrypted || !variant.material->repeatable ||
                   !json::find(variant.spec, {"helm", "valuesFrom"}).empty();
    if (variant.material->chart) {
      Json values = Json::object();
      for (size_t i = 0; i < recipe.values_files.size(); ++i)
        TRY(render::add_values(values, variant.values_files[i]->values, recipe.values_files[i], variables));
      TRY(render::add_values(values, recipe.values, file_name_, variables));
      const auto repeatable = add_release(variant, std::move(values), site, package);
      if (!repeatable && !at_site) return repeatable.error();
      if (!repeatable)
        package.warnings.push_back("not checked, since it may need what only the site has: " +
                                   repeatable.error().message);
      package.objects_known = repeatable.has_value();
      at_site = at_site || !*repeatable;
      package.spec["helm"]["releaseName"] = recipe.release_name;
    } else {
      package.objects = TRY(variant.material->objects_with(variables, recipe.target_namespace));
    }
    share_with_last(variant, package.objects);
    render::Uniqueness uniqueness;
    for (const auto& object : package.objects) TRY(uniqueness.add(object->value, object->origin));

    if (at_site) {
      package.spec["variables"] = variables;
      for (const std::string& path : variant.material->paths)
        if (!variant.material->chart || !is_for_others(path, recipe)) package.sources[path] = TRY(commit_.read(path));
      for (const std::string& path : recipe.values_files) package.sources[path] = TRY(commit_.read(path));
      if (variant.material->chart && !takes_remotes(site))  // An older site would take it for a broken subchart.
        for (const std::string& path : variant.material->left_out) package.sources.erase(path);
      package.remotes = variant.material->remotes.trees;
      for (const auto& [origin, files] : package.remotes)
        if (variant.material->remotes.has_range) package.sources[gitops::kRemoteVersionsFile] += files.digest() + "\n";
    }
    if (package.sources.empty()) {
      for (const char* key : {"path", "helm", "decryption", "variables"}) package.spec.erase(key);
      package.spec["format"] = "Manifests";
      for (const std::string& path : variant.material->left_out) package.placeholders[path] = TRY(commit_.read(path));
    }
    return package;
  }

  const tree::Tree commit_;
  const LayoutTools tools_;
  std::optional<tree::Tree> repository_;
  const std::string file_name_;
  FleetFile file_;
  DeclarationsPtr declarations_ = std::make_shared<const Declarations>(std::exchange(file_.declarations, {}));
  std::vector<VariableNames> in_places_;  // for each application, in its places_in_spec()
  // A short way to the variant of each application that has no variables there.
  std::vector<std::weak_ptr<const Variant>> only_variants_{file_.applications.size()};
  std::set<std::string> values_files_;  // of all applications, with their variables
  std::optional<SiteVariables> site_;   // of the last site that was asked about
  Memo materials_{kKeptMaterial}, packages_{kKeptRendered};
  Recurrence recurrence_;

  std::shared_ptr<LastValuesFile> last_values_ = std::make_shared<LastValuesFile>();
};

bool is_manifest_file(const tree::Tree& commit, const std::string& path) {
  const auto documents = render::parse_documents(path, commit.read(path).value_or(""));
  return documents && !documents->empty() && documents->front().value.contains("apiVersion") &&
         documents->front().value.contains("metadata");
}

Result<std::unique_ptr<Layout>> implied_layout(const tree::Tree& commit, const std::string& missing_file,
                                               const std::string& path, const LayoutTools& tools) {
  Json file;
  file["clusters"][0]["path"] = path;
  FleetFile parsed = TRY(FleetFile::parse(missing_file, json::dump(file)));
  return std::make_unique<CommitLayout>(commit, missing_file, std::move(parsed), tools);
}

}  // namespace

std::map<std::string, std::string> Package::files() const {
  if (!sources.empty()) return sources;
  // Apart, so that what all sites have alike is stored once, and not sent again when a site's values change.
  std::map<std::string, std::string> out;
  if (objects.empty()) out["common.json"];
  for (const auto& object : objects) {
    std::string& items = out[object->is_bundled ? render::kBundledCrdsFile
                             : object->common   ? "common.json"
                                                : "own.json"];
    items.append(items.empty() ? "" : ",\n").append(json::dump(object->value));
  }
  for (auto& [path, text] : out) text = R"({"apiVersion":"v1","kind":"List","items":[)" + text + "]}\n";
  out.insert(placeholders.begin(), placeholders.end());
  return out;
}

Result<std::unique_ptr<Layout>> Layout::read(const tree::Tree& commit, const std::string& file,
                                             const LayoutTools& tools) {
  const tree::File* found = commit.find(file);
  if (("/" + file).ends_with("/fleet.yaml")) {
    const std::string directory = render::path_from(file, "..");
    if (auto foreign = TRY(read_foreign_layout(commit, directory, tools))) return foreign;
    if (!found) return implied_layout(commit, file, directory.empty() ? "." : directory, tools);
  } else if (found && is_manifest_file(commit, file)) {
    return implied_layout(commit, "", found->path, tools);
  }
  if (!found)
    return render::error_at(file,
                            "the repository has no such file; add it to define which sites run which applications");
  const std::string text = TRY(commit.read(file));
  FleetFile parsed = TRY(FleetFile::parse(file, text));
  if (!parsed.site_values.empty()) TRY(tree::require_directory(tree::without_optional(commit), parsed.site_values));
  if (!parsed.site_values.empty() && !commit.has_folder(parsed.site_values))
    return render::error_at(file, "siteValues: there is no directory " + parsed.site_values);
  TRY(tree::require_path(commit, parsed.site_values));
  if (!parsed.machines_file.empty()) {
    TRY(tree::require_path(commit, parsed.machines_file));
    if (!commit.has(parsed.machines_file))
      return render::error_at(file, "machinesFile: there is no file " + parsed.machines_file);
    const std::string table = TRY(commit.read(parsed.machines_file));
    if (const Status read = read_machines_file(table, parsed.declarations); !read)
      return render::error_at(parsed.machines_file, read.error().message);
  }
  return std::make_unique<CommitLayout>(commit, found->path, std::move(parsed), tools);
}

}  // namespace skerry::fleet
