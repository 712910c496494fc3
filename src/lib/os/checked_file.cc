#include "lib/os/checked_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <optional>

#include "lib/base/checksum.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::os {
namespace {

constexpr off_t kLargestSmallFile = 64 << 10;
constexpr int kPreviousVersions = 3;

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

bool is_pem(std::string_view data) { return data.starts_with("-----BEGIN "); }

void write_twin(const std::string& path, const struct stat& st, std::string_view data) {
  ::mkdir(twins_beside(path).c_str(), 0700);
  // A key or certificate is worth a second sync, as a power cut is when a file is most likely to be damaged.
  const Durability durability = is_pem(data) ? Durability::kPower : Durability::kProcess;
  if (!write_file_atomic(twin_of(path), twin_text(twin_heading(st), data), 0600, durability))
    (void)remove_file(twin_of(path));  // it may hold a secret that was to be replaced
}

// The copy in `twin`, if its checksum matches.
std::optional<std::string> intact_copy(std::string_view twin) {
  const size_t sum_at = twin.find('\n') + 1, copy_at = twin.find('\n', sum_at) + 1;
  if (copy_at == 0 || twin.substr(sum_at) != twin_text("", twin.substr(copy_at))) return std::nullopt;
  return std::string(twin.substr(copy_at));
}

// Whether the inode and the time are those in `twin`. The size is no evidence, because damage changes it too.
bool is_unmodified(const std::string& heading, std::string_view twin) {
  return twin.substr(0, twin.find('\n') + 1).ends_with(heading.substr(heading.find(' ', 2)));
}

// Archives and reproducible builds can give each version of a file the same time, in whole seconds. The change time
// then shows a write after the twin's. It is not used otherwise, because a chmod or a hard link changes it too.
bool may_be_rewritten_with_its_time(const std::string& path, const struct stat& file) {
  struct stat twin {};
  return file.st_mtim.tv_nsec == 0 && ::stat(twin_of(path).c_str(), &twin) == 0 &&
         std::pair(file.st_ctim.tv_sec, file.st_ctim.tv_nsec) > std::pair(twin.st_ctim.tv_sec, twin.st_ctim.tv_nsec);
}

// Whether what is left of a damaged twin shows that the unmodified file is damaged too.
bool contradicts(std::string_view twin, const std::string& heading, std::string_view data) {
  if (twin.substr(twin.find('\n') + 1).starts_with(std::to_string(crc_of(data)) + "\n")) return false;
  return !twin.starts_with(heading) || (twin.size() > heading.size() + data.size() && !twin.ends_with(data));
}

bool is_text(std::string_view data) {
  if (data.starts_with("\xff\xfe") || data.starts_with("\xfe\xff")) return true;  // UTF-16
  return std::ranges::none_of(data, [](unsigned char byte) { return byte < '\t' || byte == 0xff; });
}
bool is_json_object(std::string_view data) { return data.starts_with('{'); }

// Whether no intended edit turns `copy` into `data`.
bool looks_damaged(std::string_view data, std::string_view copy) {
  if (trim(data) == trim(copy)) return false;
  if (trim(data).empty() || (is_text(copy) && !is_text(data))) return true;
  if (copy.starts_with(data)) {
    // An edit may remove the last certificates of a bundle, or the last lines of a list.
    if (is_pem(copy)) return !trim(copy.substr(data.size())).starts_with("-----BEGIN ");
    return is_json_object(copy) || (!data.ends_with('\n') && copy[data.size()] != '\n');
  }
  if (!is_pem(copy)) return false;
  if (data.find("-----END ") == std::string_view::npos) return true;
  if (data.size() != copy.size()) return false;
  constexpr size_t kLeastChangeOfNewKey = 16;
  size_t changed = 0;
  for (size_t i = 0; i < data.size(); ++i) changed += data[i] != copy[i];
  return changed < kLeastChangeOfNewKey;
}

std::string previous_version(const std::string& path, int age) {
  return twins_beside(path) + "/previous/" + path.substr(path.rfind('/') + 1) + "." + std::to_string(age);
}

Status keep_previous(const std::string& path, std::string_view content) {
  if (content.empty() || read_file(previous_version(path, 1)).value_or("") == content) return {};
  TRY(make_dirs(twins_beside(path) + "/previous", 0700));
  TRY(write_file_atomic(previous_version(path, 0), content, 0600));
  for (int age = kPreviousVersions; age > 0; --age)
    if (exists(previous_version(path, age - 1)))
      TRY(rename_file(previous_version(path, age - 1), previous_version(path, age)));
  return {};
}

// The file may have been lost rather than deleted, so its content is kept.
void retire_twin(const std::string& path) {
  const auto twin = read_file(twin_of(path));
  if (twin && keep_previous(path, intact_copy(*twin).value_or(""))) (void)remove_file(twin_of(path));
}

enum class Occasion { kRead, kDirectoryCheck };

Result<std::string> read_and_mend(const std::string& path, size_t bound, Occasion occasion) {
  const auto twin = read_file(twin_of(path));
  if (!twin && occasion == Occasion::kRead) return read_file(path, bound);
  struct stat st {
  }, after{};
  const bool there = ::stat(path.c_str(), &st) == 0;
  auto data = read_file(path, bound);
  const std::string heading = twin_heading(st);
  if (!there || ::stat(path.c_str(), &after) != 0 || twin_heading(after) != heading) return data;  // replaced just now
  if (twin && data && *twin == twin_text(heading, *data)) {
    if (may_be_rewritten_with_its_time(path, st))
      ::utimensat(AT_FDCWD, twin_of(path).c_str(), nullptr, 0);  // It was not.
    return data;
  }

  const bool unmodified = twin && is_unmodified(heading, *twin) && !may_be_rewritten_with_its_time(path, st);
  const std::optional<std::string> copy = twin ? intact_copy(*twin) : std::nullopt;
  if (copy && copy->size() <= bound && (!data || *data != *copy)) {
    if (unmodified || (data ? looks_damaged(*data, *copy) : data.error().is(Reason::kGone))) {
      // The writer of a file of unknown format may have emptied it on purpose. Both versions stay for its reader.
      if (!unmodified && occasion == Occasion::kDirectoryCheck && !is_pem(*copy) && !is_json_object(*copy)) return data;
      const bool replaced = (!data || copy->starts_with(*data) || keep_previous(path, *data)) &&
                            write_checked(path, *copy, st.st_mode & 07777);
      LOG_WARN("disk", path << " was damaged; its twin " << (replaced ? "has replaced it" : "is read in its place"));
      return *copy;
    }
  }
  if (!data) return data;
  if (!copy && unmodified && contradicts(*twin, heading, *data))
    return Error(Reason::kGone, path + " is damaged, and so is " + twin_of(path));
  if (data->empty() || (copy && *copy != *data && !keep_previous(path, *copy))) return data;
  write_twin(path, st, *data);
  return data;
}

}  // namespace

Status write_checked(const std::string& path, std::string_view data, mode_t mode) {
  // After a power cut, the old twin would otherwise undo this write.
  if (const auto copy = intact_copy(read_file(twin_of(path)).value_or("")); copy && looks_damaged(data, *copy)) {
    TRY(remove_file(twin_of(path)));
    TRY(sync_directory(twins_beside(path)));
  }
  TRY(write_file_atomic(path, data, mode));
  // Not if another writer has been there since.
  if (struct stat st; ::stat(path.c_str(), &st) == 0 && read_file(path).value_or("") == data)
    write_twin(path, st, data);
  return {};
}

Result<std::string> read_checked(const std::string& path, size_t bound) {
  return read_and_mend(path, bound, Occasion::kRead);
}

void restore_if_missing(const std::string& path) {
  if (exists(path)) return;
  const std::string twin = read_file(twin_of(path)).value_or("");
  const auto copy = intact_copy(twin);
  if (!copy) return;
  // A file that was set aside (set_aside.h) has kept its inode and its time.
  if (struct stat old{}; ::stat((path + "-old").c_str(), &old) == 0 && is_unmodified(twin_heading(old), twin)) return;
  if (const Status put = write_checked(path, *copy); !put) LOG_ERROR("disk", put.error().message);
  else LOG_WARN("disk", path << " was missing; its twin has replaced it");
}

Status remove_checked(const std::string& path) {
  for (int age = 0; age <= kPreviousVersions; ++age) TRY(remove_file(previous_version(path, age)));
  TRY(remove_file(twin_of(path)));
  return remove_file(path);
}

void check_files_in(const std::string& directory) {
  for (const std::string& name : list_directory(directory).value_or(std::vector<std::string>())) {
    const std::string path = directory + "/" + name;
    struct stat st;
    // Databases are written in place, and have sums of their own.
    if (name.find(".db") != std::string::npos || name.find(".tmp") != std::string::npos ||
        ::lstat(path.c_str(), &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > kLargestSmallFile)
      continue;
    if (auto read = read_and_mend(path, kDefaultReadBound, Occasion::kDirectoryCheck); !read)
      LOG_ERROR("disk", read.error().message);
  }
  for (const std::string& name : list_directory(directory + "/.twins").value_or(std::vector<std::string>()))
    if (name.find(".tmp") != std::string::npos) (void)remove_file(directory + "/.twins/" + name);
    else if (!exists(directory + "/" + name)) retire_twin(directory + "/" + name);
}

}  // namespace skerry::os
