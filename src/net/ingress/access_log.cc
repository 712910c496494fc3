#include "net/ingress/access_log.h"

#include "lib/base/strings.h"
#include "lib/os/log_file.h"
#include "lib/os/outlet.h"

namespace skerry::ingress {
namespace {

constexpr size_t kLongestLoggedText = 1024, kMostLogBacklog = 1 << 20, kOldLogFiles = 2;
constexpr int64_t kLogFileBytes = 10 << 20;

}  // namespace

class AccessLog {
 public:
  SystemClock clock;
  std::unique_ptr<audit::LogFile> file;
  audit::Outlet outlet{{.name = "ingress", .max_bytes = kMostLogBacklog, .gather = seconds(1)},
                       [this](std::span<const Bytes> lines) { return file->write(lines); }};
};

Result<std::shared_ptr<AccessLog>> open_access_log(const std::string& file) {
  auto log = std::make_shared<AccessLog>();
  log->file = TRY(audit::LogFile::open({file, kLogFileBytes, kOldLogFiles}, log->clock));
  return log;
}

std::string logged_text(std::string_view text) {
  std::string safe = "\"";
  for (const char c : text.substr(0, kLongestLoggedText)) {
    if (c >= ' ' && c <= '~' && c != '"' && c != '\\') safe += c;
    else safe.append("\\u00").append(hex_encode({&c, 1}));
  }
  return safe + '"';
}

AccessLine::AccessLine(AccessLog* log, const Visitor& visitor, std::string_view protocol)
    : log_(*log), begun_(log_.clock.mono()), text_("{\"time\":" + logged_text(format_rfc3339(log_.clock.now(), 6))) {
  add("client", visitor.name);
  text_.append(",\"port\":").append(std::to_string(visitor.port));
  if (visitor.tls) text_ += ",\"tls\":true";
  add("protocol", protocol);
}

void AccessLine::add(std::string_view key, std::string_view text) {
  if (!text.empty()) text_.append(",\"").append(key).append("\":").append(logged_text(text));
}

AccessLine::~AccessLine() {
  const auto took = std::chrono::duration_cast<milliseconds>(log_.clock.mono() - begun_);
  if (status != 0) text_.append(",\"status\":").append(std::to_string(status));
  text_.append(",\"bytes\":").append(std::to_string(bytes)).append(",\"ms\":").append(std::to_string(took.count()));
  log_.outlet.take(make_bytes(std::move(text_ += '}')));
}

}  // namespace skerry::ingress
