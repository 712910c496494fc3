// What a server or an agent does because its data directory is sealed to a TPM (ops/disk_key).
#pragma once

#include <map>
#include <string>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "ops/disk_key/key_store.h"

namespace skerry::app {

disk_key::KeyStore disk_key_store(const Options& options);

// The annotations of kube/api/sealing.h, or none if the machine has not enrolled. They can change when a server
// begins to serve.
std::map<std::string, std::string> sealing_annotations(const Options& options);
// If the disk key could not be sealed, it retries in the background, and restarts the process once that works.
void retry_sealing(const Options& options);
// Fails on a blank machine that could be sealed, but gets its disk key only when it is approved.
Status check_restore_is_sealed(const Options& options);

// Other programs must be able to read the administrator's kubeconfig, so a sealed server keeps it in memory, behind a
// link at `path`. Returns the file to write.
Result<std::string> place_kubeconfig(const Layout& layout, const std::string& path);
// Removes that file, and `path` if it is the link.
Status remove_kubeconfig_in_memory(const Layout& layout, const std::string& path);

}  // namespace skerry::app
