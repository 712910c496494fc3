// Settings: what one value alone cannot tell (options.h checks that): names, addresses and networks, and whether they
// go together. Asked before anything on the machine is touched.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/config/options.h"
#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::app {

// BadRequest, beginning with the setting's name, for the first one with which `skerry server` or `skerry agent` could
// not work. Those of the other command are not in `options`, and count as right.
Status check_settings(const Options& options);
// Settings that are valid but will not do what they seem to.
std::vector<std::string> setting_warnings(const Options& options);
// Files that are named and not there. They may come later, as from a service that starts beside this one.
std::vector<std::string> missing_files(const Options& options);

struct PortRange {
  int first = 0, last = 0;
};
Result<PortRange> node_port_range(const Options& options);
// The administrator's kubeconfig.
std::string kubeconfig_file(const Options& options);
// A file's mode, "0600".
Result<int> kubeconfig_mode(const Options& options);
// The group that is to own it, if one is set.
Result<std::optional<uint32_t>> kubeconfig_group(const Options& options);
// The cluster's: in each list one for each family, the primary first.
struct Networks {
  std::vector<IpRange> pods, services;
  std::vector<IpAddress> dns;  // the tenth address of Services, unless cluster-dns says otherwise
  std::vector<int> node_bits;  // of a node's part of `pods`
};
Result<Networks> networks(const Options& options);
Result<std::map<std::string, std::string>> node_labels(const Options& options);
Result<std::vector<Json>> node_taints(const Options& options);

}  // namespace skerry::app
