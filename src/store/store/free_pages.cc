#include "store/store/free_pages.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

namespace skerry::store {
namespace {

// Each hole is an entry in the file system's journal: the largest are made, the next time others.
constexpr size_t kMostHoles = 1000;

struct Run {
  int64_t first = 0, pages = 0;
};

uint32_t number_at(const std::string& bytes, size_t at) {
  uint32_t n = 0;
  for (size_t i = 0; i < 4; ++i) n = n << 8 | static_cast<unsigned char>(bytes[at + i]);
  return n;
}

Status read_at(int fd, int64_t at, std::string& bytes) {
  const ssize_t n = ::pread(fd, bytes.data(), bytes.size(), at);
  if (n < 0) return errno_error("read the list of free pages", errno);
  if (static_cast<size_t>(n) != bytes.size()) return internal_error("the list of free pages points outside the file");
  return {};
}

struct Leaves {
  int64_t page_size = 0;
  std::vector<uint32_t> pages;
};

// Nothing is believed: a hole in a page that is used would lose what is there.
Result<Leaves> free_leaves(int fd, int64_t count) {
  std::string head(100, '\0');
  TRY(read_at(fd, 0, head));
  Leaves found;
  found.page_size = number_at(head, 14) & 0xffff;
  if (found.page_size == 1) found.page_size = 65536;
  struct stat st;
  if (::fstat(fd, &st) != 0) return errno_error("stat", errno);
  const Error wrong = internal_error("the list of free pages does not match SQLite's count");
  if (found.page_size < 512 || number_at(head, 36) != count) return wrong;
  const int64_t last = st.st_size / found.page_size;
  std::string trunk(static_cast<size_t>(found.page_size), '\0');
  int64_t seen = 0;
  for (uint32_t at = number_at(head, 32); at != 0; at = number_at(trunk, 0)) {
    if (at > last || ++seen > count) return wrong;
    TRY(read_at(fd, (at - 1) * found.page_size, trunk));
    const size_t leaves = number_at(trunk, 4);
    if (leaves > trunk.size() / 4 - 2) return wrong;
    seen += static_cast<int64_t>(leaves);
    for (size_t i = 0; i < leaves; ++i) {
      found.pages.push_back(number_at(trunk, 8 + 4 * i));
      if (found.pages.back() < 2 || found.pages.back() > last) return wrong;
    }
  }
  if (seen != count) return wrong;
  return found;
}

}  // namespace

FreePages::~FreePages() {
  if (fd_ >= 0) ::close(fd_);
}

Status FreePages::open(const std::string& path) {
  fd_ = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);  // it holds secrets
  if (fd_ < 0) return errno_error("open " + path, errno);
  return {};
}

Status FreePages::sync() const { return ::fdatasync(fd_) == 0 ? Status() : errno_error("sync the store", errno); }

int64_t FreePages::bytes_taken() const {
  struct stat st;
  return ::fstat(fd_, &st) == 0 ? int64_t{st.st_blocks} * 512 : 0;
}

Status FreePages::give_back(int64_t count) const {
  Leaves free = TRY(free_leaves(fd_, count));
  std::sort(free.pages.begin(), free.pages.end());
  std::vector<Run> runs;
  for (const int64_t page : free.pages) {
    if (!runs.empty() && runs.back().first + runs.back().pages == page) ++runs.back().pages;
    else runs.push_back({page, 1});
  }
  std::stable_sort(runs.begin(), runs.end(), [](const Run& a, const Run& b) { return a.pages > b.pages; });
  if (runs.size() > kMostHoles) runs.resize(kMostHoles);
  for (const Run& run : runs) {
    if (::fallocate(fd_, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (run.first - 1) * free.page_size,
                    run.pages * free.page_size) == 0)
      continue;
    if (errno == EOPNOTSUPP || errno == ENOSYS) return {};
    return errno_error("make a hole", errno);
  }
  return {};
}

}  // namespace skerry::store
