#include "delivery/inventory/report.h"

#include <algorithm>

#include "delivery/fleet/protocol/frames.h"
#include "lib/base/strings.h"
#include "lib/http/gzip.h"

namespace skerry::inventory {
namespace {

constexpr size_t kMaxVersionBytes = 64;
constexpr int64_t kMaxHoldSeconds = 366 * 86400;

Status parse_change(std::string_view line, Report& report) {
  const size_t space = line.find(' ');
  if (space == std::string_view::npos || (line[0] != '+' && line[0] != '-') || line.size() > kMaxObjectBytes + 100)
    return Error(Reason::kBadRequest, "a line of the report is malformed or too long");
  const auto kind = find_kind(line.substr(1, space - 1));
  if (!kind) return {};  // A later version may report more kinds.
  const std::string_view rest = line.substr(space + 1);
  if (line[0] == '-') {
    report.changes[*kind][std::string(rest)].clear();
    return {};
  }
  const Json parsed = TRY(json::parse_json(rest));
  std::string object = TRY(compact_object(**kind, parsed));
  const std::string key = key_of(object);
  report.changes[*kind][key] = std::move(object);
  return {};
}

}  // namespace

std::string Report::encode() const {
  std::string text =
      json::dump(Json{{"base", base}, {"version", version}, {"truncated", truncated}, {"holdSeconds", hold_s}});
  for (const auto& [kind, objects] : changes)
    for (const auto& [key, object] : objects)
      text += (object.empty() ? "\n-" : "\n+") + kind->gvr.resource + " " + (object.empty() ? key : object);
  return fleet::pack(text);
}

Result<Report> Report::parse(std::string_view body) {
  const std::string text = TRY(http::gunzip(body, kMaxUnpackedBytes));
  if (static_cast<size_t>(std::ranges::count(text, '\n')) > kMaxChanges)
    return Error(Reason::kBadRequest, "the report has more than " + std::to_string(kMaxChanges) + " changes");
  const std::vector<std::string_view> lines = split(text, '\n');
  const Json head = TRY(json::parse_json(lines.front().substr(0, kMaxObjectBytes)));
  Report report{json::str(head, "base"), json::str(head, "version"), json::boolean(head, "truncated"),
                std::clamp<int64_t>(json::integer(head, "holdSeconds"), 0, kMaxHoldSeconds)};
  if (report.version.empty() || report.version.size() > kMaxVersionBytes)
    return Error(Reason::kBadRequest, "the report has no valid version");
  for (size_t i = 1; i < lines.size(); ++i) TRY(parse_change(lines[i], report));
  return report;
}

Result<std::string> apply_changes(const Kind& kind, std::string_view lines, const Objects& changes) {
  std::map<std::string, std::string_view> objects;
  for (const std::string_view line : split(lines, '\n'))
    if (!line.empty()) objects[key_of(line)] = line;
  for (const auto& [key, object] : changes) {
    if (object.empty()) objects.erase(key);
    else objects[key] = object;
  }
  std::string out;
  for (const auto& [key, object] : objects) out.append(object).push_back('\n');
  if (objects.size() > kind.max_objects || out.size() > kind.max_bytes)
    return Error(Reason::kBadRequest, "the " + kind.gvr.resource + " exceed the limit of " +
                                          std::to_string(kind.max_objects) + " objects or " +
                                          std::to_string(kind.max_bytes) + " bytes");
  return out;
}

}  // namespace skerry::inventory
