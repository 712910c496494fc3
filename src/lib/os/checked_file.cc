#include "lib/os/checked_file.h"

#include <sys/stat.h>

#include "lib/base/checksum.h"
#include "lib/base/log.h"

namespace skerry::os {
namespace {

constexpr off_t kLargestSmallFile = 64 << 10;

std::string twins_beside(const std::string& path) { return path.substr(0, path.rfind('/') + 1) + ".twins"; }
std::string twin_of(const std::string& path) { return twins_beside(path) + "/" + path.substr(path.rfind('/') + 1); }

// A twin's first line; the 1 is the version of its form.
std::string twin_heading(const struct stat& st) {
  return "1 " + std::to_string(st.st_size) + " " + std::to_string(st.st_ino) + " " + std::to_string(st.st_mtim.tv_sec) +
         "." + std::to_string(st.st_mtim.tv_nsec) + "\n";
}
std::string twin_text(const std::string& heading, std::string_view data) {
  return heading + std::to_string(crc_of(data)) + "\n" + std::string(data);
}

void write_twin(const std::string& path, const struct stat& st, std::string_view data) {
  ::mkdir(twins_beside(path).c_str(), 0700);
  if (!write_file_atomic(twin_of(path), twin_text(twin_heading(st), data), 0600, Durability::kProcess))
    (void)remove_file(twin_of(path));  // it may hold a secret that was to be replaced
}

Result<std::string> read_and_mend(const std::string& path, size_t bound, bool needs_twin) {
  const auto twin = read_file(twin_of(path));
  if (!twin && !needs_twin) return read_file(path, bound);
  struct stat st {
  }, after{};
  const bool there = ::stat(path.c_str(), &st) == 0;
  auto data = read_file(path, bound);
  if (!data && data.error().is(Reason::kNotFound)) (void)remove_file(twin_of(path));
  const std::string heading = twin_heading(st);
  if (!there || ::stat(path.c_str(), &after) != 0 || twin_heading(after) != heading) return data;  // replaced just now
  if (!data && data.error().is(Reason::kRequestEntityTooLarge)) return data;
  if (twin && data && *twin == twin_text(heading, *data)) return data;

  const size_t size = static_cast<size_t>(st.st_size);
  if (twin && twin->starts_with(heading) && twin->size() > heading.size() + size) {
    std::string copy = twin->substr(twin->size() - size);
    if (*twin == twin_text(heading, copy)) {
      const Status put = write_checked(path, copy, st.st_mode & 07777);
      LOG_WARN("disk", path << " was damaged; its twin " << (put ? "has replaced it" : "is read in its place"));
      return copy;
    }
    // The twin is damaged or cut off. Either its sum or its copy has to speak for the file.
    if (data && *data != copy && !twin->starts_with(heading + std::to_string(crc_of(*data)) + "\n"))
      return Error(Reason::kGone, path + " is damaged, and so is " + twin_of(path));
  }
  if (data) write_twin(path, st, *data);
  return data;
}

}  // namespace

Status write_checked(const std::string& path, std::string_view data, mode_t mode) {
  TRY(write_file_atomic(path, data, mode));
  // Not if another writer has been there since.
  if (struct stat st; ::stat(path.c_str(), &st) == 0 && read_file(path).value_or("") == data)
    write_twin(path, st, data);
  return {};
}

Result<std::string> read_checked(const std::string& path, size_t bound) { return read_and_mend(path, bound, false); }

Status remove_checked(const std::string& path) {
  TRY(remove_file(twin_of(path)));
  return remove_file(path);
}

void check_files_in(const std::string& directory) {
  for (const std::string& name : list_directory(directory).value_or(std::vector<std::string>())) {
    const std::string path = directory + "/" + name;
    struct stat st;
    // Databases are written in place, and have sums of their own.
    if (name.find(".db") != std::string::npos || name.find(".tmp") != std::string::npos ||
        ::lstat(path.c_str(), &st) != 0 || !S_ISREG(st.st_mode) || st.st_size == 0 || st.st_size > kLargestSmallFile)
      continue;
    if (auto read = read_and_mend(path, kDefaultReadBound, true); !read) LOG_ERROR("disk", read.error().message);
  }
  for (const std::string& name : list_directory(directory + "/.twins").value_or(std::vector<std::string>()))
    if (!exists(directory + "/" + name)) (void)remove_file(directory + "/.twins/" + name);
}

}  // namespace skerry::os
