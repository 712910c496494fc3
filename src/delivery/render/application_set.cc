#include "delivery/render/application_set.h"

#include <algorithm>

#include "delivery/helm/text_template.h"
#include "delivery/render/argo_cd.h"
#include "delivery/render/composition.h"
#include "delivery/render/glob.h"
#include "delivery/render/objects.h"
#include "kube/api/selector.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"
#include "lib/json/yaml.h"
#include "lib/tree/missing.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

constexpr size_t kMostParameterSets = 5000;
constexpr int kDeepestGenerator = 2;

// With goTemplate a set of parameters is any map. Without, it is flat, and its values are strings.
using ParameterSets = std::vector<Json>;

void flatten_into(Json& flat, const std::string& prefix, const Json& value) {
  if (!value.is_structured()) flat[prefix] = value.is_string() ? value.get<std::string>() : json::dump(value);
  else
    for (const auto& [key, member] : value.items())
      flatten_into(flat, prefix + (prefix.empty() ? "" : ".") + key, member);
}

Json flattened(const Json& value) {
  Json flat = Json::object();
  flatten_into(flat, "", value);
  return flat;
}

// "{{ name }}". An unknown name stays as it is.
std::string replace_parameters(const std::string& text, const Json& parameters) {
  std::string out;
  size_t at = 0;
  for (size_t open = 0, close = 0;
       (open = text.find("{{", at)) != text.npos && (close = text.find("}}", open)) != text.npos; at = close + 2) {
    const std::string_view tag = std::string_view(text).substr(open, close + 2 - open);
    out += text.substr(at, open - at) + json::str(parameters, trim(tag.substr(2, tag.size() - 4)), tag);
  }
  return out + text.substr(at);
}

// A generator's template repeats required fields with empty values, which override nothing.
void override_template(Json& base, const Json& over) {
  if (!over.is_object()) {
    if (!over.empty() && over != "") base = over;
    return;
  }
  if (!over.empty() && !base.is_object()) base = Json::object();
  for (const auto& [key, value] : over.items())
    if (!value.empty() && value != "") override_template(base[key], value);
}

std::string generator_kind(const Json& generator) {
  for (const auto& [key, value] : json::object_or_empty(generator).items())
    if (key != "selector") return key;
  return "";
}

class SetExpansion {
 public:
  SetExpansion(Reading& reading, const Json& options)
      : reading_(reading),
        options_(options),
        set_(json::find(options, "applicationSet")),
        spec_(json::find(set_, "spec")),
        go_(json::boolean(spec_, "goTemplate")),
        strict_(std::ranges::count(json::strings(json::find(spec_, "goTemplateOptions")), "missingkey=error") > 0) {}

  Result<std::vector<Json>> applications() {
    std::vector<Json> out;
    size_t weight = 0;
    for (const Json& generator : json::list_of(spec_, "generators")) {
      Json model = json::find(spec_, "template");
      override_template(model, json::find(generator, {generator_kind(generator), "template"}));
      for (const Json& parameters : TRY(generate(generator, 0)))
        if ((weight += weight_of(out.emplace_back(TRY(application(model, parameters))))) > kMaxWeight)
          return error_at("generators", "the Applications are too large together");
    }
    return out;
  }

 private:
  Result<std::string> expand_text(const std::string& text, const Json& parameters) const {
    if (!go_) return replace_parameters(text, parameters);
    auto out = helm::expand_template(text, parameters, strict_);
    if (!out) return error_at(in_quotes(text.substr(0, 100)), out.error().message);
    return out;
  }

  // In all strings and keys.
  Result<Json> expand(const Json& value, const Json& parameters) const {
    if (value.is_string()) return Json(TRY(expand_text(value.get<std::string>(), parameters)));
    if (!value.is_structured()) return value;
    Json out(value.type());
    for (const auto& [key, member] : value.items()) {
      Json expanded = TRY(expand(member, parameters));
      if (value.is_array()) out.push_back(std::move(expanded));
      else out[TRY(expand_text(key, parameters))] = std::move(expanded);
    }
    return out;
  }

  Result<Json> application(const Json& model, const Json& parameters) const {
    Json made = TRY(expand(model, parameters));
    const std::string project = json::str(made, {"spec", "project"});
    if (const std::string text = json::str(spec_, "templatePatch"); !text.empty()) {
      const auto patch = json::parse_yaml(TRY(expand_text(text, parameters)));
      if (!patch) return error_at("templatePatch", patch.error().message);
      if (patch->is_object()) made = json::apply_merge_patch(made, *patch);
    }
    Json out = {{"apiVersion", "argoproj.io/v1alpha1"}, {"kind", "Application"}};
    out["spec"] = json::object_or_empty(json::find(made, "spec"));
    out["spec"]["project"] = project;  // a patch must not change it
    Json& metadata = out["metadata"];
    for (const char* field : {"name", "labels", "annotations", "finalizers"})
      if (const Json& value = json::find(made, {"metadata", field}); !value.empty()) metadata[field] = value;
    const Json& owner = json::find(set_, "metadata");
    metadata["namespace"] = json::str(owner, "namespace");
    if (!metadata.contains("finalizers") && !json::boolean(spec_, {"syncPolicy", "preserveResourcesOnDeletion"}))
      metadata["finalizers"].push_back("resources-finalizer.argocd.argoproj.io");
    if (owner.contains("uid"))
      metadata["ownerReferences"].push_back({{"apiVersion", "argoproj.io/v1alpha1"},
                                             {"kind", "ApplicationSet"},
                                             {"name", json::str(owner, "name")},
                                             {"uid", json::str(owner, "uid")},
                                             {"controller", true}});
    return out;
  }

  Result<ParameterSets> generate(const Json& generator, int depth) {
    const std::string kind = generator_kind(generator);
    const Json& options = json::find(generator, kind);
    ParameterSets sets;
    if (depth > kDeepestGenerator) return error_at("generators", "they are nested too deeply");
    if (kind == "list") sets = TRY(from_list(options));
    else if (kind == "clusters") sets = TRY(from_clusters(options));
    else if (kind == "git") sets = TRY(from_git(options));
    else if (kind == "matrix") sets = TRY(from_matrix(options, depth));
    else if (kind == "merge") sets = TRY(from_merge(options, depth));
    else return error_at("generators", "the generator " + in_quotes(kind) + " is not supported");
    if (sets.size() > kMostParameterSets) return error_at(kind, "it generates more than 5,000 Applications");
    if (!generator.contains("selector")) return sets;
    const api::LabelSelector selector = TRY(api::LabelSelector::from_json(generator["selector"]));
    std::erase_if(sets, [&](const Json& parameters) { return !selector.matches_json(flattened(parameters)); });
    return sets;
  }

  Json parameters_of(const Json& data) const { return go_ ? json::object_or_empty(data) : flattened(data); }

  // Adds the generator's `values`, which may use the other parameters.
  Result<Json> with_values(Json parameters, const Json& generator) const {
    const Json values = TRY(expand(json::object_or_empty(json::find(generator, "values")), parameters));
    if (!values.empty()) parameters.update(parameters_of({{"values", values}}));
    return parameters;
  }

  Result<ParameterSets> from_list(const Json& list) const {
    const auto more = json::parse_yaml(json::str(list, "elementsYaml", "[]"));
    if (!more) return error_at("list.elementsYaml", more.error().message);
    ParameterSets sets;
    for (const Json* elements : {&json::list_of(list, "elements"), &json::array_or_empty(*more)})
      for (const Json& element : *elements) sets.push_back(parameters_of(element));
    return sets;
  }

  Result<ParameterSets> from_clusters(const Json& generator) const {
    const auto selector = TRY(api::LabelSelector::from_json(json::object_or_empty(json::find(generator, "selector"))));
    ParameterSets sets;
    for (const Json& cluster : json::list_of(options_, "clusters")) {
      if (!selector.empty() && json::boolean(cluster, "implicit")) continue;
      if (!selector.matches_json(json::find(cluster, "labels"))) continue;
      const std::string name = json::str(cluster, "name");
      Json data = {{"name", name},
                   {"nameNormalized", helm::normalized_name(name)},
                   {"server", json::str(cluster, "server")},
                   {"project", ""}};
      for (const char* field : {"labels", "annotations"})
        data["metadata"][field] = json::object_or_empty(json::find(cluster, field));
      sets.push_back(TRY(with_values(parameters_of(data), generator)));
    }
    if (json::boolean(generator, "flatList")) return ParameterSets(1, Json{{"clusters", sets}});
    return sets;
  }

  Json path_parameters(const Json& git, const std::string& directory, const std::string& file) const {
    const std::string base = directory.substr(directory.rfind('/') + 1), prefix = json::str(git, "pathParamPrefix");
    Json path = {{"basename", base}, {"basenameNormalized", helm::normalized_name(base)}};
    if (!file.empty()) path.update({{"filename", file}, {"filenameNormalized", helm::normalized_name(file)}});
    const std::vector<std::string_view> segments = split(directory, '/');
    Json out;
    if (go_) {
      path.update({{"path", directory}, {"segments", segments}});
      (prefix.empty() ? out : out[prefix])["path"] = std::move(path);
      return out;
    }
    const std::string name = prefix.empty() ? "path" : prefix + ".path";
    flatten_into(out, name, path);
    out[name] = directory;
    for (size_t i = 0; i < segments.size(); ++i) out[name + "[" + std::to_string(i) + "]"] = segments[i];
    return out;
  }

  // Those that an entry's `path` matches, and no entry with `exclude`.
  static std::set<std::string> selected(const std::set<std::string>& paths, const Json& entries, Glob::Star star) {
    std::set<std::string> out;
    for (const bool exclude : {false, true})
      for (const Json& entry : entries) {
        if (json::boolean(entry, "exclude") != exclude) continue;
        const Glob glob(json::str(entry, "path"), star);
        for (const std::string& path : paths) {
          if (!glob.matches(path)) continue;
          if (exclude) out.erase(path);
          else out.insert(path);
        }
      }
    return out;
  }

  Result<std::string> root_of(const Json& git) const {
    for (const Json& repository : json::list_of(options_, "repositories"))
      if (json::str(repository, "repoURL") == json::str(git, "repoURL") &&
          json::str(repository, "revision") == json::str(git, "revision"))
        return json::str(repository, "root");
    return error_at("git", "the repository " + json::str(git, "repoURL") +
                               " is not available: parameters in repoURL and revision are not supported");
  }

  Result<ParameterSets> from_git(const Json& git) {
    const std::string root = TRY(root_of(git));
    const tree::Tree repository = reading_.tree.subtree(root);
    for (const char* list : {"directories", "files"})
      for (const Json& entry : json::list_of(git, list))
        if (!json::boolean(entry, "exclude")) TRY(tree::require_matches(repository, json::str(entry, "path")));
    std::set<std::string> files, directories;
    for (const tree::File& file : repository.files()) {
      if (file.path.starts_with(kArgoSourcesDirectory)) continue;
      files.insert(file.path);
      for (size_t slash = 0; (slash = file.path.find('/', slash + 1)) != file.path.npos;)
        if (std::string path = file.path.substr(0, slash); ("/" + path).find("/.") == path.npos)
          directories.insert(std::move(path));
    }
    ParameterSets sets;
    for (const std::string& path : selected(directories, json::list_of(git, "directories"), Glob::kWithinSegment))
      sets.push_back(TRY(with_values(path_parameters(git, path, ""), git)));
    for (const std::string& path : selected(files, json::list_of(git, "files"), Glob::kAcrossSlashes)) {
      const std::vector<Document> documents = TRY(parse_documents(path, TRY(reading_.read(path_from(root, path)))));
      const Json content = documents.empty() ? Json::object() : documents.front().value;
      const size_t slash = path.rfind('/');
      for (const Json& data : content.is_array() ? content : Json::array({content})) {
        if (!data.is_object()) return error_at(path, "it must be a map or a list of maps");
        Json parameters = parameters_of(data);
        parameters.update(
            path_parameters(git, slash == path.npos ? "." : path.substr(0, slash), path.substr(slash + 1)));
        sets.push_back(TRY(with_values(std::move(parameters), git)));
      }
    }
    return sets;
  }

  // The second generator may use the parameters of the first. Its `values` may also use its own, so they wait.
  Result<Json> second_generator(const Json& generator, const Json& parameters) const {
    const std::string kind = generator_kind(generator);
    const Json& values = json::find(generator, {kind, "values"});
    if (!values.is_object()) return expand(generator, parameters);
    Json out = generator;
    out[kind].erase("values");
    out = TRY(expand(out, parameters));
    for (const auto& [key, value] : values.items()) {
      const Result<Json> early = expand(value, parameters);
      out[kind]["values"][key] = early && json::dump(*early).find("<no value>") == std::string::npos ? *early : value;
    }
    return out;
  }

  Result<ParameterSets> from_matrix(const Json& matrix, int depth) {
    const Json& generators = json::list_of(matrix, "generators");
    if (generators.size() != 2) return error_at("matrix", "it needs exactly two generators");
    ParameterSets sets;
    for (const Json& first : TRY(generate(generators[0], depth + 1)))
      for (Json& second : TRY(generate(TRY(second_generator(generators[1], first)), depth + 1))) {
        for (const auto& [key, value] : first.items())
          if (!go_ && second.contains(key) && second[key] != value)
            return error_at("matrix", "both generators set " + key + ", to different values");
        helm::merge_values(second, first);
        sets.push_back(std::move(second));
        if (sets.size() > kMostParameterSets) return sets;
      }
    return sets;
  }

  Result<ParameterSets> from_merge(const Json& merge, int depth) {
    const Json& generators = json::list_of(merge, "generators");
    const std::vector<std::string> merge_keys = json::strings(json::find(merge, "mergeKeys"));
    if (generators.size() < 2 || merge_keys.empty()) return error_at("merge", "it needs two generators and mergeKeys");
    std::map<std::string, Json> base;
    for (size_t i = 0; i < generators.size(); ++i) {
      std::set<std::string> seen;
      for (Json& parameters : TRY(generate(generators[i], depth + 1))) {
        const Json flat = flattened(parameters);
        Json values;
        for (const std::string& name : merge_keys) values[name] = json::find(flat, name);
        const std::string key = json::dump(values);
        if (!seen.insert(key).second) return error_at("merge", "one generator has " + key + " twice");
        if (i == 0) base[key] = std::move(parameters);
        else if (base.contains(key)) helm::merge_values(base[key], parameters);
      }
    }
    ParameterSets sets;
    for (auto& [key, parameters] : base) sets.push_back(std::move(parameters));
    return sets;
  }

  Reading& reading_;
  const Json &options_, &set_, &spec_;
  const bool go_, strict_;
};

}  // namespace

Result<std::vector<Json>> generate_applications(Reading& reading, const Json& options) {
  std::vector<Json> all = TRY(SetExpansion(reading, options).applications());
  if (options.contains("site"))
    std::erase_if(all, [&](const Json& application) { return !is_destined_for(application, options["site"]); });
  return all;
}

Json site_as_cluster(const std::string& name, const Json& labels) {
  Json cluster = {{"name", name}, {"server", "https://" + name + ".site.invalid"}};
  cluster["labels"] = json::object_or_empty(labels);
  cluster["labels"][kArgoSecretType] = "cluster";
  return cluster;
}

bool is_destined_for(const Json& application, const Json& cluster) {
  const Json& destination = json::find(application, {"spec", "destination"});
  std::string server = json::str(destination, "server");
  if (server.ends_with('/')) server.pop_back();
  return server.empty() ? json::str(destination, "name") == json::str(cluster, "name")
                        : server == json::str(cluster, "server");
}

std::vector<Json> git_generators(const Json& generators) {
  std::vector<Json> out;
  for (const Json& generator : json::array_or_empty(generators)) {
    if (generator.contains("git")) out.push_back(generator["git"]);
    for (const char* kind : {"matrix", "merge"})
      for (Json& nested : git_generators(json::find(generator, {kind, "generators"}))) out.push_back(std::move(nested));
  }
  return out;
}

}  // namespace skerry::render
