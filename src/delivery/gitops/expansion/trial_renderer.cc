#include "delivery/gitops/expansion/trial_renderer.h"

#include <algorithm>

#include "delivery/gitops/expansion/expansion.h"
#include "delivery/gitops/expansion/site_values.h"
#include "delivery/gitops/expansion/withheld_files.h"
#include "delivery/gitops/sources/remote_origin.h"
#include "delivery/render/flux_root.h"
#include "delivery/render/objects.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"

namespace skerry::gitops {
namespace {

constexpr size_t kKeptTrialWeight = 32 << 20, kWeightOfTrial = 4096;
constexpr size_t kSampledSites = 32;

// Notes what one rendering reads. The renderer asks on the calling thread.
class ObservedContents final : public tree::Contents {
 public:
  explicit ObservedContents(tree::Tree files) : files_(std::move(files)) {}

  Result<std::string> get(const tree::Digest& digest) const override {
    std::string text = TRY(files_.contents()->get(digest));
    digests.insert(digest);
    has_encrypted = has_encrypted || text.find(kEncryptedValue) != text.npos;
    return text;
  }

  mutable std::set<tree::Digest> digests;
  mutable bool has_encrypted = false;

 private:
  const tree::Tree files_;
};

using ObservedRemotes = std::map<size_t, std::shared_ptr<ObservedContents>>;  // by the index in TrialRendering::remotes

// A remote base whose withheld files were read is left to the site. Returns whether none is.
bool remove_stubs(TrialRendering& trial, const ObservedRemotes& observed) {
  std::set<std::string> left_to_site;
  for (const auto& [index, contents] : observed)
    if (contents->digests.contains(withheld_digest())) left_to_site.insert(origin_key(trial.remotes[index].first));
  for (auto& [origin, result] : trial.remotes) {
    if (left_to_site.contains(origin_key(origin))) result = FetchResult{.why_not = kLacksSiteValues};
    else if (result && result->files) result->files->tree = without_stubs(result->files->tree);
  }
  return left_to_site.empty();
}

// Sets `lacks_inputs` if the Application reads a ConfigMap or a Secret that the repository does not have.
Result<Inputs> inputs_without_site(const MemoryCluster& cluster, Json application, bool& lacks_inputs) {
  Json& spec = application["spec"];
  if (!spec.is_object()) return Error(Reason::kInvalid, "spec is missing");
  spec.erase("decryption");
  const ReadObject read = [&](const ObjectId& id) -> Result<Json> {
    const Json& found = cluster.find(id);
    lacks_inputs = lacks_inputs || found.is_null();
    return found.is_null() ? Json::object() : found;
  };
  if (auto inputs = Inputs::gather(read, application)) return inputs;
  lacks_inputs = true;
  if (json::find(spec, "helm").is_object()) spec["helm"].erase("valuesFrom");
  if (json::find(spec, "flux").is_object()) spec["flux"].erase("valuesAt");
  return Inputs::gather(read, application);
}

// A Flux root reads its variables itself. Returns a lookup that gives the placeholder for all that the objects of
// `first` do not define, or null if it has read only those.
decltype(render::Cluster::lookup) lookup_with_site_values(const render::Rendered& first, const tree::Tree& files,
                                                          std::set<std::string> looked_up) {
  std::set<std::string> names;
  for (const std::string& path : first.files) collect_flux_variables(files.read(path).value_or(""), names);
  for (const Json& object : first.objects) {
    if (looked_up.erase(render::identity_of(object)) == 0) continue;
    std::erase_if(names, [&](const std::string& name) {
      return json::find(object, "data").contains(name) || json::find(object, "stringData").contains(name);
    });
  }
  if (looked_up.empty() || names.empty()) return nullptr;
  using Text = const std::string&;
  return [=](Text, Text kind, Text ns, Text name) -> Result<Json> {
    Json object = Json::object();
    if (looked_up.contains(kind + " " + ns + "/" + name))
      for (const std::string& variable : names) object["data"][variable] = kSiteValue;
    return object;
  };
}

bool renders_chart(const tree::Tree& files, const render::Recipe& recipe) {
  const auto names_chart = [](const Json& source) { return !json::str(source, "chart").empty(); };
  return recipe.format == render::Format::kHelm || files.has(recipe.path + "/Chart.yaml") ||
         recipe.fleet.contains("chart") || std::ranges::any_of(json::list_of(recipe.argo_cd, "sources"), names_chart);
}

// A download that a clone has replaced is not why the rendering has failed.
void erase_file_probes(TrialRendering& trial) {
  for (size_t i = trial.remotes.size(); i-- > 1;) {
    const auto &file = trial.remotes[i - 1], &clone = trial.remotes[i];
    if (!file.second && clone.second && file.first.url.starts_with(clone.first.url))
      trial.remotes.erase(trial.remotes.begin() + static_cast<ptrdiff_t>(i - 1));
  }
}

}  // namespace

bool is_media_file(const tree::File& file) {
  const std::string path = to_lower(file.path);
  for (const char* ending :
       {".png", ".jpg", ".jpeg", ".gif", ".webp", ".svg", ".pdf", ".mp4", ".mov", ".webm", ".drawio"})
    if (path.ends_with(ending)) return true;
  return false;
}

void TrialRenderer::take(Json object, TrialRendering& into) const {
  const ObjectId id = ObjectId::of(object);
  const Json& spec = json::find(object, "spec");
  if (kinds_.resource_of(id) != nullptr) {
    mask_encrypted_values(object);
    into.objects.push_back(std::move(object));
  } else if (id.is_crd()) {
    for (const Json& version : json::list_of(spec, "versions")) {
      const std::string api_version = json::str(spec, "group") + "/" + json::str(version, "name");
      into.api_versions.insert({api_version, api_version + "/" + json::str(spec, {"names", "kind"})});
    }
  } else if (id.kind == "ClusterRoleBinding" && json::str(object, {"roleRef", "name"}) == "cluster-admin") {
    for (const Json& subject : json::list_of(object, "subjects"))
      into.administrators.insert(api::make_key(json::str(subject, "namespace"), json::str(subject, "name")));
  } else {
    collect_(object, into.facts);
  }
}

TrialPtr TrialRenderer::render(const Job& job) {
  bool lacks_inputs = job.has_site_inputs;
  Result<Inputs> inputs = inputs_without_site(job.cluster, job.application, lacks_inputs);
  if (!inputs) {
    TrialPtr& failed = renderings_[inputs.error().message];
    if (!failed)
      failed = std::make_shared<TrialRendering>(TrialRendering{.status = inputs.error(), .is_certain = false});
    return failed;
  }
  // The expansion reports the Applications of a set that are for other clusters.
  if (inputs->recipe.argo_cd.is_object()) inputs->recipe.argo_cd.erase("site");
  // The CRDs differ between sites and grow during an expansion, and few charts fail without them.
  TrialPtr first = cached(job, *inputs, lacks_inputs, {});
  if (first->status || !first->is_chart || !first->is_certain) return first;
  return cached(job, *inputs, lacks_inputs, {job.api_versions.begin(), job.api_versions.end()});
}

void TrialRenderer::trim() {
  counted_.clear();
  if (weight_ <= kKeptTrialWeight) return;
  renderings_.clear();
  weight_ = 0;
}

TrialPtr TrialRenderer::cached(const Job& job, const Inputs& inputs, bool lacks_inputs,
                               const std::vector<std::string>& api_versions) {
  const std::string place = job.files.digest() + ObjectId::of(job.application).ns + "/" + inputs.recipe.path;
  TrialPtr& known = renderings_[tree::digest_of(place + inputs.text() + json::dump(inputs.recipe.owner) +
                                                join(api_versions, " ") + (lacks_inputs ? "?" : ""))];
  if (known) return known;
  weight_ += kWeightOfTrial;
  if (const auto chart = charts_.find(place);
      chart != charts_.end() && chart->second.count > kSampledSites && !names_withheld_file(job.application, job.files))
    return known = chart->second.last;

  known = std::make_shared<TrialRendering>(attempt(job, inputs, lacks_inputs, api_versions));
  for (const Json& object : known->objects) weight_ += render::weight_of(object);
  if (!known->is_chart) return known;
  Repeats& repeats = charts_[place];
  if (repeats.varies || known->reads_withheld || !known->facts.empty() ||
      std::ranges::any_of(known->objects, refers_to_files)) {
    repeats = {.varies = true};
  } else if (known->status && counted_.insert(place).second) {
    // Without its ConfigMaps and Secrets, which have the values of one site.
    repeats = {repeats.count + 1, false,
               std::make_shared<TrialRendering>(TrialRendering{.is_chart = true,
                                                               .api_versions = known->api_versions,
                                                               .contents = known->contents,
                                                               .remotes = known->remotes})};
  }
  return known;
}

void TrialRenderer::define_missing_variables(const tree::Tree& files, render::Recipe& recipe,
                                             const render::Cluster& cluster) const {
  Json variables = std::exchange(recipe.flux["substitute"], Json::object());
  std::set<std::string> names;
  if (const auto plain = renderer_.render(files, recipe, cluster))
    for (const Json& object : plain->objects) collect_flux_variables(json::dump(object), names);
  for (const std::string& name : names) variables.emplace(name, kSiteValue);
  recipe.flux["substitute"] = std::move(variables);
}

Status TrialRenderer::adapt(const Job& job, render::Rendered& rendered) const {
  if (ObjectId::of(job.application).ns == kAdministratorsNamespace && !client::is_written_by_tenant(job.application))
    for (const auto& dialect : kinds_.dialects()) TRY(dialect->adapt(job.application, rendered, job.cluster));
  return {};
}

TrialRendering TrialRenderer::attempt(const Job& job, Inputs inputs, bool lacks_inputs,
                                      const std::vector<std::string>& api_versions) {
  TrialRendering trial{.is_chart = renders_chart(job.files, inputs.recipe),
                       .is_certain = !lacks_inputs && !has_site_value(inputs.text())};
  const auto observed = std::make_shared<ObservedContents>(job.files);
  const tree::Tree files({job.files.files().begin(), job.files.files().end()}, observed);
  bool has_all_remotes = true;
  ObservedRemotes observed_remotes;

  render::Cluster cluster{.keep_encrypted = true, .api_versions = api_versions, .seed = "never leaves the hub"};
  using Text = const std::string&;
  std::set<std::string> looked_up;
  cluster.lookup = [&](Text, Text kind, Text ns, Text name) -> Result<Json> {
    looked_up.insert(kind + " " + ns + "/" + name);
    trial.is_certain = false;
    return Json::object();
  };
  cluster.fetch = [&](const render::Remote& remote) -> Result<tree::Tree> {
    const source::Origin origin = TRY(origin_of_remote(remote));
    const FetchResult result = TRY(trial.remotes.emplace_back(origin, job.fetch(origin)).second);
    if (result.files) {
      const tree::Tree& fetched = result.files->tree;
      return tree::Tree({fetched.files().begin(), fetched.files().end()},
                        observed_remotes[trial.remotes.size() - 1] = std::make_shared<ObservedContents>(fetched));
    }
    has_all_remotes = false;
    return Error(Reason::kNotFound, result.why_not);
  };
  if (lacks_inputs && inputs.recipe.flux.contains("substituteFrom"))
    define_missing_variables(files, inputs.recipe, cluster);

  Result<render::Rendered> rendered = renderer_.render(files, inputs.recipe, cluster, inputs.secret_values);
  if (rendered && !looked_up.empty() && !trial.is_chart && render::is_root_recipe(inputs.recipe)) {
    cluster.lookup = lookup_with_site_values(*rendered, job.files, looked_up);
    if (cluster.lookup) rendered = renderer_.render(files, inputs.recipe, cluster, inputs.secret_values);
  }
  // Only the sites know whether they install it. This is the last resort, after the attempt with their CRDs.
  if (!rendered && rendered.error().is(Reason::kInvalid) && trial.is_certain && trial.is_chart && has_all_remotes &&
      api_versions.size() == job.api_versions.size()) {
    cluster.release_revision = 2;
    if (auto upgrade = renderer_.render(files, inputs.recipe, cluster, inputs.secret_values))
      rendered = std::move(upgrade);
    trial.is_certain = trial.is_certain || !rendered;
  }
  has_all_remotes = remove_stubs(trial, observed_remotes) && has_all_remotes;
  // kustomize tries some URLs as a file before it clones them.
  if (rendered) std::erase_if(trial.remotes, [](const auto& remote) { return !remote.second; });
  else erase_file_probes(trial);
  trial.status = rendered ? adapt(job, *rendered) : rendered.error();
  trial.is_certain = trial.is_certain && has_all_remotes && !observed->has_encrypted;
  if (!rendered && !trial.is_certain && has_all_remotes && files.has("Chart.yaml")) {
    // No value can repair a chart that does not load.
    const auto loaded = renderer_.render(files, {.format = render::Format::kHelm, .only_reads = true}, cluster);
    trial.is_certain = !loaded;
    if (!loaded) trial.status = loaded.error();
  }

  for (const tree::File& file : files.files())
    if (is_media_file(file) && observed->digests.contains(file.digest)) trial.contents.insert(file.digest);
  trial.reads_withheld = observed->digests.contains(withheld_digest());
  if (!trial.status) return trial;
  std::ranges::copy_if(rendered->files, std::back_inserter(trial.left_out), tree::is_placeholder);
  trial.is_empty = rendered->objects.empty();
  for (Json& object : rendered->objects) take(std::move(object), trial);
  return trial;
}

}  // namespace skerry::gitops
