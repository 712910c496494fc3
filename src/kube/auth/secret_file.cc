#include <sys/stat.h>
#include <unistd.h>

#include "kube/auth/certificates.h"
#include "lib/os/checked_file.h"

namespace skerry::auth {
namespace {

constexpr size_t kMaxFile = 1 << 20;

// Then there is nothing to write: a start wears no flash for it, and succeeds on a full disk.
bool holds_already(const std::string& path, std::string_view content, int mode) {
  struct stat st {};
  if (::lstat(path.c_str(), &st) != 0 || !S_ISREG(st.st_mode) || st.st_uid != ::geteuid() ||
      (st.st_mode & 07777) != static_cast<mode_t>(mode))
    return false;
  auto there = read_secret_file(path);
  return there && *there == content;
}

}  // namespace

Status write_secret_file(const std::string& path, std::string_view content, int mode, bool durable) {
  if (!durable && holds_already(path, content, mode)) return {};
  if (durable) return os::write_checked(path, content, static_cast<mode_t>(mode));
  return os::write_file_atomic(path, content, static_cast<mode_t>(mode), os::Durability::kProcess);
}

Result<std::string> read_secret_file(const std::string& path) { return os::read_checked(path, kMaxFile); }

}  // namespace skerry::auth
