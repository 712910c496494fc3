// The whole of `skerry vm import`: checks the file and the claim, runs the import pod, and sends the disk to it.
#pragma once

#include <atomic>
#include <string>

#include "kube/kubeconfig/rest_config.h"
#include "node/vm/disk_format.h"
#include "ops/disk_import/objects.h"
#include "ops/disk_import/progress.h"

namespace skerry::disk_import {

struct Imported {
  vm::DiskImage image;
  uint64_t bytes_sent = 0;
  std::string node;
};

// The pod is always deleted. After a failure, so is a claim that this call has created. Errors may contain text from
// the cluster or from the file, which is not escaped.
Result<Imported> import_disk(const ImportRequest& request, const kubeconfig::RestConfig& config, const Clock& clock,
                             const std::atomic<bool>& interrupted, Progress& progress);

}  // namespace skerry::disk_import
