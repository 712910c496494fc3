#include "ops/backup/volumes/snapshot.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/clock.h"
#include "lib/base/disk_info.h"
#include "lib/os/files.h"
#include "lib/os/loop_device.h"

namespace skerry::backup {
namespace {

constexpr const char *kSnapshotFiles = "/files", *kSnapshotImage = "/disk.img", *kSnapshotProgress = "/progress";
constexpr int64_t kCheckSpaceEvery = 4 << 20;
constexpr uint64_t kSpaceKeptFreePercent = 6;  // Below five, the node evicts pods.
// Passes end when one is quick enough for a freeze, or is no longer much quicker than the one before.
constexpr int kMostPreparingPasses = 4;
constexpr milliseconds kQuickPass{50};
constexpr seconds kTimeToSettle{2};

Result<os::Fd> open_checked(const std::string& path, int flags) {
  os::Fd fd(::open(path.c_str(), flags | O_CLOEXEC, 0600));
  if (!fd) return errno_error("open " + path, errno);
  return fd;
}

// The journal is replayed into the file. Two readers share one loop device, and so one file system.
Result<os::Fd> mount_snapshot_image(const std::string& file) {
  const os::Fd image(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  char magic[4] = {};
  if (!image || ::flock(image.get(), LOCK_EX) != 0 || ::read(image.get(), magic, sizeof magic) < 0)
    return errno_error("read " + file, errno);
  const bool is_xfs = std::string_view(magic, sizeof magic) == "XFSB";
  const Result<os::LoopDevice> device = os::loop_device_for(file);
  if (!device) return device.error();
  const os::Fd context(::fsopen(is_xfs ? "xfs" : "ext4", FSOPEN_CLOEXEC));
  const auto set = [&](unsigned command, const char* key, const char* value) {
    return ::fsconfig(context.get(), command, key, value, 0) == 0;
  };
  const bool made = context && set(FSCONFIG_SET_STRING, "source", device->path.c_str()) &&
                    set(FSCONFIG_SET_FLAG, "ro", nullptr) && (!is_xfs || set(FSCONFIG_SET_FLAG, "nouuid", nullptr)) &&
                    set(FSCONFIG_CMD_CREATE, nullptr, nullptr);
  os::Fd root(made ? ::fsmount(context.get(), FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV) : -1);
  if (!root) return errno_error("mount " + file, errno);
  return root;
}

}  // namespace

Status SnapshotWriter::check_space(int64_t bytes) {
  if ((unchecked_bytes_ += bytes) < kCheckSpaceEvery) return {};
  unchecked_bytes_ = 0;
  const DiskInfo disk = TRY(disk_info(directory_));
  if (disk.available >= disk.total / 100 * kSpaceKeptFreePercent + kCheckSpaceEvery) return {};
  return Error(Reason::kServiceUnavailable,
               "the node's disk has too little free space for a snapshot: 6% of it must stay free");
}

Status SnapshotWriter::prepare() {
  if (os::exists(directory_ + kSnapshotImage)) TRY(os::remove_file(directory_ + kSnapshotImage));
  TRY(check_space(0));
  if (!source_.path.empty()) root_ = TRY(open_checked(source_.path, O_RDONLY | O_DIRECTORY));
  if (!source_.image.empty() && TRY(prepare_image())) return {};
  image_.reset();
  return prepare_files();
}

// False if the volume is mounted and there are no reflinks: nothing tells which blocks of a disk file have changed.
Result<bool> SnapshotWriter::prepare_image() {
  image_ = TRY(open_checked(source_.image, O_RDONLY));
  target_ = TRY(open_checked(directory_ + kSnapshotImage, O_RDWR | O_CREAT));
  if (::fstat(image_.get(), &image_before_) != 0 || (root_ && flush_source(root_.get()) != 0))
    return errno_error("flush the volume", errno);
  if (reflink_file(image_.get(), target_.get())) {
    if (root_ && ::ftruncate(target_.get(), 0) != 0) return errno_error("truncate the snapshot", errno);
    return true;
  }
  if (root_) TRY(os::remove_file(directory_ + kSnapshotImage));
  else TRY(update_file(image_.get(), target_.get(), [this](int64_t bytes) { return check_space(bytes); }));
  return !root_;
}

Status SnapshotWriter::prepare_files() {
  TRY(os::make_dirs(directory_ + kSnapshotFiles, 0700));
  target_ = TRY(open_checked(directory_ + kSnapshotFiles, O_RDONLY | O_DIRECTORY));
  files_.emplace(root_.get(), target_.get(), [this](int64_t bytes) { return check_space(bytes); });
  if (const std::string progress = directory_ + kSnapshotProgress; os::exists(progress)) {
    files_->resume(os::read_file(progress, 64 << 20).value_or(""));
    TRY(os::remove_file(progress));  // It would be wrong after an interrupted pass.
  }
  const SystemClock clock;
  std::chrono::nanoseconds previous = std::chrono::hours(24);
  for (int pass = 0; pass < kMostPreparingPasses; ++pass) {
    const MonoTime began = clock.mono();
    TRY(files_->prepare((clock.now() - kTimeToSettle).time_since_epoch() / seconds(1)));
    const auto took = clock.mono() - began;
    if (took < kQuickPass || took > previous * 3 / 4) break;
    previous = took;
  }
  return {};
}

Status SnapshotWriter::finish() {
  if (files_) return files_->finish();
  if (root_) return reflink_file(image_.get(), target_.get()) ? Status() : errno_error("clone the disk file", errno);
  struct stat now {};
  if (::fstat(image_.get(), &now) == 0 && now.st_ctim.tv_sec == image_before_.st_ctim.tv_sec &&
      now.st_ctim.tv_nsec == image_before_.st_ctim.tv_nsec)
    return {};
  return Error(Reason::kConflict, "the volume was mounted while it was copied");
}

Status SnapshotWriter::save_progress() const {
  return files_ ? os::write_file_atomic(directory_ + kSnapshotProgress, files_->progress(), 0600) : Status();
}

Result<os::Fd> open_snapshot(const std::string& directory) {
  if (os::exists(directory + kSnapshotImage)) return mount_snapshot_image(directory + kSnapshotImage);
  return open_checked(directory + kSnapshotFiles, O_RDONLY | O_DIRECTORY);
}

Status fill_from_snapshot(const std::string& directory, const std::string& path) {
  const Result<os::Fd> source = open_snapshot(directory), target = open_checked(path, O_RDONLY | O_DIRECTORY);
  if (!source || !target) return (source ? target : source).error();
  TRY(TreeCopy(source->get(), target->get(), [](int64_t) { return Status(); }).finish());
  return ::syncfs(target->get()) == 0 ? Status() : errno_error("flush the volume", errno);
}

}  // namespace skerry::backup
