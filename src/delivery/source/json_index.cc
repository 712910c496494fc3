#include "delivery/source/json_index.h"

#include <utility>

namespace skerry::source {
namespace {

// {"entries": {"chart": [{"version": ...
constexpr int kIndexDepth = 1, kChartsDepth = 2, kEntryDepth = 4;
constexpr size_t kMaxJsonKey = 1024, kMaxJsonFields = 32 << 10;

}  // namespace

Status JsonIndexScanner::add(std::string_view bytes, const OnEntry& on_entry) {
  for (const char c : bytes) {
    if (depth_ == kEntryDepth && !in_string_ && (c == ',' || c == '}')) in_needed_field_ = false;
    if (in_needed_field_) {
      if (fields_.size() > kMaxJsonFields)
        return Error(Reason::kInvalid, "an entry of the repository's index is too large");
      fields_ += c;
    }
    if (in_string_) read_in_string(c);
    else TRY(read_structure(c, on_entry));
  }
  return {};
}

void JsonIndexScanner::read_in_string(char c) {
  in_string_ = escaped_ || c != '"';
  escaped_ = !escaped_ && c == '\\';
  if (in_string_ && (depth_ <= kChartsDepth || in_chart_) && last_string_.size() < kMaxJsonKey) last_string_ += c;
}

Status JsonIndexScanner::read_structure(char c, const OnEntry& on_entry) {
  if (c == '"') {
    in_string_ = true;
    last_string_.clear();
  } else if (c == ':') {
    begin_member();
  } else if (c == '{' || c == '[') {
    ++depth_;
  } else if ((c == '}' || c == ']') && depth_-- == kEntryDepth && !fields_.empty()) {
    const auto entry = json::parse_json("{" + std::exchange(fields_, "") + "}");
    if (!entry) return Error(Reason::kInvalid, "the repository's index has a malformed entry for " + chart_);
    on_entry(*entry);
  }
  return {};
}

void JsonIndexScanner::begin_member() {
  const std::string& key = last_string_;
  if (depth_ == kIndexDepth) {
    in_entries_ = key == "entries";
    has_entries_ = has_entries_ || in_entries_;
    in_chart_ = false;
  } else if (depth_ == kChartsDepth) {
    in_chart_ = in_entries_ && key == chart_;
  } else if (depth_ == kEntryDepth && in_chart_ && (key == "version" || key == "urls" || key == "digest")) {
    in_needed_field_ = true;
    fields_ += (fields_.empty() ? "\"" : ",\"") + key + "\":";
  }
}

}  // namespace skerry::source
