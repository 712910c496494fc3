// The table of k3s's flags, component arguments and variables, and what Skerry does with each.
//
// Flags that have the same name and meaning in both programs are ordinary settings (option_tables.cc) and have no row.
#pragma once

#include <span>
#include <string_view>

namespace skerry::app {

enum class K3sAction {
  kSet,        // `detail` is a setting ("": the one of the same name), or "setting=value"
  kAdd,        // the same, but the value is appended to a list
  kIgnore,     // a warning; `detail` explains why it is harmless
  kRefuse,     // an error; `detail` gives the reason and the remedy
  kArguments,  // the value is NAME=VALUE, which is looked up in the scope `detail`
  kEach,       // the value is a comma-separated list; each item is looked up in the scope `detail`
  kFromFile,   // the value is a file or a directory of files with further arguments for the scope `detail`
};

struct K3sRow {
  // Where the names occur: "flag" and "switch" (the command line and config.yaml), a component such as "kubelet",
  // or a setting of Skerry, whose values are then the names.
  std::string_view scope;
  std::string_view names;  // separated by spaces; a trailing * matches any suffix
  K3sAction action;
  std::string_view detail = "";
  std::string_view when = "";  // the values, separated by spaces, to which the row is limited
};

// The first row that has the exact name applies; rows with * apply only if there is none.
std::span<const K3sRow> k3s_rows();

struct K3sVariable {
  std::string_view name, flag;
};
std::span<const K3sVariable> k3s_variables();

// Differences in how values are written. Each is a list of settings, separated by spaces.
// Skerry takes one comma-separated value where k3s also takes a YAML list.
inline constexpr std::string_view kK3sJoinsLists = "cluster-cidr service-cidr cluster-dns node-ip node-external-ip";
// One YAML value may hold several comma-separated items.
inline constexpr std::string_view kK3sSplitsValues =
    "disable tls-san node-label node-taint system-reserved kube-reserved eviction-hard eviction-soft "
    "eviction-soft-grace-period no-proxy enable-runtime authorization-mode";
// An empty string in a file selects the default.
inline constexpr std::string_view kK3sEmptyIsDefault =
    "bind-address cluster-cidr cluster-domain flannel-backend service-cidr service-node-port-range write-kubeconfig "
    "write-kubeconfig-mode";
// These are not taken from k3s's own configuration file, because they name k3s's data or overwrite it.
inline constexpr std::string_view kK3sKeepsForItself = "data-dir snapshot-dir cluster-reset cluster-reset-restore-path";

// Is `word` in such a list?
bool is_listed(std::string_view word, std::string_view list);

}  // namespace skerry::app
