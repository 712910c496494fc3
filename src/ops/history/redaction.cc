#include "ops/history/redaction.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/scan.h"

namespace skerry::history {
namespace {

constexpr size_t kLongestLearnedBytes = 64 << 10;

bool is_identifier_field(std::string_view field) {
  constexpr std::string_view kFields[] = {"apiVersion",
                                          "containerID",
                                          "finalizers",
                                          "generateName",
                                          "image",
                                          "imageID",
                                          "kind",
                                          "name",
                                          "namespace",
                                          "nodeName",
                                          "phase",
                                          "reason",
                                          "status",
                                          "type",
                                          "topologyKey",
                                          "uid",
                                          "claimName",
                                          "secretName",
                                          "serviceAccountName"};
  return std::ranges::count(kFields, field) > 0;
}

bool is_label_map(std::string_view field) {
  return field == "labels" || field == "matchLabels" || field == "selector" || field == "nodeSelector";
}

void overwrite_values(Json& parent, const char* field, const char* replacement) {
  if (!json::find(parent, field).is_object()) return;
  for (Json& value : parent[field]) value = replacement;
}

void empty_secret(Json& secret) {
  overwrite_values(secret, "data", "");
  overwrite_values(secret, "stringData", "");
  // Deployment tools keep copies of the whole object in annotations.
  if (json::find(secret, "metadata").is_object()) overwrite_values(secret["metadata"], "annotations", support::kHidden);
}

bool has_hidden_value(const Json& value) {
  if (value.is_string()) return value.get_ref<const std::string&>().contains(support::kHidden);
  return value.is_structured() && std::any_of(value.begin(), value.end(), has_hidden_value);
}

// The parts of `text` that stand where `recorded` has kHidden, as far as the rest of both is the same.
std::vector<std::string_view> hidden_parts(std::string_view recorded, std::string_view text) {
  constexpr std::string_view kMark = support::kHidden;
  std::vector<std::string_view> parts;
  for (size_t at = recorded.find(kMark); at != recorded.npos && text.starts_with(recorded.substr(0, at));) {
    text.remove_prefix(at);
    recorded.remove_prefix(at + kMark.size());
    at = recorded.find(kMark);
    const size_t end = at == recorded.npos ? text.rfind(recorded) : text.find(recorded.substr(0, at), 1);
    if (end == text.npos) break;
    parts.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
  return parts;
}

}  // namespace

void Redactor::learn(const Json& secret) {
  // A Helm release is a large archive, whose parts occur nowhere else in that form.
  if (json::str(secret, "type").starts_with("helm.sh/")) return;
  for (const auto& [key, encoded] : json::object_or_empty(json::find(secret, "data")).items()) {
    if (!encoded.is_string() || key == "namespace") continue;
    learn_value(base64_decode(encoded.get_ref<const std::string&>()).value_or(""));
  }
}

void Redactor::learn_value(std::string_view value) {
  scrubber_.learn(value.substr(0, kLongestLearnedBytes));
  learned_bytes_ += std::min(value.size(), kLongestLearnedBytes);
}

void Redactor::recall(const Json& recorded, const api::Object& object) {
  if (json::str(recorded, "kind") == "Secret" || !has_hidden_value(recorded)) return;
  Json redacted = object.json();
  redact(redacted);
  learn_differences(recorded, redacted);
}

void Redactor::learn_differences(const Json& recorded, const Json& redacted) {
  if (recorded.is_object()) {
    for (const auto& [key, value] : recorded.items()) learn_differences(value, json::find(redacted, key));
  } else if (recorded.is_array() && redacted.is_array()) {
    for (size_t i = 0; i < std::min(recorded.size(), redacted.size()); ++i) learn_differences(recorded[i], redacted[i]);
  } else if (recorded.is_string() && recorded != redacted && (redacted.is_string() || redacted.is_number())) {
    const std::string text = redacted.is_string() ? redacted.get<std::string>() : redacted.dump();
    for (const std::string_view part : hidden_parts(recorded.get_ref<const std::string&>(), text))
      if (!part.contains(support::kHidden)) learn_value(part);
  }
}

void Redactor::redact(Json& object) const { redact_field("", object); }

// Applies each rule of redact_field() to every value, without the exceptions that depend on where the value stands.
bool Redactor::keeps_unchanged(std::string_view text) const {
  std::string_view key;
  for (size_t at = 0; at < text.size();) {
    const bool is_string = text[at] == '"';
    if (!is_string && text[at] != '-' && (text[at] < '0' || text[at] > '9')) {
      ++at;
      continue;
    }
    const size_t end = json::skip_value(text, at);
    if (at == 0 || end >= text.size()) return false;
    const std::string_view field = text[at - 1] == ':' ? key : "", token = text.substr(at, end - at);
    std::string_view value = is_string ? token.substr(1, token.size() - 2) : token;
    at = end;
    if (text[end] == ':') {
      key = value;
      continue;
    }
    if (value.empty()) continue;
    std::string unescaped;
    if (value.find('\\') != value.npos) {
      const auto parsed = json::parse_json(token);
      if (!parsed) return false;
      value = unescaped = parsed->get<std::string>();
    }
    const bool names_next = field == "name" || value.starts_with('-');
    if (support::names_a_secret(field) || (names_next && support::names_a_secret(value)) ||
        (field == "kind" && value == "Secret") || scrubber_.finds_any(value))
      return false;
  }
  return true;
}

void Redactor::redact_field(std::string_view field, Json& value) const {
  if (value.is_string()) {
    std::string& text = value.get_ref<std::string&>();
    if (text.empty()) return;
    text = support::names_a_secret(field) ? support::kHidden : scrubber_.scrub(text);
  } else if (value.is_number_integer()) {
    // YAML makes a number of a password that has only digits.
    if (support::names_a_secret(field) || scrubber_.scrub(value.dump()) == support::kHidden) value = support::kHidden;
  } else if (value.is_array()) {
    std::string flag;  // as in ["--password", "VALUE"]
    for (Json& item : value) {
      redact_field(flag, item);
      flag = item.is_string() && item.get_ref<const std::string&>().starts_with('-') ? item.get<std::string>() : "";
    }
  } else if (value.is_object() && !is_label_map(field)) {
    if (json::str(value, "kind") == "Secret") empty_secret(value);
    // The keys of these maps are the user's, and say nothing about their values.
    const bool is_free_form = field == "data" || field == "binaryData" || field == "annotations";
    const std::string variable = json::str(value, "name");
    for (auto member = value.begin(); member != value.end(); ++member) {
      if (!is_free_form && !member->is_object() && is_identifier_field(member.key())) continue;
      const bool is_variable = member.key() == "value" && member->is_string();
      redact_field(is_variable ? variable : member.key(), *member);
    }
  }
}

}  // namespace skerry::history
