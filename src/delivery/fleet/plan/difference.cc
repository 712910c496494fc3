#include "delivery/fleet/plan/difference.h"

#include <algorithm>
#include <map>

#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMostFieldChanges = 20, kLongestShownValue = 160;
constexpr char kHiddenValue[] = "(hidden)";

bool looks_secret(std::string_view text) {
  const std::string lower = to_lower(text);
  for (const char* word : {"pass", "pwd", "secret", "token", "key", "credential", "auth", "private", "bearer", "enc["})
    if (lower.find(word) != lower.npos) return true;
  return lower.find('@', lower.find(':')) != lower.npos && lower.find("@sha256:") == lower.npos;  // user:word@host
}

std::string shown_value(const Json& value, bool hidden) {
  if (value.is_null()) return "";
  if (hidden) return kHiddenValue;
  const std::string text = json::dump(value);
  if (text.size() > kLongestShownValue || text.find("\\n") != text.npos)
    return "(" + std::to_string(text.size()) + " bytes)";
  return text;
}

// Members by key, and the objects of a list by name or else by place; of both sides.
using Siblings = std::map<std::string, std::array<const Json*, 2>>;

bool has_parts(const Json& value) {
  return !value.empty() && (value.is_object() || (value.is_array() && value[0].is_object()));
}

void add_siblings(const Json& value, size_t side, Siblings& out) {
  if (!has_parts(value)) return;
  for (const auto& item : value.items()) {
    const Json** place =
        &out[value.is_object() ? "." + item.key() : "[" + json::str(item.value(), "name", item.key()) + "]"][side];
    if (*place) place = &out["[" + item.key() + "]"][side];
    *place = &item.value();
  }
}

void compare_fields(const Json& before, const Json& after, const std::string& path, bool secret,
                    std::vector<FieldChange>& out) {
  static const Json none;
  if (out.size() >= kMostFieldChanges || before == after) return;
  if ((has_parts(before) && (has_parts(after) || after.empty())) || (has_parts(after) && before.empty())) {
    Siblings siblings;
    add_siblings(before, 0, siblings);
    add_siblings(after, 1, siblings);
    for (const auto& [step, sides] : siblings)
      compare_fields(sides[0] ? *sides[0] : none, sides[1] ? *sides[1] : none, path + step, secret, out);
    return;
  }
  const bool hidden =
      secret || (!path.ends_with("].image") &&
                 (looks_secret(path) || looks_secret(json::dump(before)) || looks_secret(json::dump(after))));
  out.push_back({path.substr(path.starts_with('.')), shown_value(before, hidden), shown_value(after, hidden)});
}

void hide_values(const Json& value, bool secret, std::string& message) {
  if (value.is_object()) {
    for (auto it = value.begin(); it != value.end(); ++it)
      if (it.key() != "name" && it.key() != "kind" && it.key() != "image")
        hide_values(*it, secret || looks_secret(it.key() == "value" ? json::str(value, "name") : it.key()), message);
  } else if (value.is_array()) {
    for (const Json& item : value) hide_values(item, secret, message);
  } else if (const std::string text = value.is_string() ? value.get<std::string>() : json::dump(value);
             text.size() >= 4 && !value.is_boolean() && (secret || looks_secret(text))) {
    for (size_t at = 0; (at = message.find(text, at)) != message.npos; at += sizeof kHiddenValue - 1)
      message.replace(at, text.size(), kHiddenValue);
  }
}

}  // namespace

std::vector<FieldChange> changed_fields(const Json& before, const Json& after) {
  std::vector<FieldChange> out;
  compare_fields(before, after, "", json::str(after, "kind") == "Secret", out);
  return out;
}

std::string discreet_message(const Error& error, const Json& object) {
  std::vector<std::string> parts;
  for (const ErrorCause& cause : error.details ? error.details->causes : std::vector<ErrorCause>()) {
    std::string text = cause.message;
    // Whole pod templates are quoted so.
    if (const size_t open = text.find('{'), close = text.rfind("}: ");
        text.starts_with("Invalid value") && open < close && close != text.npos)
      text.erase(0, close + 3);
    if (parts.size() < 5) parts.push_back(cause.field.empty() ? text : cause.field + ": " + text);
  }
  std::string message = parts.empty() ? error.message : join(parts, "; ");
  // A policy may quote a Secret in any form.
  if (const size_t at = message.find("denied request"); at != message.npos && json::str(object, "kind") == "Secret")
    message.resize(at + 14);
  for (auto it = object.begin(); it != object.end(); ++it)
    if (it->is_structured()) hide_values(*it, json::str(object, "kind") == "Secret" && it.key() != "metadata", message);
  return message.substr(0, 1000);
}

}  // namespace skerry::fleet
