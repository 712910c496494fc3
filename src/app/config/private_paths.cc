#include "app/config/private_paths.h"

#include "kube/layout/layout.h"

namespace skerry::app {

std::vector<std::string> private_paths(const Options& options) {
  std::vector<std::string> paths = options.files();
  for (const char* name : {"write-kubeconfig",    "token-file",
                           "agent-token-file",    "token-auth-file",
                           "replace-code-file",   "private-registry",
                           "datastore-keyfile",   "encryption-provider-config",
                           "issuers-file",        "gitops-token-file",
                           "gitops-ssh-key-file", "gitops-age-key-file",
                           "audit-log-path",      "audit-webhook-config-file",
                           "snapshot-dir",        "backup-dir",
                           "kubelet-dir",         "default-local-storage-path",
                           "pod-manifest-path",   "images-dir"})
    if (options.has(name) && !options.text(name).empty()) paths.push_back(options.text(name));
  for (std::string& file : options.list("service-account-key-file")) paths.push_back(std::move(file));
  for (const char* name : {"authentication-token-webhook-config-file", "authorization-webhook-config-file"})
    if (!options.text(name).empty()) paths.push_back(options.text(name));
  if (!options.text("config").empty()) paths.push_back(options.text("config") + ".d");
  for (const char* logs : {"/pods", "/containers", "/skerry-ingress"}) paths.push_back(options.text("log-dir") + logs);
  // Each of these may have been moved to another disk, and linked or mounted here.
  for (const char* part : {"/server", "/agent", "/storage"}) paths.push_back(options.text("data-dir") + part);
  for (std::string& path : paths) path = absolute_folder(path);
  return paths;
}

}  // namespace skerry::app
