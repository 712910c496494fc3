// The two halves of render(), for who renders one path for many clusters: reading what is there, and making a release
// of a chart.
#pragma once

#include <set>

#include "delivery/helm/chart.h"
#include "delivery/render/render.h"

namespace skerry::render {

// `path` from `directory`, clean; "" is the top.
std::string path_from(const std::string& directory, const std::string& path);

// The path of the directory's kustomization file. Empty if it has none.
std::string kustomization_in(const tree::Tree& files, const std::string& directory);

// Reads files of a tree, decrypted, and notes which.
class Reading {
 public:
  Reading(const tree::Tree& files, const Cluster& cluster) : tree(files), cluster_(cluster) {}
  Result<std::string> read(const std::string& path);
  Result<Json> read_values(const std::string& path);  // a map
  Result<tree::Tree> fetch(const Remote& remote) const;
  const Cluster& cluster() const { return cluster_; }

  const tree::Tree& tree;
  bool load_restrictions = true;      // kustomize reads only files in and below the directory of a kustomization
  std::string refuses_helm_charts{};  // not empty: the message with which a kustomization's `helmCharts` fail
  std::set<std::string> paths;
  bool has_encrypted = false;
  std::set<std::string> known_manifests;  // paths that an earlier rendering has used

 private:
  const Cluster& cluster_;
};

// What is at a path, before variables, values and namespaces.
struct Original {
  Rendered content{};  // of a chart only the format
  std::optional<helm::Chart> chart{};
};
Result<Original> read_original(Reading& reading, const std::string& path, Format format);

// Lays `more`, with its variables replaced, over `values`.
Status add_values(Json& values, Json more, const std::string& origin, const Json& variables);
// `values`: all of them, in place of the recipe's. The objects are not placed yet (objects.h).
Result<Rendered> render_chart(const helm::Chart& chart, const Recipe& recipe, Json values, const Cluster& cluster,
                              bool check_schemas = true);

}  // namespace skerry::render
