#include "node/runtime/staged_mounts.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "node/runtime/user_namespace.h"

namespace skerry::runtime {
namespace {

bool leads_to_directory(const std::string& path) {
  struct stat st {};
  return stat(path.c_str(), &st) == 0 && S_ISDIR(st.st_mode);
}

}  // namespace

Result<std::string> StagedMounts::new_place(bool directory) {
  TRY(os::make_dirs(bundle_ + "/m", 0711));
  std::string place = bundle_ + "/m/" + std::to_string(places_++);
  TRY(directory ? os::make_dirs(place) : os::write_file_atomic(place, "", 0600, os::Durability::kProcess));
  return place;
}

Result<std::string> StagedMounts::mapped(const std::string& path) {
  if (users_.empty()) return path;
  std::string place = TRY(new_place(leads_to_directory(path)));
  TRY(mount_with_mapped_ids(path, place, users_));
  return place;
}

Result<std::string> StagedMounts::unmapped(const std::string& directory) {
  if (users_.empty()) return directory;
  std::string place = TRY(new_place(true));
  TRY(os::bind_mount(directory, place));
  return place;
}

Status StagedMounts::overlay(std::vector<std::string> layers, const std::string& upper, const std::string& work,
                             const std::string& target) {
  for (std::string& layer : layers) layer = TRY(mapped(layer));
  // Not `volatile`, which would save a sixth of a short pod's writes. The unmount also flushes what the container has
  // written to volumes on that disk, and on a volatile mount one write error of the disk fails every later fsync.
  TRY(os::mount_overlay(layers, upper, work, target, overlay_options_));
  if (!users_.empty())
    for (const std::string& layer : layers) TRY(os::unmount(layer));  // the overlay has its own hold on them
  return {};
}

Result<std::string> StagedMounts::image(std::vector<std::string> layers, const std::string& sub_path) {
  while (layers.size() < 2) layers.push_back(TRY(new_place(true)));  // overlayfs takes no fewer
  std::string whole = TRY(new_place(true));
  TRY(overlay(std::move(layers), "", "", whole));
  if (sub_path.empty()) return whole;
  const auto part = os::open_in_root(whole, sub_path, O_PATH);
  if (!part) return Error(Reason::kInvalid, "ImageVolumeMountFailed: the image has no " + in_quotes(sub_path));
  const std::string source = "/proc/self/fd/" + std::to_string(part->get());
  std::string place = TRY(new_place(leads_to_directory(source)));
  TRY(os::bind_mount(source, place));
  return place;
}

void unstage_mounts(const std::string& bundle) {
  for (auto& name : os::list_directory(bundle + "/m").value_or(std::vector<std::string>()))
    (void)os::unmount(bundle + "/m/" + name);
}

}  // namespace skerry::runtime
