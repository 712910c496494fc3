#include "lib/os/log_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::audit {
namespace {

// As in the names of old files: "2026-12-24T18-15-31.123".
std::string stamp(WallTime time) {
  std::string text = format_rfc3339(time, 3);
  text.pop_back();
  std::replace(text.begin(), text.end(), ':', '-');
  return text;
}

std::optional<WallTime> time_of(std::string text) {
  if (text.size() != 23 || text[13] != '-' || text[16] != '-') return std::nullopt;
  text[13] = text[16] = ':';
  return parse_rfc3339(text + "Z");
}

bool ends_within_line(const std::string& path, int64_t size) {
  const os::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  char last = 0;
  return file && ::pread(file.get(), &last, 1, size - 1) == 1 && last != '\n';
}

}  // namespace

Result<std::unique_ptr<LogFile>> LogFile::open(LogFileOptions options, const Clock& clock) {
  std::unique_ptr<LogFile> log(new LogFile(std::move(options), clock));
  const std::string& path = log->options_.path;
  if (path == "-") {
    log->file_ = os::Fd(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3));
    if (!log->file_) return errno_error("standard output", errno);
    return log;
  }
  const size_t slash = path.rfind('/'), dot = path.rfind('.');
  if (slash == std::string::npos || slash + 1 == path.size())
    return Error(Reason::kBadRequest, path + " is no absolute path of a file");
  const size_t end = dot == std::string::npos || dot <= slash + 1 ? path.size() : dot;
  log->folder_ = path.substr(0, std::max<size_t>(slash, 1));
  log->stem_ = path.substr(slash + 1, end - slash - 1);
  log->ending_ = path.substr(end);
  if (!os::is_directory(log->folder_)) TRY(os::make_dirs(log->folder_, 0700));
  TRY(log->open_file());
  // A crash may have cut off the last event. The next one must not continue its line.
  if (log->size_ > 0 && ends_within_line(path, log->size_) && os::write_all(log->file_.get(), "\n")) ++log->size_;
  log->remove_old();
  return log;
}

Status LogFile::open_file() {
  const std::string& path = options_.path;
  file_ = os::Fd(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0600));
  struct stat st;
  if (!file_ || ::fstat(file_.get(), &st) != 0) return errno_error("open " + path, errno);
  size_ = S_ISREG(st.st_mode) ? st.st_size : 0;
  return {};
}

Status LogFile::write(std::span<const Bytes> events) {
  std::string lines;
  for (const Bytes& event : events) (lines += *event) += '\n';
  const auto more = static_cast<int64_t>(lines.size());
  const bool is_file = !folder_.empty();
  if (is_file && options_.max_bytes > 0 && size_ > 0 && size_ + more > options_.max_bytes) TRY(turn_over());
  if (is_file && !file_) TRY(open_file());
  if (Status written = os::write_all(file_.get(), lines); !written) {
    if (is_file && ::ftruncate(file_.get(), size_) != 0) size_ += more;  // it may end within an event
    return internal_error("write " + options_.path + ": " + written.error().message);
  }
  size_ += more;
  return {};
}

// If the name is taken, this file grows on until the next try.
Status LogFile::turn_over() {
  const std::string old = folder_ + "/" + stem_ + "-" + stamp(clock_.now()) + ending_;
  if (os::exists(old)) return {};
  TRY(os::rename_file(options_.path, old));
  file_.reset();
  remove_old();
  return open_file();
}

void LogFile::remove_old() const {
  auto names = os::list_directory(folder_);
  if (!names) return;
  std::vector<std::pair<WallTime, std::string>> old;
  const std::string begin = stem_ + "-";
  for (const std::string& name : *names) {
    if (!starts_with(name, begin) || !ends_with(name, ending_) || name.size() <= begin.size() + ending_.size())
      continue;
    if (auto time = time_of(name.substr(begin.size(), name.size() - begin.size() - ending_.size())))
      old.emplace_back(*time, name);
  }
  std::sort(old.rbegin(), old.rend());  // the latest first
  const WallTime now = clock_.now();
  for (size_t i = 0; i < old.size(); ++i) {
    const bool many = options_.max_backups > 0 && i >= options_.max_backups;
    const bool aged = options_.max_age.count() > 0 && old[i].first < now - options_.max_age;
    if (!many && !aged) continue;
    if (Status gone = os::remove_file(folder_ + "/" + old[i].second); !gone) LOG_WARN("audit", gone.error().message);
  }
}

}  // namespace skerry::audit
