#include "kube/api/apply/managed_fields.h"

#include <algorithm>
#include <map>
#include <span>
#include <tuple>

#include "kube/api/apply/encoded_fields.h"
#include "kube/api/apply/merge.h"
#include "lib/json/extent.h"
#include "lib/json/go_format.h"
#include "lib/json/scan.h"

namespace skerry::api {
namespace {

// More writers than that are not told apart: the oldest ones share an entry for each version.
constexpr size_t kMaxWriters = 10;
constexpr std::string_view kOldWriters = "ancient-changes";
constexpr size_t kLongestManager = 128, kLongestSubresource = 256;

std::string written_text(std::string_view written) {
  if (written.size() >= 2 && written.find('\\') == std::string_view::npos)
    return std::string(written.substr(1, written.size() - 2));
  auto value = json::parse_json(written);
  return value && value->is_string() ? value->get<std::string>() : std::string();
}

ManagedEntry read_entry(std::string_view text) {
  ManagedEntry entry;
  for (json::Members m(text); m.next();) {
    if (m.key == "fieldsV1") entry.fields = m.value;
    else if (m.key == "manager") entry.manager.name = written_text(m.value);
    else if (m.key == "apiVersion") entry.manager.api_version = written_text(m.value);
    else if (m.key == "subresource") entry.manager.subresource = written_text(m.value);
    else if (m.key == "operation") entry.manager.applies = m.value == "\"Apply\"";
    else if (m.key == "time") entry.time = written_text(m.value);
  }
  return entry;
}

void append_member(std::string_view key, const std::string& value, std::string& out) {
  if (value.empty()) return;
  out.append(",\"").append(key).append("\":");
  append_step(value, out);
}

void append_entry(const ManagedEntry& entry, std::string& out) {
  out += "{\"apiVersion\":";
  append_step(entry.manager.api_version, out);
  out.append(",\"fieldsType\":\"FieldsV1\",\"fieldsV1\":").append(entry.fields);
  append_member("manager", entry.manager.name, out);
  append_member("operation", entry.manager.applies ? "Apply" : "Update", out);
  append_member("subresource", entry.manager.subresource, out);
  append_member("time", entry.time, out);
  out += '}';
}

// All that tells one entry from another, older ones first.
auto entry_age(const ManagedEntry& e) {
  return std::tie(e.time, e.manager.name, e.manager.api_version, e.manager.subresource);
}

void cap_writers(ManagedEntries& entries) {
  const auto writes = [](const ManagedEntry& e) { return !e.manager.applies; };
  size_t writers = static_cast<size_t>(std::count_if(entries.begin(), entries.end(), writes));
  if (writers <= kMaxWriters) return;
  std::stable_sort(entries.begin(), entries.end(),
                   [](const ManagedEntry& a, const ManagedEntry& b) { return entry_age(a) < entry_age(b); });
  std::map<std::string, size_t> oldest;  // of each version: it takes in the others
  std::map<size_t, FieldSet> taken_in;
  for (size_t i = 0; i < entries.size() && writers > kMaxWriters; ++i) {
    ManagedEntry& entry = entries[i];
    if (!writes(entry)) continue;
    auto [it, first] = oldest.emplace(entry.manager.api_version, i);
    if (first) continue;
    ManagedEntry& all = entries[it->second];
    all.manager.name = kOldWriters;
    all.manager.subresource.clear();
    all.time = entry.time;
    if (auto fields = FieldSet::parse(json::parse_json(entry.fields).value_or(Json())))
      taken_in[it->second].unite(*fields);
    entry.fields.clear();
    --writers;
  }
  for (const auto& [i, fields] : taken_in) entries[i].fields = fields_with(entries[i].fields, fields);
  std::erase_if(entries, [](const ManagedEntry& e) { return e.fields.empty(); });
}

using EntryKey = std::tuple<std::string, std::string, bool, std::string>;

// Equal where FieldManager::same_entry() holds.
EntryKey entry_key(const FieldManager& m) { return {m.name, m.subresource, m.applies, m.applies ? "" : m.api_version}; }

Status check_entry(const Json& entry, size_t place) {
  const std::string operation = json::str(entry, "operation"), type = json::str(entry, "fieldsType");
  if (operation != "Apply" && operation != "Update")
    return Error(Reason::kBadRequest, "operation must be `Apply` or `Update`");
  if (json::str(entry, "apiVersion").empty()) return Error(Reason::kBadRequest, "apiVersion must not be empty");
  if (json::str(entry, "manager").size() > kLongestManager ||
      json::str(entry, "subresource").size() > kLongestSubresource)
    return Error(Reason::kBadRequest, "too long a name in managed fields entry " + std::to_string(place));
  if (type.empty())
    return Error(Reason::kBadRequest, "missing fieldsType in managed fields entry " + std::to_string(place));
  if (type != "FieldsV1")
    return Error(Reason::kBadRequest,
                 "invalid fieldsType " + json::go_quote(type) + " in managed fields entry " + std::to_string(place));
  return {};
}

}  // namespace

bool FieldManager::same_entry(const FieldManager& other) const {
  return name == other.name && applies == other.applies && subresource == other.subresource &&
         (applies || api_version == other.api_version);
}

std::string FieldManager::text() const {
  std::string out = json::go_quote(name);
  if (!subresource.empty()) out += " with subresource " + json::go_quote(subresource);
  return applies ? out : out + " using " + api_version;
}

ManagedEntries read_managed(std::string_view text) {
  ManagedEntries entries;
  for (json::Elements e(text); e.next();) entries.push_back(read_entry(e.value));
  return entries;
}

std::string encode_managed(ManagedEntries entries) {
  if (entries.empty()) return "";
  std::sort(entries.begin(), entries.end(), [](const ManagedEntry& a, const ManagedEntry& b) {
    return a.manager.applies != b.manager.applies ? a.manager.applies : entry_age(a) < entry_age(b);
  });
  std::string out = "[";
  for (const ManagedEntry& entry : entries) {
    append_entry(entry, out);
    out += ',';
  }
  out.back() = ']';
  return out;
}

Result<std::string> check_managed(const Json& list) {
  std::map<EntryKey, ManagedEntry> last;  // of two for one manager the last one counts
  size_t place = 0;
  for (const Json& given : json::array_or_empty(list)) {
    TRY(check_entry(given, place++));
    const Json& fields = json::find(given, "fieldsV1");
    const FieldSet set = fields.is_null() ? FieldSet() : TRY(FieldSet::parse(fields));
    ManagedEntry entry{{json::str(given, "manager"), json::str(given, "apiVersion"), json::str(given, "subresource"),
                        json::str(given, "operation") == "Apply"},
                       json::str(given, "time"),
                       set.encode()};
    const EntryKey key = entry_key(entry.manager);
    last[key] = std::move(entry);
  }
  ManagedEntries entries;
  for (auto& [key, entry] : last) entries.push_back(std::move(entry));
  return encode_managed(std::move(entries));
}

Json take_managed(Json& object) {
  auto metadata = object.find("metadata");
  if (metadata == object.end() || !metadata->is_object()) return {};
  auto it = metadata->find("managedFields");
  if (it == metadata->end()) return {};
  Json sent = std::move(*it);
  metadata->erase(it);
  return sent;
}

bool resets_managed(const Json& list) {
  if (!list.is_array() || list.size() > 1) return false;
  return list.empty() || (list[0].is_object() && list[0].empty());
}

bool same_managed(std::string_view a, std::string_view b) {
  if (a == b) return true;
  ManagedEntries x = read_managed(a), y = read_managed(b);
  if (x.size() != y.size()) return false;
  for (ManagedEntries* entries : {&x, &y})
    for (ManagedEntry& entry : *entries) entry.time.clear();
  return encode_managed(std::move(x)) == encode_managed(std::move(y));
}

size_t most_adapted(const Json& live) {
  constexpr size_t kRoom = 4 << 20, kValueBytes = 32;
  const json::Extent extent = json::extent_of(live);
  return 1 + kRoom / (extent.bytes + kValueBytes * extent.values);
}

ManagedEntries managed_by_schema(ManagedEntries entries, const Json& live, const Versions& versions) {
  for (ManagedEntry& entry : std::span(entries).first(std::min(entries.size(), most_adapted(live)))) {
    const auto type = versions.type(entry.manager.api_version);
    const auto fields = FieldSet::parse(json::parse_json(entry.fields).value_or(Json()));
    if (type && fields) entry.fields = adapted(*type, *fields).encode();
  }
  return entries;
}

const FieldSet& unowned_fields() {
  static const FieldSet kFields = [] {
    FieldSet set;
    for (const char* name : {"apiVersion", "kind", "metadata"}) set.below[field_step(name)].member = true;
    for (const char* name : {"name", "namespace", "creationTimestamp", "selfLink", "uid", "clusterName", "generation",
                             "managedFields", "resourceVersion"})
      set.below["f:metadata"].below[field_step(name)].member = true;
    return set;
  }();
  return kFields;
}

ManagedEntries managed_after_write(ManagedEntries entries, const FieldManager& writer, const Changes& changes,
                                   const Json& before, const Json& after, const Versions& versions,
                                   const std::string& now) {
  std::map<std::string, FieldSet> touched;  // by version
  auto touched_in = [&](const std::string& version) -> const FieldSet* {
    auto it = touched.find(version);
    if (it != touched.end()) return &it->second;
    Changes there;
    if (version == writer.api_version) {
      there = changes;
    } else {
      const auto type = versions.type(version);
      if (!type) return nullptr;
      const Json old = versions.convert(before, version), made = versions.convert(after, version);
      there = compare(*type, &old, &made);
    }
    there.set.unite(there.removed);
    return &touched.emplace(version, std::move(there.set)).first->second;
  };

  FieldSet own = changes.set;
  own.subtract(unowned_fields());
  bool known = false;
  for (ManagedEntry& entry : entries) {
    const FieldSet* gone = touched_in(entry.manager.api_version);
    if (gone == nullptr) {
      entry.fields.clear();
      continue;
    }
    const bool is_own = !own.empty() && entry.manager.same_entry(writer);
    // Most often a writer writes what he owns already.
    if (is_own && !changes.removed.empty()) entry.fields = fields_without(entry.fields, changes.removed);
    if (is_own) {
      entry.fields = fields_with(entry.fields, own);
      entry.time = now;
      known = true;
    } else {
      entry.fields = fields_without(entry.fields, *gone);
    }
  }
  std::erase_if(entries, [](const ManagedEntry& e) { return e.fields.empty(); });
  if (!own.empty() && !known) entries.push_back({writer, now, own.encode()});
  cap_writers(entries);
  return entries;
}

}  // namespace skerry::api
