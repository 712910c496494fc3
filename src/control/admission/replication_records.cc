#include "control/admission/replication_records.h"

#include <map>

#include "kube/api/replication_reports.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

namespace replication = api::replication;

// The name becomes a part of an annotation's key.
constexpr size_t kLongestSynchronousName = 63;

std::string record_text(const Json& volume) {
  return json::str(volume, {"metadata", "annotations", replication::kRecord});
}

Json without_record(Json volume) {
  for (const char* key : {"resourceVersion", "managedFields"}) volume["metadata"][key] = nullptr;
  for (const char* key : {replication::kRecord, replication::kReports})
    volume["metadata"]["annotations"][key] = nullptr;
  return volume;
}

replication::Reports reports_without(const Json& volume, const std::string& node) {
  replication::Reports reports = replication::reports_of(volume);
  reports.erase(node);
  return reports;
}

// Returns what the node may not do.
std::string change_of_membership(const replication::Record& before, const replication::Record& after,
                                 const std::string& node) {
  if (before.find(node) == nullptr) return "change the record of a volume of which it has no copy";
  for (const replication::Copy& copy : after.copies) {
    const replication::Copy* old = before.find(copy.node);
    if (old == nullptr) return "add a copy on node " + in_quotes(copy.node);
    if (old->removing != copy.removing)
      return "change whether the copy on node " + in_quotes(copy.node) + " is removed";
  }
  for (const replication::Copy& copy : before.copies)
    if (after.find(copy.node) == nullptr && (copy.node != node || !copy.removing))
      return "remove the copy on node " + in_quotes(copy.node);
  return "";
}

std::map<std::string, Json> copy_annotations(const Json& node) {
  std::map<std::string, Json> found;
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    if (key.starts_with(replication::kHasCopy)) found[key] = value;
  return found;
}

}  // namespace

std::string record_refusal(const Json& before, const Json& after, const std::string& node) {
  const std::string forbidden = "node " + in_quotes(node) + " is not allowed to ";
  if (!node.empty() && (!replication::is_synchronous(before) || without_record(before) != without_record(after)))
    return forbidden + "change anything but the annotation " + replication::kRecord + " of a synchronous volume";
  if (!node.empty() && reports_without(before, node) != reports_without(after, node))
    return forbidden + "change the report of another node";
  if (!replication::is_synchronous(after) || (!before.is_null() && record_text(before) == record_text(after)))
    return "";
  if (json::str(after, {"metadata", "name"}).size() > kLongestSynchronousName)
    return "the name of a synchronous volume can have at most 63 characters";
  const auto record = replication::record_of(after), old = replication::record_of(before);
  if (!record) return record.error().message;
  if (node.empty() && old && *record == *old) return "";  // set_restore() changes only its text.
  // An old manifest that is applied again must not declare stale copies to be in sync.
  if (old && record->version <= old->version)
    return "a changed replication record needs a version above " + std::to_string(old->version);
  if (node.empty()) return "";
  if (!replication::restore_of(before).empty())
    return forbidden + "change the record before the copies have confirmed it, because the datastore was restored";
  const std::string change = change_of_membership(old ? *old : replication::Record(), *record, node);
  return change.empty() ? "" : forbidden + change;
}

std::string copy_annotation_refusal(const Json& before, const Json& after) {
  if (copy_annotations(before) == copy_annotations(after)) return "";
  return "node " + in_quotes(json::str(after, {"metadata", "name"})) + " is not allowed to modify the annotations " +
         std::string(replication::kHasCopy) + "*";
}

}  // namespace skerry::admission
