#include "kube/corefile/name_pattern.h"

#include <algorithm>
#include <optional>

#include "lib/base/strings.h"

namespace skerry::corefile {
namespace {

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// People write a dot in all three ways.
bool take_dot(std::string_view& text) {
  return take_prefix(text, "\\.") || take_prefix(text, "[.]") || take_prefix(text, ".");
}

// `.*`, `.+`, `\w+` or a repeated class that admits every letter.
bool take_any_label(std::string_view& text) {
  std::string_view rest = text;
  if (rest.starts_with('[')) {
    const std::string_view set = rest.substr(0, rest.find(']'));
    const bool letters = set.find("a-z") != set.npos || set.find("\\w") != set.npos;
    if (set != "[^." && set != "[^\\." && (!letters || set.starts_with("[^"))) return false;
    rest.remove_prefix(std::min(set.size() + 1, rest.size()));
  } else if (!take_prefix(rest, ".") && !take_prefix(rest, "\\w")) {
    return false;
  }
  if (!take_prefix(rest, "*") && !take_prefix(rest, "+")) return false;
  take_prefix(rest, "?");
  text = rest;
  return true;
}

// The rest of an expression, if it is just a name with an optional final dot and `$`.
std::optional<std::string> literal_name(std::string_view text) {
  std::string name;
  while (!text.empty() && text != "$") {
    if (take_dot(text)) {
      if (text == "?" || text == "?$") break;
      name += '.';
      continue;
    }
    if (text.starts_with("\\-")) text.remove_prefix(1);
    if (std::isalnum(static_cast<unsigned char>(text[0])) == 0 && text[0] != '-' && text[0] != '_') return std::nullopt;
    name += text[0];
    text.remove_prefix(1);
  }
  return plain_name(name);
}

std::string wildcard_below(const std::string& domain) { return domain.empty() ? "*" : "*." + domain; }

// `(.*)\.NAME`, `.*\.NAME`, `(.*\.)?NAME`, `(.*)\.?NAME`, `.*NAME` and the like.
std::vector<NamePattern> wildcard_patterns(std::string_view text, bool anchored) {
  const bool grouped = take_prefix(text, "(?:") || take_prefix(text, "(");
  const std::string_view from_label = text;
  if (!take_any_label(text)) return {};
  const std::string_view label = from_label.substr(0, from_label.size() - text.size());
  const bool label_has_dots = !label.starts_with("[^") && label.find('.') != label.npos;
  const bool dot_in_group = grouped && take_dot(text);
  if (grouped && !take_prefix(text, ")")) return {};
  const bool has_dot = dot_in_group || take_dot(text);
  const bool repeated = text.starts_with('*') || (dot_in_group && take_prefix(text, "+"));
  const bool optional = take_prefix(text, "?") || take_prefix(text, "*") || !has_dot;
  const auto domain = literal_name(text);
  if (!domain || domain->starts_with('-') || domain->starts_with('_')) return {};
  std::vector<NamePattern> patterns = {{wildcard_below(*domain), has_dot && !dot_in_group ? "*" : "*."}};
  patterns[0].one_label = anchored && has_dot && !label_has_dots && !repeated;
  if (optional && !domain->empty()) patterns.push_back({*domain});
  return patterns;
}

// `(a|b)\.NAME`
std::vector<NamePattern> alternative_patterns(std::string_view text) {
  const size_t end = text.find(')');
  if (!text.starts_with('(') || end == text.npos) return {};
  std::vector<NamePattern> patterns;
  for (const std::string_view choice : split(text.substr(1, end - 1), '|')) {
    const auto name = literal_name(std::string(choice) + std::string(text.substr(end + 1)));
    if (!name) return {};
    patterns.push_back({*name, literal_name(choice).value_or("")});
  }
  return patterns;
}

}  // namespace

std::string plain_name(std::string_view name) {
  return to_lower(name.ends_with('.') ? name.substr(0, name.size() - 1) : name);
}

bool is_in_zone(std::string_view name, std::string_view zone) {
  return zone.empty() || name == zone || name.ends_with("." + std::string(zone));
}

std::vector<NamePattern> patterns_of_regex(std::string_view regex) {
  take_prefix(regex, "(?i)");
  const bool anchored = take_prefix(regex, "^");
  if (auto patterns = wildcard_patterns(regex, anchored); !patterns.empty()) return patterns;
  const bool at_label = take_prefix(regex, "(^|\\.)") || take_prefix(regex, "(^|[.])");
  if (auto patterns = alternative_patterns(regex); !patterns.empty()) return patterns;
  const bool only_below = !anchored && take_dot(regex);
  const auto name = literal_name(regex);
  if (!name || name->empty()) return {};
  if (only_below) return {{wildcard_below(*name)}};
  if (anchored && !at_label) return {{*name}};
  return {{wildcard_below(*name)}, {*name}};
}

}  // namespace skerry::corefile
