// What Helm adds to Sprig: other templates, the cluster, .Files and .Capabilities.
#include <algorithm>

#include "delivery/helm/rendering.h"
#include "kube/api/catalog.h"
#include "kube/api/version.h"
#include "lib/base/semver.h"
#include "lib/base/strings.h"

namespace skerry::helm {
namespace {

constexpr const char* kHelmVersion = "v4.2.0";  // whose behaviour this is
constexpr uint64_t kStepsOfALookup = kMaxSteps / 2000;

Result<Value> included(const Call& c) {
  const Template found = c.host.find_template(c.text(0));
  if (found.body == nullptr) return chart_error("no template " + in_quotes(c.text(0)));
  std::string out;
  TRY(execute(c.host, found, c[1].concrete(), out));
  return result_of(std::move(out));
}

Result<Value> text_as_template(const Call& c) {
  return result_of(TRY(rendering(c).run_text(c.text(0), c[1].concrete())));
}

Result<Value> required_value(const Call& c) {
  if (c[1].nothing() || (c[1].is_string() && is_empty(c[1]))) return Error(Reason::kInvalid, c.text(0));
  return c[1];
}

Result<Value> looked_up(const Call& c) {
  rendering(c).result.used_lookup = true;
  const Lookup& lookup = rendering(c).release.lookup;
  if (!c.heap.work(kStepsOfALookup) || !lookup) return c.heap.map();
  auto found = lookup(c.text(0), c.text(1), c.text(2), c.text(3));
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  if (found && found->contains("data")) rendering(c).note_found(*found);
  return found && found->is_object() ? c.heap.adopt(std::move(*found)) : c.heap.map();
}

constexpr Function kChartFunctions[] = {
    {"include", "sa", included},        {"tpl", "sa", text_as_template},
    {"required", "sa", required_value}, {"fail", "s", GIVES(Error(Reason::kInvalid, c.text(0)))},
    {"lookup", "ssss", looked_up},      {"getHostByName", "s", GIVES(std::string())},  // as Helm without --enable-dns
};

Result<Value> file_content(const Call& c) {
  const Value* found = c.receiver.find(c.text(0));
  return found != nullptr ? *found : Value::string("");
}

Result<Value> file_lines(const Call& c) {
  const Value content = *file_content(c);
  auto lines = split_text(c.heap, content.string(), "\n");
  if (lines.back().empty()) lines.pop_back();
  return string_list(c.heap, lines);
}

Result<Value> matching_files(const Call& c) {
  const Regex& regex = TRY(rendering(c).pattern(glob_expression(c.text(0))))->regex;
  Value out = c.heap.map(&kFiles);
  for (const auto& [path, content] : c.receiver.entries())
    if (pay_for_search(c.heap, regex, path.size()) && regex.search(path)) out.set(path, content);
  return out;
}

std::string files_as_data(const Call& c, bool encoded) {
  const Value data = c.heap.map();
  for (const auto& [path, content] : c.receiver.entries())
    if (c.heap.spend(content.size()))
      data.set(std::string(base_name(path)), encoded ? Value::string(base64_encode(content.string())) : content);
  return to_yaml(c.heap, data);
}

constexpr Function kFileMethods[] = {
    {"Get", "s", file_content},
    {"GetBytes", "s", file_content},
    {"Lines", "s", file_lines},
    {"Glob", "s", matching_files},
    {"AsConfig", "", GIVES(files_as_data(c, false))},
    {"AsSecrets", "", GIVES(files_as_data(c, true))},
};

Result<Value> is_served(const Call& c) {
  c.heap.work(c.receiver.size() / 8);
  const std::string& name = c.text(0);
  const bool found = std::ranges::any_of(c.receiver.items(), [&](const Value& one) { return one.string() == name; });
  if (!found) note_missing_api(c, c.receiver, name);
  return result_of(found);
}

constexpr Function kVersionSetMethods[] = {{"Has", "s", is_served}};
constexpr NamedType kVersionSet{.name = "common.VersionSet", .method = [](std::string_view name) {
                                  return find_function(kVersionSetMethods, name);
                                }};
constexpr NamedType kCapabilitiesType{.name = "*common.Capabilities", .is_struct = true};
constexpr NamedType kKubeVersionType{.name = "common.KubeVersion", .is_struct = true};
constexpr NamedType kBuildType{.name = "version.BuildInfo", .is_struct = true};

Json built_in_versions() {
  std::set<std::string> all;
  for (const api::Resource& row : api::Catalog::builtin()) {
    const std::string version = std::string(row.group) + (row.group.empty() ? "" : "/") + std::string(row.version);
    all.insert(version);
    all.insert(version + "/" + std::string(row.kind));
  }
  return all;
}

Value struct_of_texts(Heap& heap, const NamedType& type,
                      std::initializer_list<std::pair<const char*, std::string>> fields) {
  Value out = heap.map(&type);
  for (const auto& [name, text] : fields) out.set(name, Value::string(text));
  return out;
}

}  // namespace

constinit const NamedType kFiles{.name = "engine.files", .of_strings = true, .method = [](std::string_view name) {
                                   return find_function(kFileMethods, name);
                                 }};

Functions chart_functions() { return kChartFunctions; }

void note_missing_api(const Call& c, const Value& list, const std::string& name) {
  if (list.type() != &kVersionSet) return;
  std::set<std::string>& missing = rendering(c).result.missing_apis;
  const bool may_be_custom = name.size() <= kLongestApiName && name.find('.') != std::string::npos;
  if (may_be_custom && missing.size() < kMostMissingApis) missing.insert(name);
}

std::string kube_version_of(const Release& release) {
  if (release.kube_version.empty()) return std::string(api::kKubernetesVersion);
  return (release.kube_version[0] == 'v' ? "" : "v") + release.kube_version;
}

Value capabilities_value(Rendering& rendering) {
  static const Json kBuiltIn = built_in_versions();
  Heap& heap = rendering.heap;
  Value served = heap.view(kBuiltIn, Numbers::kInt64, &kVersionSet);
  if (!rendering.release.api_versions.empty() || !rendering.result.definitions.empty()) {
    Items all = served.items();
    for (const std::string& version : rendering.release.api_versions) all.push_back(Value::string(version));
    // Helm installs crds/ before it renders.
    for (const Json& definition : rendering.result.definitions)
      for (const Json& version : json::list_of(json::find(definition, "spec"), "versions")) {
        const std::string name = json::str(definition, {"spec", "group"}) + "/" + json::str(version, "name");
        const std::string kind = name + "/" + json::str(definition, {"spec", "names", "kind"});
        if (!heap.spend(2 * kind.size())) break;
        all.insert(all.end(), {Value::string(name), Value::string(kind)});
      }
    served = heap.list(std::move(all), &kVersionSet);
  }
  const std::string text = kube_version_of(rendering.release);
  const SemanticVersion version = SemanticVersion::parse(text).value_or(SemanticVersion{});
  const Value kube = struct_of_texts(
      heap, kKubeVersionType,
      {{"Version", text}, {"Major", std::to_string(version.major)}, {"Minor", std::to_string(version.minor)}});
  kube.set("", kube.deep_copy());
  kube.set("GitVersion", Value::string(text));
  kube.set("String", Value::string(text.substr(0, text.find_first_of("+-"))));
  Value out = heap.map(&kCapabilitiesType);
  out.set("APIVersions", served);
  out.set("KubeVersion", kube);
  out.set("HelmVersion",
          struct_of_texts(heap, kBuildType,
                          {{"Version", kHelmVersion}, {"GitCommit", ""}, {"GitTreeState", ""}, {"GoVersion", ""}}));
  // Charts tell by the end of this text whether Helm is new enough to have HelmVersion.
  out.set("String", Value::string("&{{" + text + "} [] {" + kHelmVersion + "}}"));
  return out;
}

}  // namespace skerry::helm
