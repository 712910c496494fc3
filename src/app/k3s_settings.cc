#include "app/k3s_settings.h"

#include "base/strings.h"

namespace skerry::app {
namespace {

struct Row {
  std::string_view settings;  // between blanks; * at the end: all that begin so
  std::string_view instead;
};

constexpr Row kRows[] = {
    {"disable-helm-controller", "say disable: helm-controller"},
    {"etcd-snapshot-name etcd-snapshot-compress etcd-s3-config-secret",
     "none: names say why a snapshot was taken, those in a bucket are always compressed, and its keys are settings"},
    {"disable-cloud-controller disable-kube-proxy",
     "what Skerry has of these is a part of its one process, and cannot be left out"},
    {"flannel-iface flannel-external-ip flannel-ipv6-masq",
     "nodes reach each other at node-ip, from other sites at node-external-ip; what leaves is always masqueraded"},
    {"kubelet-arg", "max-pods, system-reserved, eviction-... and image-gc-... are settings; others there are none"},
    {"kube-apiserver-arg kube-controller-manager-arg kube-scheduler-arg kube-proxy-arg",
     "none; service-proxy chooses how Services are reached; audit-..., oidc-... and others of the API server are "
     "settings"},
    {"etcd-*", "no etcd is embedded: several servers have Raft (cluster-init), or an existing etcd"},
    {"docker container-runtime-endpoint snapshotter pause-image",
     "the container runtime is built in, on overlayfs, without a pause image"},
    {"embedded-registry", "nodes of one LAN share their images unless disable-image-sharing is set"},
    {"selinux rootless vpn-auth", "not there"},
};

}  // namespace

std::string_view in_place_of_k3s(std::string_view setting) {
  for (const Row& row : kRows)
    for (std::string_view name : split(row.settings, ' '))
      if (name == setting || (ends_with(name, "*") && starts_with(setting, name.substr(0, name.size() - 1))))
        return row.instead;
  return "";
}

}  // namespace skerry::app
