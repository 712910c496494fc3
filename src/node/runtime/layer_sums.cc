#include "node/runtime/layer_sums.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>

#include "lib/base/checksum.h"
#include "lib/os/files.h"

namespace skerry::runtime {
namespace {

constexpr std::string_view kSumsHeading = "sums 1\n";
constexpr size_t kLargestSums = 256 << 20;

// Lines are "<sum> <depth> <name>", parents first and names in order, so that their length has a bound.
class LayerListing {
 public:
  explicit LayerListing(const std::function<bool()>& stop) : stop_(stop) {}

  Result<std::string> of(const std::string& layer) {
    TRY(add(layer + "/fs", "", 0));
    return std::move(text_);
  }

 private:
  static constexpr size_t kBlock = 4096, kLongestPath = 3500;

  // An archive may have holes as large as the disk in each file. Blocks of zeros count for nothing, holes or not.
  Result<uint32_t> contents(const std::string& path) {
    const os::Fd fd(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NOATIME | O_CLOEXEC));
    if (!fd) return errno_error("open " + path, errno);
    uint32_t sum = 0;
    for (off_t at = 0;;) {
      if (stop_ && stop_()) return Error(Reason::kServiceUnavailable, "stopped");
      const off_t data = ::lseek(fd.get(), at, SEEK_DATA);
      if (data < 0 && errno == ENXIO) return sum;
      if (data > at) at = data - data % static_cast<off_t>(kBlock);
      const ssize_t got = ::pread(fd.get(), buffer_.data(), buffer_.size(), at);
      if (got < 0) return errno_error("read " + path, errno);
      for (std::string_view rest(buffer_.data(), static_cast<size_t>(got)); !rest.empty();) {
        const std::string_view block = rest.substr(0, kBlock);
        if (block.find_first_not_of('\0') != block.npos) sum = crc_of(block, crc_of(std::to_string(at), sum));
        at += static_cast<off_t>(block.size());
        rest.remove_prefix(block.size());
      }
      if (static_cast<size_t>(got) < buffer_.size()) return sum;
    }
  }

  Result<uint32_t> sum_of(const std::string& path, struct stat& st) {
    if (::lstat(path.c_str(), &st) != 0) return errno_error("stat " + path, errno);
    if (const auto known = linked_.find(st.st_ino); known != linked_.end()) return known->second;
    char text[4096];
    const auto own = [&](ssize_t size) { return std::string_view(text, size > 0 ? static_cast<size_t>(size) : 0); };
    const unsigned long long size = S_ISREG(st.st_mode) ? static_cast<uint64_t>(st.st_size) : st.st_rdev;
    uint32_t sum = S_ISREG(st.st_mode) ? TRY(contents(path)) : 0;
    sum = crc_of(own(std::snprintf(text, sizeof text, "%o %u %u %llu", st.st_mode, st.st_uid, st.st_gid, size)), sum);
    const char* attribute = S_ISDIR(st.st_mode) ? "trusted.overlay.opaque" : "security.capability";
    sum = crc_of(own(S_ISLNK(st.st_mode) ? ::readlink(path.c_str(), text, sizeof text)
                                         : ::lgetxattr(path.c_str(), attribute, text, sizeof text)),
                 sum);
    if (S_ISREG(st.st_mode) && st.st_nlink > 1) linked_[st.st_ino] = sum;
    return sum;
  }

  // No link is followed, and nobody changes a layer. What has a longer path than the kernel takes is not looked at.
  Status add(const std::string& path, std::string name, int depth, size_t length = 0) {
    struct stat st;
    errno = 0;
    const auto sum = sum_of(path, st);
    // What the disk cannot read is damage. A lack of memory or descriptors is not.
    const auto disks_fault = [] { return errno == EIO || errno == EBADMSG || errno == EUCLEAN || errno == ENOENT; };
    if (!sum && !disks_fault()) return sum.error();
    std::replace(name.begin(), name.end(), '\n', '?');
    text_ += (sum ? std::to_string(*sum) : "?") + " " + std::to_string(depth) + " " + name + "\n";
    if (!sum || !S_ISDIR(st.st_mode) || depth == 500 || length > kLongestPath) return {};
    const auto names = os::list_directory(path);
    if (!names) return disks_fault() ? Status() : Status(names.error());
    for (const std::string& inner : *names) TRY(add(path + "/" + inner, inner, depth + 1, length + inner.size() + 1));
    return {};
  }

  const std::function<bool()>& stop_;
  std::string text_{kSumsHeading};
  std::string buffer_ = std::string(16 * kBlock, '\0');
  std::map<ino_t, uint32_t> linked_;
};

std::string name_at_difference(const std::string& written, const std::string& found) {
  const auto same = std::mismatch(written.begin(), written.end(), found.begin(), found.end()).first - written.begin();
  const size_t line = written.rfind('\n', static_cast<size_t>(same) - 1) + 1;
  const std::string& longer = line < written.size() ? written : found;
  const size_t name = longer.find(' ', longer.find(' ', line) + 1) + 1;
  return longer.substr(name, longer.find('\n', name) - name);
}

}  // namespace

Status write_layer_sums(const std::string& layer) {
  return os::write_file_atomic(layer + "/sums", with_checksum(TRY(LayerListing(nullptr).of(layer))), 0600,
                               os::Durability::kProcess);
}

Result<std::string> find_layer_damage(const std::string& layer, const std::function<bool()>& stop) {
  auto file = os::read_file(layer + "/sums", kLargestSums);
  const bool unlisted = !file && file.error().is(Reason::kNotFound);
  if (!file && !unlisted) return file.error();
  const std::string found = TRY(LayerListing(stop).of(layer));
  if (unlisted) {
    TRY(os::write_file_atomic(layer + "/sums", with_checksum(found), 0600));
    return std::string();
  }
  const auto written = without_checksum(std::move(*file));
  if (written == found) return std::string();
  if (!written || !written->starts_with("sums ")) return std::string("the listing of its files is damaged");
  if (!written->starts_with(kSumsHeading)) return std::string();  // of a later version
  return "\"" + name_at_difference(*written, found) + "\" has changed since it was unpacked";
}

}  // namespace skerry::runtime
