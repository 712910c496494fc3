#include "delivery/gitops/applications/inputs.h"

#include <algorithm>

#include "delivery/gitops/applications/capabilities.h"
#include "delivery/gitops/applications/flux_inputs.h"
#include "delivery/gitops/argo/project.h"
#include "delivery/helm/chart.h"
#include "delivery/render/objects.h"
#include "delivery/render/variables.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/extent.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostObjectsOfRelease = 5000;  // they are listed in one status

void collect_scalars(const Json& value, std::vector<std::string>& out) {
  if (!value.is_structured()) out.push_back(value.is_string() ? value.get<std::string>() : json::dump(value));
  else
    for (const Json& member : value) collect_scalars(member, out);
}

// "line N: " if `message` names a line.
std::string line_of_error(const std::string& message) {
  const size_t start = message.find("line ");
  if (start == std::string::npos) return "";
  const size_t end = message.find_first_not_of("0123456789", start + 5);
  return end == start + 5 ? "" : message.substr(start, end - start) + ": ";
}

Result<Json> values_from(const ReadObject& read, const std::string& ns, const Json& reference) {
  const ObjectId id{"v1", json::str(reference, "kind"), json::str(reference, "namespace", ns),
                    json::str(reference, "name")};
  const Json holder = TRY(read(id));
  const std::string key = json::str(reference, "key"), target = json::str(reference, "targetPath");
  if (!json::find(holder, {"data", key}).is_string()) {
    if (json::boolean(reference, "optional")) return Json::object();
    return Error(Reason::kNotFound, holder.is_null() ? "there is no " + id.text() : id.text() + " has no key " + key);
  }
  std::string text = json::str(holder, {"data", key});
  if (id.kind == "Secret") text = base64_decode(text).value_or("");
  if (!target.empty()) {
    Json values = Json::object();
    TRY(helm::set_value(values, target, text));
    return values;
  }
  auto values = helm::parse_values(text);
  if (values) return values;
  // The cause may quote the text; the line number does not.
  std::string why = values.error().message;
  if (id.kind == "Secret") why = line_of_error(why) + "not a map in YAML";
  return Error(Reason::kInvalid, id.text() + ", key " + key + ": " + why);
}

// `reseeded`: the objects of the same rendering with another seed.
void mark_random_names(Release& release, const std::vector<Json>& reseeded) {
  std::set<std::string> stable;
  for (const Json& object : reseeded) stable.insert(ObjectId::of(object).key());
  for (Release::Item& item : release.items)
    item.has_random_name = runs_to_completion(item.id) && !stable.contains(item.id.key());
}

}  // namespace

Result<Inputs> Inputs::gather(Account& account, const Json& application) {
  return gather([&](const ObjectId& id) { return account.get(id); }, application);
}

Result<Inputs> Inputs::gather(const ReadObject& read, const Json& application) {
  const Json& spec = json::find(application, "spec");
  const ObjectId self = ObjectId::of(application);
  Inputs in;
  in.recipe = TRY(render::Recipe::from_spec(spec));
  if (json::str(spec, "targetNamespace").empty()) in.recipe.target_namespace = self.ns;
  if (in.recipe.release_name.empty()) in.recipe.release_name = self.name;
  in.recipe.owner = {{"namespace", self.ns}, {"name", self.name}};
  for (const char* field : {"source", "serviceAccountName", "decryption"})
    if (spec.contains(field)) in.recipe.owner["spec"][field] = spec[field];

  Json values = Json::object();
  size_t weight = 0;
  for (const Json& reference : json::list_of(json::find(spec, "helm"), "valuesFrom")) {
    Json more = TRY(values_from(read, self.ns, reference));
    if ((weight += render::weight_of(more)) > render::kMaxValuesWeight)
      return Error(Reason::kInvalid, "helm.valuesFrom: the combined values are too large");
    if (json::str(reference, "kind") == "Secret") collect_scalars(more, in.secret_values);
    render::escape_variables(more, in.recipe.variables);  // a password may look like one
    helm::merge_values(values, more);
  }
  if (in.recipe.values.is_object()) helm::merge_values(values, in.recipe.values);
  in.recipe.values = std::move(values);
  TRY(add_flux_inputs(read, self.ns, in));

  const Json& keys = json::find(spec, "decryption");
  if (const ObjectId id{"v1", "Secret", json::str(keys, "namespace", self.ns), json::str(keys, "secretName")};
      !id.name.empty()) {
    const Json secret = TRY(read(id));
    if (secret.is_null()) return Error(Reason::kNotFound, "there is no " + id.text());
    for (const auto& [key, value] : json::object_or_empty(json::find(secret, "data")).items()) {
      if (!value.is_string()) continue;
      const std::string bytes = base64_decode(value.get<std::string>()).value_or("");
      in.age_keys += TRY(in_file(id.text() + ", key " + key, decode_user_bytes(bytes))) + "\n";
    }
  }
  return in;
}

std::string Inputs::text() const {
  const bool foreign = !recipe.argo_cd.is_null() || !recipe.fleet.is_null();
  return (foreign ? json::dump(recipe.argo_cd) + json::dump(recipe.fleet) : "") +
         join({recipe.path, std::to_string(static_cast<int>(recipe.format)), recipe.target_namespace,
               json::dump(recipe.variables), recipe.release_name, join(recipe.values_files, "\t"),
               json::dump(recipe.values) + join(recipe.integer_values, "\t"),
               age_keys + (recipe.flux.is_null() ? "" : json::dump(recipe.flux))},
              "\n");
}

std::string Inputs::text(const tree::Tree& files, const std::vector<std::string>& read) const {
  // With Flux's `copy` and `cluster`, the path is not where the files are.
  const bool moved = recipe.flux.contains("copy") || recipe.flux.contains("cluster");
  std::string out = text() + files.subtree(moved ? "" : recipe.path).digest();
  for (const tree::File& file : files.files())
    if (!recipe.flux.is_null() && file.path.ends_with(".sourceignore")) out += file.path + file.digest;
  for (const std::string& path : read) out += files.has(path) ? files.find(path)->digest : "-";
  // A chart elsewhere in the tree is a dependency, which may have gained a file.
  const std::string own = clean_path("./" + recipe.path);
  for (const std::string& path : read)
    if (path.ends_with("/Chart.yaml") && own != "." && !path.starts_with(own + "/"))
      out += files.subtree(path.substr(0, path.rfind('/'))).digest();
  const auto is_fleet_file = [](const std::string& path) { return path.find("fleet.y") != path.npos; };
  if (std::ranges::any_of(read, is_fleet_file)) out += json::dump(recipe.owner);  // its bundles inherit from it
  return out;
}

Result<Release> Inputs::render(const render::Renderer& renderer, const tree::Tree& files, Account& account,
                               const api::Catalog& catalog, render::Cluster cluster,
                               std::vector<std::string>& warnings) const {
  bool saw_secrets = !secret_values.empty(), looked_up = false;
  cluster.age_keys = age_keys;
  cluster.describes_release = true;
  cluster.api_versions = custom_api_versions(catalog);
  std::set<std::string> missing_apis;
  cluster.note_missing_api = [&](const std::string& name) {
    if (missing_apis.size() < helm::kMostMissingApis) missing_apis.insert(name.substr(0, helm::kLongestApiName));
  };
  cluster.is_namespaced = [&](const std::string& api_version, const std::string& kind) {
    const api::ResourcePtr row = catalog.find_kind(api_version, kind);
    return row ? std::optional(row->namespaced) : std::nullopt;
  };
  cluster.lookup = [&](const std::string& api_version, const std::string& kind, const std::string& ns,
                       const std::string& name) {
    looked_up = true;
    saw_secrets = saw_secrets || kind == "Secret";
    return account.lookup({api_version, kind, ns, name}, renderer.limits().weight);
  };
  bool has_fetched = false;
  if (cluster.fetch)
    cluster.fetch = [&, fetch = cluster.fetch](const render::Remote& remote) {
      has_fetched = true;
      return fetch(remote);
    };
  auto rendered = renderer.render(files, recipe, cluster, secret_values);
  if (!rendered) return rendered.error();
  if (rendered->objects.size() > kMostObjectsOfRelease)
    return Error(Reason::kInvalid,
                 "an Application may have at most " + std::to_string(kMostObjectsOfRelease) + " objects");
  if (const Json& project = json::find(recipe.argo_cd, "project"); !project.is_null())
    TRY(enforce_project(project, rendered->objects, catalog));
  Release release = TRY(Release::of(std::move(rendered->objects), rendered->definitions));
  if (!rendered->repeatable && std::ranges::any_of(release.items, runs_to_completion, &Release::Item::id)) {
    cluster.seed += " of names";
    cluster.describes_release = false;
    mark_random_names(release, TRY(renderer.render(files, recipe, cluster, secret_values)).objects);
  }
  release.files = std::move(rendered->files);
  if (has_fetched) release.files.emplace_back(kRemoteVersionsFile);
  release.secretive = saw_secrets || rendered->has_encrypted;
  release.looked_up = looked_up;
  release.missing_apis.assign(missing_apis.begin(), missing_apis.end());
  release.doubt = rendered->doubt;
  release.kustomizes_charts = !rendered->release.is_object() && release.has_chart_files();
  if (const Json& helm = rendered->release; helm.is_object())
    release.helm = {json::str(helm, "name"), json::str(helm, "namespace"), json::dump(helm),
                    !secret_values.empty() || rendered->has_encrypted};
  warnings = std::move(rendered->warnings);
  warnings.insert(warnings.end(), rendered->notes.begin(), rendered->notes.end());
  return release;
}

}  // namespace skerry::gitops
