#include "node/volumes/filling.h"

#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>

#include "kube/api/saving_holder.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_snapshot.h"
#include "lib/base/shutdown.h"
#include "lib/os/files.h"
#include "node/volumes/copier_process.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

constexpr const char* kRestoreAttribute = "trusted.skerry.restore";
constexpr char kStageFilling = 'b', kStageFilled = 'e';

}  // namespace

Status fill_from_snapshot(const VolumeUse& use, const std::string& root) {
  const std::string source = json::str(use.volume, {"metadata", "annotations", api::volume_snapshot::kSource});
  if (source.empty() || is_for_restore(use)) return {};
  const auto handle = api::volume_snapshot::Handle::parse(source);
  if (!handle || !os::exists(handle->path))
    return Error(Reason::kNotFound, "the snapshot " + source + " from which it is to be filled is not on this node");
  CopierProcess copier;
  TRY(copier.start({{"task", api::volume_copy::kFill}, {"snapshot", handle->path}, {"path", root}}));
  while (!copier.ends_within(milliseconds(100)))
    if (is_shutting_down()) copier.kill();
  const auto filled = copier.result(copier.wait());
  TRY(check_not_shutting_down());
  return filled ? Status() : internal_error("cannot fill it from its snapshot: " + filled.error().message);
}

Result<RestoreStage> restore_stage_in(const std::string& root) {
  char value = 0;
  const ssize_t size = ::getxattr(root.c_str(), kRestoreAttribute, &value, 1);
  if (size < 0 && errno != ENODATA && errno != ENOTSUP && errno != ENOENT && errno != ERANGE)
    return errno_error("read the attributes of " + root, errno);
  if (size != 1) return RestoreStage::kNone;
  return value == kStageFilled ? RestoreStage::kFilled : RestoreStage::kFilling;
}

Status set_restore_stage_in(const std::string& root, RestoreStage stage) {
  if (stage == TRY(restore_stage_in(root))) return {};
  const char value = stage == RestoreStage::kFilled ? kStageFilled : kStageFilling;
  const int done = stage == RestoreStage::kNone ? ::removexattr(root.c_str(), kRestoreAttribute)
                                                : ::setxattr(root.c_str(), kRestoreAttribute, &value, 1, 0);
  return done == 0 ? os::sync_directory(root) : errno_error("mark the volume", errno);
}

Result<RestoreStage> confirmed_restore_stage(const std::string& path, const std::string& root) {
  const Result<os::Fd> directory = open_volume_root(root);
  const DataMark mark = directory ? data_mark(directory->get()) : DataMark::kNone;
  // Earlier releases did not record the stage in the volume.
  const bool never_had_files = mark == DataMark::kNew || mark == DataMark::kAccepted;
  if (never_had_files || mark == DataMark::kUnsupported || TRY(restore_stage_in(root)) != RestoreStage::kNone)
    return restore_stage(path);
  return RestoreStage::kNone;
}

Status set_confirmed_restore_stage(const std::string& path, const std::string& root, RestoreStage stage) {
  (void)set_restore_stage_in(root, stage);  // The file system may lack extended attributes.
  return set_restore_stage(path, stage);
}

bool waits_for_restore(const VolumeUse& use, const Json& claim) {
  return api::volume_data::is_being_restored(claim) && !use.pod.contains(api::volume_copy::kSavesOnly);
}

Status check_restore_finished(const VolumeUse& use) {
  if (is_for_restore(use)) return {};
  if (waits_for_restore(use, use.claim) || TRY(restore_stage_in(use.directory)) == RestoreStage::kFilling)
    return Error(Reason::kGone,
                 "claim " + json::str(use.claim, {"metadata", "name"}) +
                     ": its restore has not finished. If `skerry backup restore` has exited, run it again");
  return is_for_backup(use) ? Status() : set_restore_stage_in(use.directory, RestoreStage::kNone);
}

}  // namespace skerry::agent
