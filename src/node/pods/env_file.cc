#include "node/pods/env_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>

#include "lib/os/files.h"

namespace skerry::agent {
namespace {

constexpr size_t kMaxEnvFileBytes = 4 << 20;

std::string_view without_leading_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t"), text.size()));
}

class EnvFileLines {
 public:
  explicit EnvFileLines(std::string_view text) : rest_(text) {}

  bool at_end() const { return rest_.empty(); }
  std::string_view next() {
    std::string_view line = rest_.substr(0, rest_.find('\n'));
    rest_.remove_prefix(std::min(line.size() + 1, rest_.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    ++number_;
    return line;
  }
  Error error(const std::string& what) const {
    return Error(Reason::kInvalid, "line " + std::to_string(number_) + ": " + what);
  }

 private:
  std::string_view rest_;
  size_t number_ = 0;
};

// `line` is the rest of the line after the opening quote.
Result<std::string> read_quoted_value(std::string_view line, EnvFileLines& lines) {
  const EnvFileLines start = lines;
  std::string value;
  for (; line.find('\'') == line.npos; line = lines.next()) {
    if (lines.at_end()) return start.error("unclosed single quote");
    value.append(line).push_back('\n');
  }
  const size_t quote = line.find('\'');
  if (const auto after = without_leading_blanks(line.substr(quote + 1)); !after.empty() && after[0] != '#')
    return lines.error("unexpected content after closing quote");
  return value.append(line.substr(0, quote));
}

}  // namespace

Result<std::string> find_in_env_file(std::string_view text, std::string_view key) {
  for (EnvFileLines lines(text); !lines.at_end();) {
    const std::string_view line = without_leading_blanks(lines.next());
    if (line.empty() || line[0] == '#') continue;
    const size_t equals = line.find('=');
    if (equals == line.npos) return lines.error("missing '='");
    const std::string_view name = line.substr(0, equals), rest = line.substr(equals + 1);
    if (name.empty()) return lines.error("empty variable name");
    if (name.back() == ' ' || name.back() == '\t') return lines.error("whitespace before '=' is not allowed");
    std::string value;  // As in a shell, a blank after '=' assigns the empty string.
    if (rest.starts_with('\'')) value = TRY(read_quoted_value(rest.substr(1), lines));
    else if (without_leading_blanks(rest) == rest) return lines.error("value must be enclosed in single quotes");
    if (name != key) continue;
    if (value.find('\0') != value.npos) return lines.error("value contains a NUL byte");
    return value;
  }
  return std::string();
}

Result<std::string> read_env_file(const std::string& volume, const std::string& path) {
  // O_PATH opens no device and waits for no FIFO.
  const auto file = os::open_in_root(volume, path, O_PATH);
  if (!file) return file.error();
  if (struct stat st{}; ::fstat(file->get(), &st) != 0 || !S_ISREG(st.st_mode))
    return Error(Reason::kInvalid, "it is not a regular file");
  auto text = os::read_file("/proc/self/fd/" + std::to_string(file->get()), kMaxEnvFileBytes);
  if (!text && text.error().is(Reason::kRequestEntityTooLarge))
    return Error(Reason::kInvalid, "it is larger than 4 MiB");
  return text;
}

}  // namespace skerry::agent
