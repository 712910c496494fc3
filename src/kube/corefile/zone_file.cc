#include "kube/corefile/zone_file.h"

#include <algorithm>

#include "kube/corefile/name_pattern.h"
#include "lib/base/strings.h"

namespace skerry::corefile {
namespace {

// Takes the fields of one entry, which parentheses continue over several lines.
std::vector<std::string> take_entry(std::string_view& text) {
  std::vector<std::string> fields(1);
  bool quoted = false, grouped = false, comment = false;
  while (!text.empty()) {
    const char c = text[0];
    text.remove_prefix(1);
    if (c == '\n') comment = quoted = false;
    if (c == '\n' && !grouped) break;
    comment = comment || (c == ';' && !quoted);
    if (comment) continue;
    if (c == '"') quoted = !quoted;
    if (!quoted && (c == '(' || c == ')')) grouped = c == '(';
    if (quoted || std::string_view(" \t\r\n()").find(c) == std::string_view::npos) fields.back() += c;
    else if (!fields.back().empty()) fields.emplace_back();
  }
  if (fields.back().empty()) fields.pop_back();
  return fields;
}

std::string absolute_name(const std::string& name, const std::string& origin) {
  if (name == "@") return origin;
  // No valid name is that long, and a chain of $ORIGIN lines must not grow without limit.
  return plain_name(name.ends_with('.') || origin.empty() ? name : name + "." + origin).substr(0, 300);
}

bool is_ttl_or_class(const std::string& field) {
  return std::isdigit(static_cast<unsigned char>(field[0])) != 0 || to_lower(field) == "in";
}

}  // namespace

std::vector<ZoneRecord> parse_zone_file(std::string_view text, std::string origin) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  std::vector<ZoneRecord> records;
  std::string owner = origin;
  while (!text.empty()) {
    const bool has_owner = text[0] != ' ' && text[0] != '\t';
    const std::vector<std::string> fields = take_entry(text);
    if (fields.empty() || to_lower(fields[0]) == "$ttl") continue;
    if (to_lower(fields[0]) == "$origin" && fields.size() > 1) {
      origin = absolute_name(fields[1], origin);
      continue;
    }
    if (has_owner) owner = absolute_name(fields[0], origin);
    const auto type = std::find_if_not(fields.begin() + (has_owner ? 1 : 0), fields.end(), is_ttl_or_class);
    if (fields.end() - type < 2 || fields[0].starts_with('$')) records.push_back({owner, fields[0], ""});
    else if (to_lower(*type) == "cname") records.push_back({owner, "cname", absolute_name(type[1], origin)});
    else records.push_back({owner, to_lower(*type), type[1]});
  }
  return records;
}

}  // namespace skerry::corefile
