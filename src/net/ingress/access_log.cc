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
  os::Operation writer;
  audit::Outlet outlet{{.name = "ingress", .max_bytes = kMostLogBacklog, .gather = seconds(1)},
                       [this](std::span<const Bytes> lines) { return write(lines); }};

 private:
  Status write(std::span<const Bytes> lines) const {
    std::string text;
    for (const Bytes& line : lines) text.append(text.empty() ? "" : "\n").append(*line);
    TRY(writer(text));
    return {};
  }
};

os::Operation access_log_writer(std::string file) {
  return [path = std::move(file), clock = std::make_shared<SystemClock>(),
          log = std::shared_ptr<audit::LogFile>()](std::string_view text) mutable -> Result<os::SocketMessage> {
    if (!log) log = TRY(audit::LogFile::open({path, kLogFileBytes, kOldLogFiles}, *clock));
    const Bytes lines[] = {make_bytes(std::string(text))};
    return os::empty_response(text.empty() ? Status() : log->write(lines));
  };
}

Result<std::shared_ptr<AccessLog>> open_access_log(os::Operation writer) {
  TRY(writer(""));
  auto log = std::make_shared<AccessLog>();
  log->writer = std::move(writer);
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
