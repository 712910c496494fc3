// Domain names, and the regular expressions for them that names and wildcards can express.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::corefile {

// In lower case and without a trailing dot. The root is "".
std::string plain_name(std::string_view name);
// Whether `name`, which may start with "*.", is `zone` or below it.
bool is_in_zone(std::string_view name, std::string_view zone);

struct NamePattern {
  std::string name;        // "a.example.org" or "*.example.org"; "*" is every name
  std::string group{};     // what the first group captures: "*" is the wildcard's part, and "*." includes its dot
  bool one_label = false;  // the wildcard does not match deeper names
  bool operator==(const NamePattern&) const = default;
};

// `(.*)\.example\.org` is *.example.org, and `^(a|b)\.example\.org\.$` is two names. `^[^.]+\.example\.org` is a
// wildcard for one label. Empty if the expression has another form.
std::vector<NamePattern> patterns_of_regex(std::string_view regex);

}  // namespace skerry::corefile
