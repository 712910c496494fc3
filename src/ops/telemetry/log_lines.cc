#include "ops/telemetry/log_lines.h"

#include <optional>

#include "node/kubelet/log_reader.h"
#include "ops/telemetry/otlp.h"

namespace skerry::telemetry {
namespace {

// The entries of the other stream may come between the parts of a line.
class LineJoiner {
 public:
  LineJoiner(const char* stream, bool is_excluded)
      : attributes_(encode_log_attributes({{"log.iostream", stream}})), is_excluded_(is_excluded) {}

  void add(const agent::LogLine& entry, Message& records) {
    if (is_excluded_) return;
    if (!began_ && !entry.partial)
      return put_log_record(records, {.time = entry.time, .body = entry.content, .attributes = attributes_});
    if (!began_) began_ = entry.time;
    parts_ += entry.content;
    if (!entry.partial) finish(records);
  }
  void finish(Message& records) {
    if (began_) put_log_record(records, {.time = *began_, .body = parts_, .attributes = attributes_});
    began_.reset();
    parts_.clear();
  }
  bool is_in_line() const { return began_.has_value(); }

 private:
  std::string attributes_, parts_;
  bool is_excluded_;
  std::optional<WallTime> began_;
};

}  // namespace

LogLines encode_log_lines(std::string_view chunk, bool takes_all, unsigned excluded) {
  LineJoiner out("stdout", (excluded & kStdout) != 0), err("stderr", (excluded & kStderr) != 0);
  LogLines lines;  // Its numbers are those of the last place at which no line was unfinished.
  Message records;
  size_t at = 0, complete_bytes = 0;
  uint32_t unreadable = 0;
  const auto commit = [&] {
    lines = {{"", records.items}, at, unreadable};
    complete_bytes = records.bytes.size();
  };
  for (size_t end = chunk.find('\n'); end != std::string_view::npos; end = chunk.find('\n', at)) {
    std::string_view text = chunk.substr(at, end - at);
    at = end + 1;
    // A power cut can leave zeros where the end of the file was.
    text.remove_prefix(std::min(text.find_first_not_of('\0'), text.size()));
    if (agent::LogLine entry; agent::parse_log_line(text, entry)) (entry.err ? err : out).add(entry, records);
    else ++unreadable;
    if (!out.is_in_line() && !err.is_in_line()) commit();
  }
  if (takes_all) {
    // No entry of a runtime is that long.
    if (at == 0 && chunk.size() >= kLogChunkBytes) return {.consumed = chunk.size(), .unreadable = 1};
    out.finish(records);
    err.finish(records);
    commit();
  }
  records.bytes.resize(complete_bytes);
  lines.records.bytes = std::move(records.bytes);
  return lines;
}

}  // namespace skerry::telemetry
