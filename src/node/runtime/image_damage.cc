// ImageStore: layers that the disk has damaged.
#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>

#include "lib/base/log.h"
#include "lib/os/files.h"
#include "node/runtime/image_store.h"
#include "node/runtime/layer_sums.h"

namespace skerry::runtime {
namespace {

// "<name>.<inode>": where this copy of the layer will stand if another takes its place.
std::string copy_suffix(const std::string& layer) {
  struct stat st {};
  ::stat(layer.c_str(), &st);
  return "." + std::to_string(st.st_ino);
}

}  // namespace

bool ImageStore::has_layer(const std::string& name) const {
  return os::is_directory(layer_path(name)) && !os::exists(directory_ + "/layers/" + name + "/damaged");
}

Status ImageStore::place_layer(const std::string& unpacked, const std::string& name) {
  const std::string place = directory_ + "/layers/" + name;
  if (!os::exists(place)) return os::rename_file(unpacked, place);
  // There is a layer of that name at every moment, and what containers run from is never below tmp/.
  const std::string aside = place + copy_suffix(place);
  TRY(os::remove_tree(aside));
  TRY(os::rename_file(unpacked, aside));
  if (::renameat2(AT_FDCWD, aside.c_str(), AT_FDCWD, place.c_str(), RENAME_EXCHANGE) == 0) return {};
  const Error failed = errno_error("replace " + place, errno);
  (void)os::remove_tree(aside);
  return failed;
}

std::vector<std::string> ImageStore::with_copies(std::vector<std::string> layers) const {
  for (size_t i = 0, count = layers.size(); i < count; ++i)
    layers.push_back(layers[i] + copy_suffix(directory_ + "/layers/" + layers[i]));
  return layers;
}

std::set<std::string> ImageStore::replaced_copies() const {
  std::set<std::string> found;
  for (std::string& name : os::list_directory(directory_ + "/layers").value_or(std::vector<std::string>()))
    if (name.find('.') != std::string::npos) found.insert(std::move(name));
  return found;
}

Result<std::string> ImageStore::find_damage(const std::string& id, bool again, const std::function<bool()>& stop) {
  std::string damage;
  for (const std::string& name : TRY(layers(id))) {
    const std::string layer = directory_ + "/layers/" + name, copy = copy_suffix(layer);
    const auto is_known_whole = [&] {
      std::lock_guard lock(mutex_);
      return whole_.contains(name);
    };
    if (has_layer(name) && !again && is_known_whole()) continue;
    // Also one that is marked: it may have been a read that failed, and not the disk.
    const std::string found = TRY(find_layer_damage(layer, stop));
    if (copy != copy_suffix(layer)) continue;  // removed or replaced meanwhile
    if (found.empty()) {
      (void)os::remove_file(layer + "/damaged");
    } else {
      // Empty, so that a full disk takes it.
      if (has_layer(name)) (void)os::write_file_atomic(layer + "/damaged", "", 0600);
      if (damage.empty()) damage = "in layer " + name + ", " + found;
    }
    std::lock_guard lock(mutex_);
    if (found.empty()) whole_.insert(name);
    else whole_.erase(name);
  }
  if (const auto read = config(id); !read && read.error().is(Reason::kGone)) return read.error().message;
  return damage;
}

}  // namespace skerry::runtime
