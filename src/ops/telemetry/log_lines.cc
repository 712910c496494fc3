#include "ops/telemetry/log_lines.h"

#include "node/kubelet/log_reader.h"
#include "ops/telemetry/otlp.h"

namespace skerry::telemetry {

LogLines encode_log_lines(std::string_view chunk, bool takes_all) {
  const std::string from_stdout = encode_log_attributes({{"log.iostream", "stdout"}}),
                    from_stderr = encode_log_attributes({{"log.iostream", "stderr"}});
  LogLines out;
  std::optional<agent::LogLine> first_part;
  std::string parts;
  const auto put = [&](const agent::LogLine& line, std::string_view body) {
    put_log_record(out.records, {.time = line.time, .body = body, .attributes = line.err ? from_stderr : from_stdout});
  };
  const auto put_parts = [&](size_t end) {
    if (first_part) put(*first_part, parts);
    first_part.reset();
    parts.clear();
    out.consumed = end;
  };
  size_t at = 0;
  for (size_t end = chunk.find('\n'); end != std::string_view::npos; at = end + 1, end = chunk.find('\n', at)) {
    std::string_view text = chunk.substr(at, end - at);
    // A power cut can leave zeros where the end of the file was.
    text.remove_prefix(std::min(text.find_first_not_of('\0'), text.size()));
    agent::LogLine line;
    if (!agent::parse_log_line(text, line)) {
      put_parts(end + 1);
      ++out.unreadable;
      continue;
    }
    if (first_part && first_part->err != line.err) put_parts(at);
    if (!first_part && !line.partial) {
      put(line, line.content);
      out.consumed = end + 1;
      continue;
    }
    if (!first_part) first_part = line;
    parts += line.content;
    if (!line.partial) put_parts(end + 1);
  }
  if (!takes_all) return out;
  put_parts(at);
  // No entry of a runtime is that long.
  if (at == 0 && chunk.size() >= kLogChunkBytes) return {.consumed = chunk.size(), .unreadable = 1};
  return out;
}

}  // namespace skerry::telemetry
