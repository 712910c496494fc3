// ChartRenderer: what `helmCharts` needs of Helm. The caller of a build supplies it.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace skerry::kustomize {

struct ChartLocation {
  std::string directory{};  // of the build's FileSource. Empty: the chart is in `repository`
  std::string boundary{};   // no symbolic link in `directory` may lead out of this directory
  std::string repository{}, name{};
  std::string version{};  // also a range. Empty: the highest release
};

// The arguments of `helm template`.
struct ChartRequest {
  ChartLocation chart{};
  std::string release_name{}, name_template{}, ns{};
  // The namePrefix and nameSuffix of the kustomizations around the chart, which tell its uses in one build apart.
  std::string name_affixes{};
  struct ValuesFile {
    std::string path, text;
  };
  std::vector<ValuesFile> values{};  // the later wins
  std::string kube_version{};
  std::vector<std::string> api_versions{};
  bool include_crds = false, skip_hooks = false, skip_tests = false;
};

class ChartRenderer {
 public:
  virtual ~ChartRenderer() = default;
  // Reads a file of a chart that is in a repository. `path` starts at the top of the chart.
  virtual Result<std::string> read_remote(const ChartLocation& chart, const std::string& path) = 0;
  virtual Result<bool> has_remote(const ChartLocation& chart, const std::string& path) = 0;
  // Returns YAML in the order in which `helm template` prints it. It is text because kustomize and Helm read unquoted
  // scalars such as `on` and `1.10` differently.
  virtual Result<std::vector<std::string>> render(const ChartRequest& request) = 0;
};

}  // namespace skerry::kustomize
