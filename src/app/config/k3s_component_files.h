// The configuration files of Kubernetes components that k3s arguments name, read as if they were arguments.
//
//   scope         file                      example of a result
//   "kubelet"     KubeletConfiguration      max-pods=250 for maxPods: 250
//   "kube-proxy"  KubeProxyConfiguration    proxy-mode=nftables for mode: nftables
//   "admission"   AdmissionConfiguration    pod-security=enforce=baseline:latest; other plugins by their names
//   "flannel"     flannel's net-conf.json   backend=vxlan
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "app/config/k3s_settings.h"
#include "lib/base/result.h"

namespace skerry::app {

// `path` is a file, or a directory whose *.conf files are read in name order. Each has at most 1 MiB. It is the source
// of what is read from it.
Result<std::vector<GivenValue>> read_component_files(std::string_view scope, const std::string& path);

// The same for the text of one file.
Result<std::vector<GivenValue>> parse_component_file(std::string_view scope, std::string_view text,
                                                     const std::string& path);

}  // namespace skerry::app
