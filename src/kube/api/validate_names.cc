#include "kube/api/validate_names.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

bool lower_alnum(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

constexpr size_t kMaxAnnotations = 256 * 1024;

std::string condition_reason_problem(std::string_view reason) {
  auto allowed = [](unsigned char c) { return std::isalnum(c) || c == '_' || c == ',' || c == ':'; };
  if (std::isalpha(static_cast<unsigned char>(reason.front())) && std::all_of(reason.begin(), reason.end(), allowed) &&
      reason.back() != ',' && reason.back() != ':')
    return "";
  return "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric "
         "characters or '_,:', and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or "
         "'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is "
         "'[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?')";
}

}  // namespace

std::string path_segment_problem(std::string_view name) {
  if (name == "." || name == "..") return "may not be '" + std::string(name) + "'";
  std::string out;
  if (name.find('/') != std::string_view::npos) add_problem(out, "may not contain '/'");
  if (name.find('%') != std::string_view::npos) add_problem(out, "may not contain '%'");
  return out;
}

std::string port_name_problem(std::string_view name) {
  std::string out = name.size() > 15 ? "must be no more than 15 characters" : "";
  if (name.empty() || !std::all_of(name.begin(), name.end(), [](char c) { return lower_alnum(c) || c == '-'; }))
    add_problem(out, "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)");
  if (std::none_of(name.begin(), name.end(), [](char c) { return c >= 'a' && c <= 'z'; }))
    add_problem(out, "must contain at least one letter (a-z)");
  if (name.find("--") != std::string_view::npos) add_problem(out, "must not contain consecutive hyphens");
  if (name.starts_with('-') || name.ends_with('-')) add_problem(out, "must not begin or end with a hyphen");
  return out;
}

std::string port_number_problem(int64_t port) {
  return port >= 1 && port <= 65535 ? "" : "must be between 1 and 65535, inclusive";
}

std::string env_name_problem(std::string_view name) {
  bool ok = !name.empty() &&
            std::all_of(name.begin(), name.end(), [](unsigned char c) { return c >= 0x20 && c < 0x7f && c != '='; });
  return ok ? "" : "a valid environment variable name must consist only of printable ASCII characters other than '='";
}

std::string config_key_problem(std::string_view key) {
  std::string out = key.size() > 253 ? "must be no more than 253 characters" : "";
  bool ok = !key.empty() && std::all_of(key.begin(), key.end(), [](unsigned char c) {
    return std::isalnum(c) || c == '-' || c == '_' || c == '.';
  });
  if (!ok)
    add_problem(out,
                "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or "
                "'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')");
  if (key == "." || key == "..") add_problem(out, "must not be '" + std::string(key) + "'");
  else if (key.starts_with("..")) add_problem(out, "must not start with '..'");
  return out;
}

bool is_ipv4(std::string_view text) { return IpAddress::parse_v4(text).has_value(); }

bool is_ip(std::string_view text) { return IpAddress::parse(text).has_value(); }

void check(FieldErrors& errors, std::string_view field, const Json& value, const std::string& problem) {
  if (problem.empty()) return;
  for (std::string_view line : split(problem, '\n')) errors.invalid(field, value, line);
}

void validate_labels(FieldErrors& errors, std::string_view field, const Json& labels) {
  for (const auto& [key, value] : json::object_or_empty(labels).items()) {
    check(errors, field, key, qualified_name_problem(key));
    if (value.is_string()) check(errors, field, value, label_value_problem(value.get_ref<const std::string&>()));
  }
}

void validate_annotations(FieldErrors& errors, std::string_view field, const Json& annotations) {
  size_t size = 0;
  for (const auto& [key, value] : json::object_or_empty(annotations).items()) {
    check(errors, field, key, qualified_name_problem(to_lower(key)));
    size += key.size() + (value.is_string() ? value.get_ref<const std::string&>().size() : 0);
  }
  if (size > kMaxAnnotations) errors.too_long(field, kMaxAnnotations);
}

void validate_label_selector(FieldErrors& errors, std::string_view field, const Json& selector) {
  validate_labels(errors, child(field, "matchLabels"), json::find(selector, "matchLabels"));
  const Json& expressions = json::array_or_empty(json::find(selector, "matchExpressions"));
  for (size_t i = 0; i < expressions.size(); ++i) {
    std::string path = index(child(field, "matchExpressions"), i);
    std::string op = json::str(expressions[i], "operator"), key = json::str(expressions[i], "key");
    const Json& values = json::array_or_empty(json::find(expressions[i], "values"));
    if (op == "In" || op == "NotIn") {
      if (values.empty())
        errors.required(child(path, "values"), "must be specified when `operator` is 'In' or 'NotIn'");
    } else if (op == "Exists" || op == "DoesNotExist") {
      if (!values.empty())
        errors.forbidden(child(path, "values"), "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
    } else {
      errors.invalid(child(path, "operator"), op, "not a valid selector operator");
    }
    check(errors, child(path, "key"), key, qualified_name_problem(key));
    for (size_t v = 0; v < values.size(); ++v)
      if (values[v].is_string())
        check(errors, index(child(path, "values"), v), values[v],
              label_value_problem(values[v].get_ref<const std::string&>()));
  }
}

void validate_conditions(FieldErrors& errors, std::string_view field, const Json& list) {
  const Json& conditions = json::array_or_empty(list);
  std::set<std::string> types;
  for (size_t i = 0; i < conditions.size() && !errors.full(); ++i) {
    const Json& condition = conditions[i];
    const std::string path = index(field, i), type = json::str(condition, "type");
    if (!types.insert(type).second) errors.duplicate(child(path, "type"), type);
    check(errors, child(path, "type"), type, qualified_name_problem(type));
    if (const std::string status = json::str(condition, "status");
        status != "True" && status != "False" && status != "Unknown")
      errors.not_supported(child(path, "status"), status, {"False", "True", "Unknown"});
    if (const int64_t generation = json::integer(condition, "observedGeneration"); generation < 0)
      errors.invalid(child(path, "observedGeneration"), generation, "must be greater than or equal to zero");
    if (json::str(condition, "lastTransitionTime").empty()) errors.required(child(path, "lastTransitionTime"));
    const std::string reason = json::str(condition, "reason");
    if (reason.empty()) errors.required(child(path, "reason"));
    else check(errors, child(path, "reason"), reason, condition_reason_problem(reason));
    if (reason.size() > 1024) errors.too_long(child(path, "reason"), 1024);
    if (json::str(condition, "message").size() > 32768) errors.too_long(child(path, "message"), 32768);
  }
}

void validate_non_negative(FieldErrors& errors, std::string_view field, const Json& value) {
  if (value.is_number() && value < 0) errors.invalid(field, value, "must be greater than or equal to 0");
}

void validate_choice(FieldErrors& errors, std::string_view field, const Json& value,
                     const std::vector<std::string_view>& allowed, bool required) {
  std::string text = value.is_string() ? value.get<std::string>() : "";
  if (text.empty()) {
    if (required) errors.required(field);
    return;
  }
  if (std::find(allowed.begin(), allowed.end(), text) == allowed.end()) errors.not_supported(field, value, allowed);
}

void validate_immutable(FieldErrors& errors, std::string_view field, const Json& value, const Json& old) {
  if (value != old) errors.invalid(field, value, "field is immutable");
}

void validate_count_or_percent(FieldErrors& errors, std::string_view field, const Json& value) {
  if (value.is_number()) return validate_non_negative(errors, field, value);
  if (!value.is_string()) return;
  std::string_view text = value.get_ref<const std::string&>();
  bool ok = text.size() > 1 && text.back() == '%' &&
            std::all_of(text.begin(), text.end() - 1, [](char c) { return c >= '0' && c <= '9'; });
  if (!ok)
    errors.invalid(field, value,
                   "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', "
                   "regex used for validation is '[0-9]+%')");
}

}  // namespace skerry::api
