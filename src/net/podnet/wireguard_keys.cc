#include "net/podnet/wireguard_keys.h"

#include <sys/stat.h>

#include <utility>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "net/podnet/wireguard.h"

namespace skerry::network {
namespace {

std::string read_key(const std::string& path) {
  const std::string key = base64_decode(os::read_file(path, 256).value_or("")).value_or("");
  return public_key_of(key).empty() ? "" : key;
}

}  // namespace

WireGuardKeys::WireGuardKeys(const std::string& state_dir)
    : path_(state_dir + "/wireguard.key"),
      next_path_(path_ + ".next"),
      key_(read_key(path_)),
      next_(read_key(next_path_)) {}

Result<std::string> WireGuardKeys::agree(const std::string& shown, bool renew) {
  if (!next_.empty() && shown == public_key_of(next_)) {
    TRY(os::rename_file(next_path_, path_));
    key_ = std::exchange(next_, "");
    return std::string();
  }
  if (!renew && !key_.empty() && shown == public_key_of(key_)) return std::string();
  if (next_.empty()) {
    const std::string made = new_private_key();
    TRY(os::write_file_atomic(next_path_, base64_encode(made) + "\n", 0600));
    next_ = made;
  }
  return public_key_of(next_);
}

WallTime WireGuardKeys::made() const {
  struct stat file {};
  ::stat(path_.c_str(), &file);
  return WallTime(std::chrono::seconds(file.st_mtime));
}

}  // namespace skerry::network
