#include "lib/base/names.h"

#include <algorithm>

namespace skerry {
namespace {

bool lower_alnum(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }
bool any_alnum(char c) { return lower_alnum(c) || (c >= 'A' && c <= 'Z'); }

// The forms of names, whatever their length: that is a fault of its own.
bool has_form(std::string_view name, bool (*anywhere)(char), std::string_view inside) {
  return !name.empty() && anywhere(name.front()) && anywhere(name.back()) &&
         std::all_of(name.begin(), name.end(), [&](char c) { return anywhere(c) || inside.find(c) != inside.npos; });
}
bool has_label_form(std::string_view name) { return has_form(name, lower_alnum, "-"); }
bool has_value_form(std::string_view name) { return has_form(name, any_alnum, "-_."); }
bool has_subdomain_form(std::string_view name) {
  for (size_t dot; (dot = name.find('.')) != name.npos; name.remove_prefix(dot + 1))
    if (!has_label_form(name.substr(0, dot))) return false;
  return has_label_form(name);
}

constexpr char kSubdomainForm[] =
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start "
    "and end with an alphanumeric character (e.g. 'example.com', regex used for validation is "
    "'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')";
constexpr char kKeyForm[] =
    "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character "
    "(e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is "
    "'([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')";

}  // namespace

void add_problem(std::string& problems, std::string_view problem) {
  if (!problems.empty()) problems += '\n';
  problems += problem;
}

std::string in_one_line(std::string_view problems, std::string_view separator) {
  std::string line;
  for (char c : problems)
    if (c == '\n') line += separator;
    else line += c;
  return line;
}

std::string dns_label_problem(std::string_view name) {
  std::string out = name.size() > 63 ? "must be no more than 63 characters" : "";
  if (!has_label_form(name))
    add_problem(out, has_subdomain_form(name)
                         ? "must not contain dots"
                         : "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and "
                           "must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex "
                           "used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')");
  return out;
}

std::string dns_subdomain_problem(std::string_view name) {
  std::string out = name.size() > 253 ? "must be no more than 253 characters" : "";
  if (!has_subdomain_form(name)) add_problem(out, kSubdomainForm);
  return out;
}

std::string dns1035_problem(std::string_view name) {
  std::string out = name.size() > 63 ? "must be no more than 63 characters" : "";
  if (!has_label_form(name) || name[0] < 'a')
    add_problem(out,
                "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic "
                "character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for "
                "validation is '[a-z]([-a-z0-9]*[a-z0-9])?')");
  return out;
}

std::string qualified_name_problem(std::string_view name) {
  std::string out;
  if (const size_t slash = name.find('/'); slash != name.npos) {
    const std::string_view prefix = name.substr(0, slash);
    name.remove_prefix(slash + 1);
    if (name.find('/') != name.npos)
      return std::string("a valid label key ") + kKeyForm +
             " with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')";
    if (prefix.size() > 253) add_problem(out, "prefix part must be no more than 253 bytes");
    if (prefix.empty()) add_problem(out, "prefix part must be non-empty");
    else if (!has_subdomain_form(prefix)) add_problem(out, std::string("prefix part ") + kSubdomainForm);
  }
  if (name.empty()) add_problem(out, "name part must be non-empty");
  if (name.size() > 63) add_problem(out, "name part must be no more than 63 bytes");
  if (!has_value_form(name)) add_problem(out, std::string("name part ") + kKeyForm);
  return out;
}

std::string label_value_problem(std::string_view value) {
  std::string out = value.size() > 63 ? "must be no more than 63 bytes" : "";
  if (!value.empty() && !has_value_form(value))
    add_problem(out,
                "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and "
                "must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex "
                "used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')");
  return out;
}

}  // namespace skerry
