#include "kube/api/field_errors.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxFaults = 1000, kMaxBytes = 64 * 1024;  // of all; the last one may go beyond
constexpr size_t kMaxField = 1024, kMaxValue = 8 * 1024, kMaxMessage = 16 * 1024;
constexpr size_t kMaxWarnings = 32, kMaxWarning = 512;

// No more than `most` bytes, and no parts of letters.
std::string cut(std::string text, size_t most) {
  if (text.size() <= most) return text;
  while (most > 0 && (text[most] & 0xc0) == 0x80) --most;
  text.resize(most);
  return text.append("...");
}

// A value as Go prints it in these messages: strings quoted, the rest as JSON.
std::string shown(const Json& value) { return cut(json::dump(value), kMaxValue); }

std::string with_detail(std::string text, std::string_view detail) {
  if (!detail.empty()) text.append(": ").append(detail);
  return text;
}

}  // namespace

void FieldErrors::add(std::string_view reason, std::string_view field, std::string message) {
  if (full()) return;
  causes_.push_back({std::string(reason), cut(std::move(message), kMaxMessage), cut(std::string(field), kMaxField)});
  bytes_ += causes_.back().message.size() + causes_.back().field.size();
}

bool FieldErrors::full() const { return causes_.size() >= kMaxFaults || bytes_ >= kMaxBytes; }

void FieldErrors::add_all(const FieldErrors& others) {
  for (const auto& cause : others.causes_) add(cause.reason, cause.field, cause.message);
  for (const auto& text : others.warnings_) warn(text);
}

void FieldErrors::warn(std::string text) {
  if (warnings_.size() < kMaxWarnings) warnings_.push_back(cut(std::move(text), kMaxWarning));
}

void FieldErrors::required(std::string_view field, std::string_view detail) {
  add("FieldValueRequired", field, with_detail("Required value", detail));
}

void FieldErrors::invalid(std::string_view field, const Json& value, std::string_view detail) {
  if (full()) return;
  add("FieldValueInvalid", field, with_detail("Invalid value: " + shown(value), detail));
}

void FieldErrors::not_supported(std::string_view field, const Json& value,
                                const std::vector<std::string_view>& supported) {
  if (full()) return;
  std::vector<std::string> names;
  for (auto s : supported) names.push_back("\"" + std::string(s) + "\"");
  add("FieldValueNotSupported", field,
      with_detail("Unsupported value: " + shown(value), names.empty() ? "" : "supported values: " + join(names, ", ")));
}

void FieldErrors::duplicate(std::string_view field, const Json& value) {
  if (!full()) add("FieldValueDuplicate", field, "Duplicate value: " + shown(value));
}

void FieldErrors::forbidden(std::string_view field, std::string_view detail) {
  add("FieldValueForbidden", field, with_detail("Forbidden", detail));
}

void FieldErrors::too_long(std::string_view field, size_t max) {
  add("FieldValueTooLong", field,
      "Too long: may not be more than " + std::to_string(max) + (max == 1 ? " byte" : " bytes"));
}

void FieldErrors::too_many(std::string_view field, size_t actual, size_t max) {
  add("FieldValueTooMany", field,
      "Too many: " + std::to_string(actual) + ": must have at most " + std::to_string(max) +
          (max == 1 ? " item" : " items"));
}

void FieldErrors::not_found(std::string_view field, const Json& value) {
  if (!full()) add("FieldValueNotFound", field, "Not found: " + shown(value));
}

Status FieldErrors::to_status(std::string_view group, std::string_view kind, std::string_view name) const {
  if (causes_.empty()) return {};
  std::vector<std::string> texts;
  for (const auto& cause : causes_) {
    std::string text = cause.field + ": " + cause.message;
    if (std::find(texts.begin(), texts.end(), text) == texts.end()) texts.push_back(std::move(text));
  }
  std::string what = texts.size() == 1 ? texts[0] : "[" + join(texts, ", ") + "]";
  std::string group_kind(kind);
  if (!group.empty()) group_kind.append(".").append(group);
  Error error(Reason::kInvalid, group_kind + " \"" + std::string(name) + "\" is invalid: " + what);
  auto details = std::make_shared<ErrorDetails>();
  details->name = name;
  details->group = group;
  details->kind = kind;
  details->causes = causes_;
  error.details = std::move(details);
  return error;
}

std::string child(std::string_view path, std::string_view name) {
  std::string text(path);
  if (!text.empty()) text += ".";
  return text.append(name);
}

std::string index(std::string_view path, size_t i) { return std::string(path) + "[" + std::to_string(i) + "]"; }

std::string keyed(std::string_view path, std::string_view key) {
  return std::string(path) + "[" + std::string(key) + "]";
}

}  // namespace skerry::api
