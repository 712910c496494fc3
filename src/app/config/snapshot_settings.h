// What the settings say of snapshots and of the bucket.
#pragma once

#include <functional>
#include <memory>

#include "app/config/options.h"
#include "kube/kubeconfig/rest_config.h"
#include "lib/archive/stream.h"
#include "store/snapshots/keeper.h"

namespace skerry::app {

Result<backup::SnapshotSettings> snapshot_settings(const Options& options);
// Null without `s3`. Those secrets stand in for a passphrase.
Result<std::unique_ptr<backup::Bucket>> open_bucket(const Options& options, const Clock& clock);
// Where namespace backups are: `backup-peer`, `backup-dir`, or else the bucket. Null without any. Only a peer needs
// `api`.
Result<std::unique_ptr<backup::Repository>> open_repository(const Options& options, const Clock& clock,
                                                            const std::function<Result<kubeconfig::RestConfig>()>& api);
bool is_repository_metered(const Options& options);
// A file as it was saved, also where somebody has fetched it from a bucket by other means.
Result<archive::Source> open_backup_file(const std::string& path, const Options& options);

}  // namespace skerry::app
