// render(): a tree of files and a recipe give objects. No network, no disk but the tree's; the same at site and hub.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::tree {
class Tree;
}

namespace skerry::render {

enum class Format {
  kDetect,     // a Chart.yaml makes a chart, a kustomization.yaml a kustomization
  kManifests,  // every .yaml, .yml and .json in and below the path, but for what is hidden
  kKustomize,
  kHelm,
};

struct Recipe {
  std::string path{};  // of a folder or one file in the tree; "": its top
  Format format = Format::kDetect;
  std::string target_namespace{};  // for objects that name none, and a chart's release. "": "default"
  Json variables{};                // what ${name} and ${a.b} stand for (variables.h). Null: nothing is replaced
  Json argo_cd{}, fleet{};         // not null: it is rendered as that tool would (argo_cd.h, rancher_fleet.h)
  Json owner{};  // {namespace, name, spec} of the Application, for the Applications that it makes. Null: there is none
  std::vector<std::string> known_manifests{};  // Rendered::files of the last rendering (manifests.h)
  // Of charts.
  std::string release_name{};                 // "": the chart's name
  std::vector<std::string> values_files{};    // paths from the top of the tree; the later wins
  Json values{};                              // over those
  std::vector<std::string> integer_values{};  // see helm::Release

  Json flux{};  // not null: it is rendered as Flux would (flux.h)

  // The objects are returned as they are read, without variables and namespaces. A chart is only loaded.
  bool only_reads = false;

  // From the spec of an Application, whose other fields are ignored: {path, format: Manifests|Kustomize|Helm,
  // targetNamespace, variables, helm: {releaseName, valuesFiles, values, integerValues}}. There valuesFiles are from
  // `path`.
  static Result<Recipe> from_spec(const Json& spec);
};

// Files outside the tree that a file in it refers to.
struct Remote {
  std::string kind{};  // "chart", "git", "archive" or "file"
  std::string url{};
  std::string name{};     // of a chart in the repository at `url`; for git, any name leaves out the submodules
  std::string version{};  // of a chart, also a range; for git a commit, branch or tag
};
using FetchRemote = std::function<Result<tree::Tree>(const Remote&)>;

// What only the cluster knows for which is rendered.
struct Cluster {
  std::string age_keys{};                   // for SOPS: "AGE-SECRET-KEY-1...", one a line
  bool keep_encrypted = false;              // instead: encrypted values stay "ENC[...]", for who only wants to look
  std::string kube_version{};               // "v1.36.0"; "": this program's
  std::vector<std::string> api_versions{};  // beyond the built-in ones: "example.com/v1", "example.com/v1/Widget"
  // Asked about kinds that are neither built in nor defined by what is rendered. Null or nothing: it is.
  std::function<std::optional<bool>(const std::string& api_version, const std::string& kind)> is_namespaced{};
  // A chart's `lookup`: the object, a list where `name` is empty, {} where there is none. Null: nothing is found.
  std::function<Result<Json>(const std::string& api_version, const std::string& kind, const std::string& ns,
                             const std::string& name)>
      lookup{};
  int release_revision = 1;  // above 1: an upgrade
  // With the same secret seed and time a chart makes the same passwords and certificates. "": new ones.
  std::string seed{};
  WallTime now{};
  FetchRemote fetch{};                                                  // null: nothing can be fetched
  bool describes_release = false;                                       // sets Rendered::release
  std::map<std::string, Json, std::less<>>* known_documents = nullptr;  // helm::KnownDocuments; may be null
  // Gets each of helm::Rendered::missing_apis.
  std::function<void(const std::string& name)> note_missing_api = [](const std::string&) {};
};

// Where a hub puts the objects of a chart's crds/ when it sends manifests. It sorts before the hub's other files.
inline constexpr char kBundledCrdsFile[] = "bundled-crds.skerry.json";

struct Rendered {
  // Each has apiVersion, kind and a name, and a namespace exactly if its kind has; none twice, no Lists. A chart's
  // crds/ come first; its hooks are among them, known by their annotations, but not its tests.
  std::vector<Json> objects{};
  std::vector<std::string> origins{};  // of each, for messages: "apps/till/service.yaml:12"
  size_t definitions = 0;              // so many of them are from crds/
  std::vector<std::string> warnings{};
  std::vector<std::string> notes{};    // what was skipped, and is no mistake
  Format format = Format::kManifests;  // as it was detected
  std::vector<std::string> files{};    // all that were read, sorted: a tree of these alone gives the same
  bool repeatable = true;              // false: a chart asked for lookup, chance or the time
  bool has_encrypted = false;          // some file was one of SOPS
  Json release{};                      // of a chart, if asked for: describe_release() in chart_release.h
  std::string doubt{};                 // why objects may be missing by mistake, which defers pruning
};

// Invalid, with file and line where they are known; NotFound if nothing is at the path.
Result<Rendered> render(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster = {});

}  // namespace skerry::render
