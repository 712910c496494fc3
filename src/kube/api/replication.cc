#include "kube/api/replication.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kube/api/replication_reports.h"

namespace skerry::api::replication {
namespace {

// An era of the replication protocol holds the term in its upper 31 bits.
constexpr int64_t kLargestTerm = (int64_t{1} << 31) - 2, kLargestVersion = int64_t{1} << 53;

// The name of `lineage` in a record that has kRestored. Versions that ignore kRestored cannot read such a record, so
// they neither promote nor overwrite a copy after a rollback.
constexpr char kRestoredLineage[] = "restoredLineage";

Error invalid_record(const std::string& why) { return {Reason::kInvalid, "the replication record is invalid: " + why}; }

Status read_record_field(const Json& object, const char* key, int64_t& out, int64_t most) {
  const Json& value = json::find(object, key);
  if (!value.is_number_integer() || value < 0 || value > most)
    return invalid_record(std::string(key) + " must be an integer from 0 to " + std::to_string(most));
  out = value.get<int64_t>();
  return {};
}

Status read_record_field(const Json& object, const char* key, bool& out) {
  const Json& value = json::find(object, key);
  if (!value.is_null() && !value.is_boolean()) return invalid_record(std::string(key) + " must be true or false");
  out = value == true;
  return {};
}

Status read_record_field(const Json& object, const char* key, std::string& out) {
  const Json& value = json::find(object, key);
  if (!value.is_null() && !value.is_string()) return invalid_record(std::string(key) + " must be a string");
  out = json::str(object, key);
  return {};
}

Result<Copy> copy_from_json(const Json& value) {
  Copy copy;
  TRY(read_record_field(value, "node", copy.node));
  TRY(read_record_field(value, "id", copy.id));
  TRY(read_record_field(value, "address", copy.address));
  TRY(read_record_field(value, "inSync", copy.in_sync));
  TRY(read_record_field(value, "syncing", copy.syncing));
  TRY(read_record_field(value, "removing", copy.removing));
  TRY(read_record_field(value, "problem", copy.problem));
  if (copy.node.empty()) return invalid_record("a copy names no node");
  if (copy.in_sync && (copy.id.empty() || copy.removing))
    return invalid_record("a copy that is in sync needs an ID and cannot be removed");
  return copy;
}

}  // namespace

const Copy* Record::find(std::string_view node) const {
  const auto it = std::ranges::find(copies, node, &Copy::node);
  return it == copies.end() ? nullptr : &*it;
}

Copy* Record::find(std::string_view node) { return const_cast<Copy*>(std::as_const(*this).find(node)); }

bool Record::is_in_sync(std::string_view node) const {
  const Copy* copy = find(node);
  return copy != nullptr && copy->in_sync;
}

size_t Record::count_in_sync() const { return static_cast<size_t>(std::ranges::count(copies, true, &Copy::in_sync)); }

void Record::revoke_primary() {
  ++term;
  primary.clear();
  attached = false;
  for (Copy& copy : copies) copy.syncing = false;
}

Json to_json(const Record& record) {
  Json copies = Json::array();
  for (const Copy& copy : record.copies) {
    Json entry = {{"node", copy.node}, {"inSync", copy.in_sync}};
    if (!copy.id.empty()) entry["id"] = copy.id;
    if (!copy.address.empty()) entry["address"] = copy.address;
    if (copy.syncing) entry["syncing"] = true;
    if (copy.removing) entry["removing"] = true;
    if (!copy.problem.empty()) entry["problem"] = copy.problem;
    copies.push_back(std::move(entry));
  }
  return {{"version", record.version},  {"term", record.term},         {"lineage", record.lineage},
          {"primary", record.primary},  {"attached", record.attached}, {"formatted", record.formatted},
          {"copies", std::move(copies)}};
}

Result<Record> from_json(const Json& value) {
  Record record;
  TRY(read_record_field(value, "version", record.version, kLargestVersion));
  TRY(read_record_field(value, "term", record.term, kLargestTerm));
  TRY(read_record_field(value, value.contains(kRestoredLineage) ? kRestoredLineage : "lineage", record.lineage,
                        kLargestVersion));
  TRY(read_record_field(value, "primary", record.primary));
  TRY(read_record_field(value, "attached", record.attached));
  TRY(read_record_field(value, "formatted", record.formatted));
  const Json& copies = json::find(value, "copies");
  if (!copies.is_array() || copies.size() > kMostCopiesInRecord)
    return invalid_record("copies must be a list of at most " + std::to_string(kMostCopiesInRecord));
  std::set<std::string> nodes;
  for (const Json& entry : copies) {
    Copy copy = TRY(copy_from_json(entry));
    if (!nodes.insert(copy.node).second) return invalid_record("a node has two copies");
    record.copies.push_back(std::move(copy));
  }
  if (!record.primary.empty() && !record.is_in_sync(record.primary))
    return invalid_record("the primary has no copy that is in sync");
  if (record.attached && record.primary.empty()) return invalid_record("it is attached but has no primary");
  return record;
}

bool is_synchronous(const Json& volume) { return json::str(volume, {"spec", "csi", "driver"}) == kDriver; }

Result<Record> record_of(const Json& volume) {
  const std::string text = json::str(volume, {"metadata", "annotations", kRecord});
  if (text.empty()) return Error(Reason::kNotFound, std::string("the volume has no annotation ") + kRecord);
  const auto value = json::parse_json(text);
  return value ? from_json(*value) : invalid_record(value.error().message);
}

void set_record(Json& volume, const Record& record) {
  Json value = to_json(record);
  if (!restore_of(volume).empty()) {
    value.erase("lineage");
    value[kRestoredLineage] = record.lineage;
  }
  volume["metadata"]["annotations"][kRecord] = json::dump(value);
}

}  // namespace skerry::api::replication
