#include "ops/history/recorded_change.h"

#include <optional>
#include <utility>

#include "lib/json/scan.h"

namespace skerry::history {
namespace {

// The object's text without managedFields, if that is all that recorded_form() does to it.
std::optional<std::string> unaltered_text(const api::Object& object) {
  if (object.size() > kLargestObjectBytes) return std::nullopt;
  std::string text;
  text.reserve(object.size());
  object.append_bytes_to(text);
  if (text.starts_with(R"({"apiVersion":"apiextensions.k8s.io/)")) return std::nullopt;
  for (json::Members member(text, json::find_value(text, "metadata")); member.next();) {
    if (member.key == "annotations") {
      const auto has = [&](std::string_view name) { return member.value.find(name) != text.npos; };
      if (member.value == "{}" || has(kLastAppliedAnnotation) || has(kReportLogsAnnotation)) return std::nullopt;
    } else if (member.key == "managedFields") {
      text.erase(member.begin, member.end + 1 - member.begin);  // with its comma: the name always follows
      break;
    }
  }
  return text;
}

using MemberTexts = std::vector<std::pair<std::string_view, std::string_view>>;

MemberTexts member_texts(std::string_view object) {
  MemberTexts members;
  members.reserve(8);
  for (json::Members member(object); member.next();) members.emplace_back(member.key, member.value);
  return members;
}

void add_member_text(std::string_view key, std::string_view value, std::string& object) {
  object.append(object.back() == '{' ? "\"" : ",\"").append(key).append("\":").append(value);
}

bool is_always_needed(std::string_view parent, std::string_view key) {
  if (parent == "metadata") return key == "annotations" || key == "deletionTimestamp";
  return parent == "spec" ? key == "restartPolicy" : parent.empty() && (key == "apiVersion" || key == "kind");
}

// Appends both objects without the members in which they agree, on this level and, from the top, on the next one.
void append_differences(std::string_view parent, bool is_top, std::string_view before, std::string_view after,
                        std::string& short_before, std::string& short_after) {
  const MemberTexts old_members = member_texts(before), new_members = member_texts(after);
  short_before += '{';
  short_after += '{';
  auto old = old_members.begin();
  for (const auto& [key, value] : new_members) {
    for (; old != old_members.end() && old->first < key; ++old) add_member_text(old->first, old->second, short_before);
    if (old == old_members.end() || old->first != key) {
      add_member_text(key, value, short_after);
      continue;
    }
    const std::string_view old_value = (old++)->second;
    if (is_top && value.starts_with('{') && old_value.starts_with('{')) {
      add_member_text(key, "", short_before);
      add_member_text(key, "", short_after);
      append_differences(key, false, old_value, value, short_before, short_after);
    } else if (value == old_value ? is_always_needed(parent, key) : parent != "metadata" || key != "resourceVersion") {
      add_member_text(key, old_value, short_before);
      add_member_text(key, value, short_after);
    }
  }
  for (; old != old_members.end(); ++old) add_member_text(old->first, old->second, short_before);
  short_before += '}';
  short_after += '}';
}

// What is needed of an object that was created or deleted.
Json outline_of(std::string_view text) {
  std::string outline = "{";
  for (json::Members member(text); member.next();) {
    if (is_always_needed("", member.key)) add_member_text(member.key, member.value, outline);
    if (member.key != "metadata") continue;
    add_member_text(member.key, "{", outline);
    for (json::Members inner(member.value); inner.next();)
      if (is_always_needed(member.key, inner.key)) add_member_text(inner.key, inner.value, outline);
    outline += '}';
    break;
  }
  return json::parse_json(outline + '}').value_or(Json::object());
}

}  // namespace

RecordedChange recorded_change(const api::Object* before, const api::Object* after, const Redactor& redactor) {
  std::optional<std::string> old_text, new_text;
  if ((after != nullptr && !((new_text = unaltered_text(*after)) && redactor.keeps_unchanged(*new_text))) ||
      (before != nullptr && !(old_text = unaltered_text(*before))))
    return recorded_change_of_values(before, after, redactor);
  RecordedChange change;
  if (old_text && new_text) {
    std::string short_before, short_after;
    append_differences("", true, *old_text, *new_text, short_before, short_after);
    // What it has in common with the new text has been checked.
    if (!redactor.keeps_unchanged(short_before)) return recorded_change_of_values(before, after, redactor);
    change.before = json::parse_json(short_before).value_or(Json::object());
    change.after = json::parse_json(short_after).value_or(Json::object());
    change.redacted_changes = change.changes = changed_fields(change.before, change.after);
  } else if (old_text) {
    if (!redactor.keeps_unchanged(*old_text)) return recorded_change_of_values(before, after, redactor);
    change.before = outline_of(*old_text);
  } else if (new_text) {
    change.after = outline_of(*new_text);
  }
  if (!new_text) return change;
  if (json::str(change.after, "kind") == "Event") change.after = json::parse_json(*new_text).value_or(Json::object());
  change.version = std::move(*new_text);
  return change;
}

RecordedChange recorded_change_of_values(const api::Object* before, const api::Object* after,
                                         const Redactor& redactor) {
  RecordedChange change;
  if (before != nullptr) change.before = recorded_form(*before);
  if (after != nullptr) change.after = recorded_form(*after);
  const bool is_update = before != nullptr && after != nullptr;
  if (is_update) change.changes = changed_fields(change.before, change.after);
  redactor.redact(change.before);
  redactor.redact(change.after);
  if (is_update) change.redacted_changes = changed_fields(change.before, change.after);
  if (after != nullptr) change.version = version_text(change.after, after->meta().revision);
  return change;
}

std::string version_text(Json redacted, int64_t revision) {
  redacted["metadata"]["resourceVersion"] = std::to_string(revision);
  return json::dump(redacted);
}

}  // namespace skerry::history
