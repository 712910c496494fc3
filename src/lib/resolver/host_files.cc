#include "lib/resolver/host_files.h"

#include <strings.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::resolver {
namespace {

using Fields = std::vector<std::string_view>;

// Calls `take` with the fields of each line that has at least two. Ad blockers write hosts files of many megabytes, so
// nothing is allocated for a line.
template <class F>
void for_each_entry(std::string_view text, std::string_view comment_marks, F take) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  std::string decoded;
  if (text.find('\r') != text.npos || text.find('\0') != text.npos) {
    // These files belong to the host, and names must still resolve by the lines of a damaged one that can be read.
    decoded = decode_user_bytes(text).value_or(text);
    text = decoded;
  }
  Fields fields;
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    line = line.substr(0, line.find_first_of(comment_marks));
    fields.clear();
    while (!(line = trim(line)).empty()) {
      fields.push_back(line.substr(0, line.find_first_of(" \t")));
      line.remove_prefix(fields.back().size());
    }
    if (fields.size() >= 2) take(fields);
  }
}

std::string_view without_root(std::string_view name) {
  return name.ends_with('.') ? name.substr(0, name.size() - 1) : name;
}

template <class T>
void append_once(std::vector<T>& list, T value) {
  if (std::ranges::find(list, value) == list.end()) list.push_back(std::move(value));
}

}  // namespace

ResolvConf ResolvConf::parse(std::string_view text) {
  ResolvConf conf;
  for_each_entry(text, "#;", [&](const Fields& fields) {
    if (fields[0] == "nameserver") {
      if (auto server = Address::parse(fields[1])) append_once(conf.servers, std::move(*server));
    } else if (fields[0] == "search" || fields[0] == "domain") {
      conf.has_search = true;
      conf.searches.clear();
      for (size_t i = 1; i < (fields[0] == "search" ? fields.size() : 2); ++i)
        if (fields[i] != ".") append_once(conf.searches, std::string(without_root(fields[i])));
    } else if (fields[0] == "options") {
      conf.options.insert(conf.options.end(), fields.begin() + 1, fields.end());
    }
  });
  return conf;
}

bool ResolvConf::has_option(std::string_view name) const { return std::ranges::find(options, name) != options.end(); }

std::optional<int> ResolvConf::number(std::string_view name) const {
  std::optional<int> last;
  for (const std::string_view option : options)
    if (option.starts_with(std::string(name) + ":"))
      if (const auto value = parse_int(option.substr(name.size() + 1)))
        last = static_cast<int>(std::clamp<int64_t>(*value, 0, 1000));
  return last;
}

std::vector<std::string> ResolvConf::candidates(std::string_view name) const {
  if (name.ends_with('.')) return {std::string(without_root(name))};
  std::vector<std::string> names;
  names.reserve(searches.size() + 1);
  for (const std::string& domain : searches) names.push_back(std::string(name) + "." + domain);
  const bool as_is_first = std::ranges::count(name, '.') >= number("ndots").value_or(1);
  names.emplace(as_is_first ? names.begin() : names.end(), name);
  return names;
}

std::vector<Address> find_in_hosts(std::string_view text, std::string_view name) {
  const auto is_name = [&](std::string_view field) {
    field = without_root(field);
    return field.size() == name.size() && ::strncasecmp(field.data(), name.data(), name.size()) == 0;
  };
  std::vector<Address> found;
  for_each_entry(text, "#", [&](const Fields& fields) {
    if (std::any_of(fields.begin() + 1, fields.end(), is_name))
      if (auto address = Address::parse(fields[0])) append_once(found, std::move(*address));
  });
  return found;
}

}  // namespace skerry::resolver
