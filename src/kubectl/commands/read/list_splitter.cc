#include "kubectl/commands/read/list_splitter.h"

#include <algorithm>

namespace skerry::kubectl {
namespace {

constexpr size_t kMaxUnsplitBytes = size_t{1} << 30;  // as for any response

Error unreadable_list(const std::string& why) {
  return {Reason::kUnknown, "cannot read the answer of the server: " + why};
}

Result<Json> parse_list_part(std::string_view text) {
  auto part = json::parse_json(text);
  if (!part) return unreadable_list(part.error().message);
  return part;
}

}  // namespace

Status ListSplitter::feed(std::string_view text) {
  if (text_.size() + text.size() > kMaxUnsplitBytes) return unreadable_list("it is too large");
  while (!text.empty()) {
    const size_t used = in_string_ ? scan_string(text) : 0;
    if (used == 0) TRY(scan_structure(text.front()));
    else text_.append(text.substr(0, used));
    text.remove_prefix(std::max<size_t>(used, 1));
  }
  return {};
}

Status ListSplitter::finish() { return on_part_(TRY(parse_list_part(std::exchange(text_, {})))); }

size_t ListSplitter::scan_string(std::string_view text) {
  if (std::exchange(escaped_, false)) return 1;
  const size_t quote = text.find('"');
  const size_t backslash = text.substr(0, quote).find('\\');
  escaped_ = backslash != std::string_view::npos;
  if (escaped_) return backslash + 1;
  in_string_ = quote == std::string_view::npos;
  return in_string_ ? text.size() : quote + 1;
}

Status ListSplitter::scan_structure(char c) {
  const bool in_elements = position_ == Position::kInElements;
  if (c == '{' && in_elements && depth_ == 2 && text_.size() - elements_begin_ > part_bytes_) TRY(split());
  text_ += c;
  if (c == '"') {
    in_string_ = true;
    string_begin_ = text_.size() - 1;
  } else if (c == '{' || c == '[') {
    if (++depth_ == 2 && c == '[' && position_ == Position::kBeforeElements) begin_array();
  } else if ((c == '}' || c == ']') && depth_ > 0) {
    if (--depth_ == 1 && in_elements) position_ = Position::kAfterElements;
  }
  return {};
}

void ListSplitter::begin_array() {
  const std::string_view member = std::string_view(text_).substr(string_begin_);
  const bool rows = member.starts_with("\"rows\"");
  if (!rows && !member.starts_with("\"items\"")) return;
  const auto head = json::parse_json(text_ + "]}");
  const bool printable = head && head->contains("apiVersion") &&
                         (!rows || (head->contains("kind") && head->contains("columnDefinitions")));
  position_ = printable ? Position::kInElements : Position::kAfterElements;
  key_ = rows ? "rows" : "items";
  elements_begin_ = text_.size();
}

// Called before the first character of an element.
Status ListSplitter::split() {
  const size_t comma = text_.find_last_not_of(" \t\r\n");
  if (text_[comma] != ',') return {};  // it is the first element, or the last part will be refused
  text_.resize(comma);
  text_ += "]}";
  Json part = TRY(parse_list_part(text_));
  if (json::find(part, key_).empty()) return unreadable_list("a comma precedes the first element");
  text_.resize(elements_begin_);
  return on_part_(std::move(part));
}

}  // namespace skerry::kubectl
