#include "lib/base/regex_expand.h"

#include <algorithm>
#include <cctype>

#include "lib/base/strings.h"

namespace skerry {
namespace {

std::string_view leading_name(std::string_view text) {
  return {text.begin(), std::ranges::find_if(text, [](unsigned char c) { return std::isalnum(c) == 0 && c != '_'; })};
}

std::string_view group_named(std::string_view name, std::span<const std::string> names,
                             std::span<const std::string_view> groups) {
  const auto named = std::ranges::find(names, name);
  const auto index = static_cast<size_t>(parse_int(name).value_or(named == names.end() ? -1 : named - names.begin()));
  return index < groups.size() ? groups[index] : "";
}

}  // namespace

void append_expansion(std::string& out, std::string_view form, std::span<const std::string> names,
                      std::span<const std::string_view> groups, const std::function<bool(size_t bytes)>& may_append) {
  for (size_t dollar = form.find('$'); dollar != std::string_view::npos; dollar = form.find('$')) {
    out += form.substr(0, dollar);
    form.remove_prefix(dollar + 1);
    const size_t brace = form.starts_with('{') ? 1 : 0;
    const std::string_view name = leading_name(form.substr(brace));
    if (name.empty() || (brace == 1 && !form.substr(1 + name.size()).starts_with('}'))) {
      out += '$';
      form.remove_prefix(form.starts_with('$') ? 1 : 0);
      continue;
    }
    const std::string_view group = group_named(name, names, groups);
    if (may_append && !may_append(group.size())) return;
    out += group;
    form.remove_prefix(name.size() + 2 * brace);
  }
  out += form;
}

}  // namespace skerry
