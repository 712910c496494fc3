#include "node/pods/termination_message.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "node/runtime/cri_log.h"

namespace skerry::agent {
namespace {

constexpr size_t kMostMessage = 4096, kMostMessages = 12288, kMostLogMessage = 2048, kMostLogLines = 80;
constexpr size_t kEndOfLog = 4 * runtime::kMaxLogLine;  // holds whole records enough, however long each is

// `cut`: there is more before it. Files of containers are as large as these like.
std::string read_end(const std::string& path, size_t most, bool* cut = nullptr) {
  os::Fd fd(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat st {};
  if (!fd || ::fstat(fd.get(), &st) != 0 || !S_ISREG(st.st_mode) || st.st_size <= 0) return "";
  const auto size = static_cast<uint64_t>(st.st_size);
  std::string out(static_cast<size_t>(std::min<uint64_t>(size, most)), '\0');
  if (cut) *cut = size > most;
  size_t have = 0;
  while (have < out.size()) {
    ssize_t n = ::pread(fd.get(), out.data() + have, out.size() - have, static_cast<off_t>(size - out.size() + have));
    if (n <= 0) break;
    have += static_cast<size_t>(n);
  }
  out.resize(have);
  return out;
}

std::string log_tail(const std::string& path) {
  bool cut = false;
  const std::string text = read_end(path, kEndOfLog, &cut);
  auto lines = split(std::string_view(text), '\n');
  if (!lines.empty() && lines.back().empty()) lines.pop_back();
  std::string out;
  for (size_t i = std::max<size_t>(cut ? 1 : 0, lines.size() > kMostLogLines ? lines.size() - kMostLogLines : 0);
       i < lines.size(); ++i) {
    std::string_view line = lines[i];
    bool partial = false;                                       // of a line that goes on, or that never ended
    for (int field = 0; field < 3 && !line.empty(); ++field) {  // time, stream, tag
      auto space = line.find(' ');
      if (field == 2) partial = line.substr(0, space).starts_with('P');
      line = space == std::string_view::npos ? "" : line.substr(space + 1);
    }
    out.append(line);
    if (!partial) out += '\n';
  }
  return out.size() > kMostLogMessage ? out.substr(out.size() - kMostLogMessage) : out;
}

}  // namespace

std::string termination_message(const TerminationFiles& files, size_t share) {
  std::string text = read_end(files.message, kMostMessage);
  if (text.empty() && !files.log.empty()) text = log_tail(files.log);
  if (text.size() > share) text.resize(share);
  return text;
}

std::string take_shared_termination_log(const std::string& dev, const std::string& message) {
  const std::string shared = dev + "/termination-log";
  std::string own = message + ".shared";
  if (os::exists(own)) return own;
  const std::string text = read_end(shared, kMostMessage);
  // It is emptied and not deleted, because it may be a mount point in another container.
  if (os::write_file_atomic(own, text, 0644) && !text.empty())
    os::Fd(::open(shared.c_str(), O_WRONLY | O_TRUNC | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)).reset();
  return own;
}

size_t termination_share(const Json& pod) {
  size_t containers = 0;
  for (const char* list : {"containers", "initContainers", "ephemeralContainers"})
    containers += json::array_or_empty(json::find(pod, {"spec", list})).size();
  return kMostMessages / std::max<size_t>(containers, 1);
}

}  // namespace skerry::agent
