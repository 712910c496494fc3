// Chart: a Helm chart with its subcharts, read and parsed once, rendered any number of times by any threads.
//
// Rendering is pure: time, randomness and the cluster are passed in. Its work, memory and depth are bounded.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/json/json.h"

namespace skerry::tree {
class Tree;
}

namespace skerry::helm {

// The function `lookup`: one object, or with an empty name a list ({"items": [...]}). NotFound is no failure.
using Lookup = std::function<Result<Json>(const std::string& api_version, const std::string& kind,
                                          const std::string& ns, const std::string& name)>;

// For who renders many releases that differ little, on one thread: a document that comes out the same is parsed once.
using KnownDocuments = std::map<std::string, Json, std::less<>>;
inline constexpr size_t kMostKnownDocuments = 256, kLargestKnownDocument = 64 << 10;

struct Release {
  std::string name{};
  std::string ns = "default";
  int64_t revision = 1;
  bool upgrade = false;  // .Release.IsUpgrade; else IsInstall
  Json values{};         // over the chart's own; see merge_values()
  // Paths, as for set_value(), of whole numbers that are int64 as with `--set`. All other numbers are float64.
  std::vector<std::string> integer_values{};
  std::string kube_version{};  // "v1.36.0"; empty: Skerry's
  // What is served beside Skerry's built-in kinds: "group/v1" and "group/v1/Kind".
  std::vector<std::string> api_versions{};
  Lookup lookup{};  // none: nothing is found
  // The same numbers and time give the same passwords, keys and certificates: see StableRandom. None: a chart that
  // asks for any fails.
  Random* random = nullptr;
  WallTime now{};
  KnownDocuments* documents = nullptr;
  bool check_schemas = true;  // false: as with `--skip-schema-validation`
  bool keep_texts = false;    // fills Rendered::object_texts and definition_texts
};

inline constexpr size_t kMostMissingApis = 64, kLongestApiName = 384;

struct Rendered {
  std::vector<Json> definitions;  // crds/: to be applied first and never pruned
  // In Helm's order of installation, as the chart writes them (so perhaps without a namespace). Hooks, also those that
  // are tests, come last, with their annotations "helm.sh/hook...".
  std::vector<Json> objects;
  std::vector<std::string> sources;                         // of each object: "shop/templates/till.yaml"
  std::vector<std::string> object_texts, definition_texts;  // the YAML of each object, and of each file in crds/
  std::vector<std::string> warnings;
  std::string notes;  // NOTES.txt
  // What the result depends on beside the chart and the plain members of Release.
  bool used_random = false, used_time = false, used_lookup = false;
  std::set<std::string> missing_apis;  // that .Capabilities.APIVersions.Has did not find, and a CRD could add
};

// An entry of Chart.yaml that is not in charts/.
struct Dependency {
  std::string name{}, repository{};
  std::string version{};  // from Chart.lock if that has one in the range; else the range
};
using DependencyReader = std::function<Result<tree::Tree>(const Dependency&)>;

class Chart {
 public:
  // `files` has Chart.yaml at its top, or in its only folder, as a packed chart has it. Errors are BadRequest.
  // As with `helm dependency build`, `read_dependency` is asked only for the dependencies of the chart itself.
  static Result<Chart> load(const tree::Tree& files, const DependencyReader& read_dependency = {});

  const Json& metadata() const;  // Chart.yaml
  const Json& defaults() const;  // values.yaml
  Result<Rendered> render(const Release& release) const;

  struct Loaded;

 private:
  std::shared_ptr<const Loaded> loaded_;
};

// Reads a values file. Its documents are merged in order, as in Helm.
Result<Json> parse_values(std::string_view text);
// As one more `--values`: maps are merged, all else is replaced. A null stays, to remove the chart's default.
void merge_values(Json& values, const Json& over);
// As `--set`: `path` is like `a.b[0].c\.d`.
Result<void> set_value(Json& values, std::string_view path, Json value);
// The value of a `--set`, or with `as_string` of a `--set-string`. "{a,b}" is a list, and a backslash escapes the next
// character. Unlike in Helm, a comma outside a list is part of the value.
Json parse_set_value(std::string_view text, bool as_string);

// Numbers that are the same for the same secret and cannot be guessed without it. A fresh one for each rendering keeps
// a release's passwords from changing.
class StableRandom final : public Random {
 public:
  explicit StableRandom(std::string secret) : secret_(std::move(secret)) {}
  uint64_t next() override;

 private:
  std::string secret_;
  uint64_t count_ = 0;
};

}  // namespace skerry::helm
