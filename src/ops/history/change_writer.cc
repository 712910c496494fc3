#include "ops/history/change_writer.h"

#include <algorithm>
#include <set>
#include <thread>

#include "delivery/fleet/site/link_events.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/takeover.h"
#include "lib/base/strings.h"
#include "ops/history/recorded_change.h"
#include "ops/status/log_filter.h"

namespace skerry::history {
namespace {

constexpr size_t kListedChanges = 20, kNamedChanges = 3, kLongestMessageBytes = 1024;
constexpr size_t kKeptLogLines = 20, kLongestLogLineBytes = 300;
constexpr size_t kFormerSecretBytes = 256 << 10, kChangesWhileStopping = 200;
// In one batch, which is a fifth of a second; of one resource in a snapshot.
constexpr size_t kChangesOfBurst = 100, kChangesForLargeCache = 300, kObjectsOfBurst = 5000;
// A batch would otherwise keep a request's thread from its CPU for a whole time slice.
constexpr size_t kChangesBetweenYields = 4;

const api::Object& object_of(const Change& change) { return change.after ? *change.after : *change.before; }

Subject changed_subject(const Change& change) {
  return {change.resource, object_of(change).meta().ns, object_of(change).meta().name};
}

Json entry_about(const Json& object, const std::string& reason, const std::string& message) {
  return json::object_of("apiVersion", json::str(object, "apiVersion"), "kind", json::str(object, "kind"), "message",
                         message, "reason", reason);
}

// The values come from `redacted`. A change that redaction has erased is listed without values. Null if none is
// notable.
Json update_entry(const Json& object, const std::vector<FieldChange>& changes,
                  const std::vector<FieldChange>& redacted) {
  Json listed = Json::array();
  std::vector<std::string> paths;
  size_t count = 0;
  for (const FieldChange& change : changes) {
    if (!is_notable(change, json::str(object, "kind")) || ++count > kListedChanges) continue;
    Json field;
    field["path"] = change.path;
    if (const auto shown = std::ranges::find(redacted, change.path, &FieldChange::path); shown != redacted.end()) {
      if (shown->from) field["from"] = *shown->from;
      if (shown->to) field["to"] = *shown->to;
    }
    listed.push_back(std::move(field));
    if (count <= kNamedChanges) paths.push_back(change.path);
  }
  if (count == 0) return {};
  const std::string more = count > kNamedChanges ? " and " + std::to_string(count - kNamedChanges) + " more" : "";
  Json entry = entry_about(object, "Updated", "Changed " + join(paths, ", ") + more + ".");
  entry["changes"] = std::move(listed);
  return entry;
}

// Either object may be null. Returns null if the change does not belong in the timeline.
Json change_entry(const Json& before, const Json& after, const std::vector<FieldChange>& changes,
                  const std::vector<FieldChange>& redacted) {
  if (before.is_null()) return entry_about(after, "Created", "Created.");
  if (after.is_null()) return entry_about(before, "Deleted", "Deleted.");
  if (json::find(before, {"metadata", "deletionTimestamp"}).is_null() &&
      !json::find(after, {"metadata", "deletionTimestamp"}).is_null())
    return entry_about(after, "Deleting", "Deletion was requested.");
  return update_entry(after, changes, redacted);
}

Json restart_entry(const Json& pod, const ContainerExit& exit) {
  const int64_t code = json::integer(exit.terminated, "exitCode");
  Json entry = entry_about(pod, shortened(json::str(exit.terminated, "reason", "Exited"), 64),
                           "Container " + exit.container + " exited with code " + std::to_string(code) + ".");
  entry.update({{"container", exit.container}, {"exitCode", code}, {"warning", true}});
  return entry;
}

std::string readiness_of_node(const Json& node) {
  for (const Json& condition : json::list_of(json::find(node, "status"), "conditions"))
    if (json::str(condition, "type") == "Ready") return json::str(condition, "status");
  return "";
}

}  // namespace

bool is_recorded(std::string_view resource) {
  return resource != "leases.coordination.k8s.io" && resource != "sites.skerry.io";
}

bool ChangeWriter::needs_snapshot() const {
  return redactor_.learned_bytes() > 2 * snapshot_secret_bytes_ + kFormerSecretBytes;
}

void ChangeWriter::write_snapshot(const Snapshot& snapshot, const std::atomic<bool>& stopping) {
  redactor_ = {};
  if (const auto secrets = snapshot.objects.find("secrets"); secrets != snapshot.objects.end())
    for (const api::ObjectPtr& secret : secrets->second) redactor_.learn(secret->json());

  std::vector<int64_t> recorded, present;
  journal_.write([&](Store& store) -> Status {
    recorded = TRY(store.existing_ids());
    return {};
  });
  const bool has_entries = !recorded.empty();
  for (const auto& [resource, objects] : snapshot.objects) {
    if (!is_recorded(resource)) continue;
    const bool is_burst = objects.size() >= kObjectsOfBurst;
    for (const api::ObjectPtr& object : objects) {
      if (stopping) return;
      const Change change{.resource = resource, .after = object, .observed = snapshot.observed};
      present.push_back(changed_subject(change).id());
      journal_.write([&](Store& store) -> Status {
        store.set_burst(is_burst);
        TRY(store.set_large_cache(is_burst));
        return write_difference(store, change, has_entries);
      });
    }
  }
  snapshot_secret_bytes_ = redactor_.learned_bytes();
  std::ranges::sort(present);
  for (const int64_t id : recorded) {
    if (std::ranges::binary_search(present, id)) continue;
    journal_.write([&](Store& store) -> Status {
      const Subject subject = TRY(store.subject_with_id(id));
      const Json gone{{"metadata", {{"namespace", subject.ns}, {"name", subject.name}}}};
      const Change change{
          .resource = subject.resource, .before = api::Object::from_json(gone), .observed = snapshot.observed};
      return write_difference(store, change, has_entries);
    });
  }
  journal_.commit_soon();
}

Status ChangeWriter::write_difference(Store& store, const Change& change, bool has_entry) {
  const Subject subject = changed_subject(change);
  Json before = TRY(store.version_at(subject.id(), kEndOfTime));
  // Redacting an unchanged object again could reveal a value that its Secret no longer has.
  const api::Meta recorded = api::parse_meta(before);
  if (change.after && recorded.revision == change.after->meta().revision && recorded.uid == change.after->meta().uid) {
    redactor_.recall(before, *change.after);
    return {};
  }
  if (json::find(before, "metadata").is_object()) before["metadata"].erase("resourceVersion");
  const Json after = change.after ? redacted(recorded_form(*change.after)) : Json();
  const std::vector<FieldChange> changes = changed_fields(before, after);
  if (change.after && !before.is_null() && is_heartbeat(changes)) return {};
  TRY(write_version(store, change, change.after ? version_text(after, change.after->meta().revision) : ""));
  if (!has_entry || (before.is_null() && after.is_null())) return {};
  if (change.resource == "events") return change.after ? write_event(store, change, after) : Status();
  Json entry = change_entry(before, after, changes, changes);
  if (entry.is_null()) return {};
  entry["inGap"] = true;
  entry["message"] = json::str(entry, "message") + " This happened while nothing was recorded.";
  return write_entry(store, RecordType::kChange, subject, change.observed, std::move(entry));
}

std::vector<PendingLog> ChangeWriter::write_changes(const std::vector<Change>& changes,
                                                    const std::atomic<bool>& stopping) {
  for (const Change& change : changes)
    if (change.resource == "secrets" && change.after) redactor_.learn(change.after->json());
  journal_.write([&](Store& store) {
    store.set_burst(changes.size() >= kChangesOfBurst);
    return store.set_large_cache(changes.size() >= kChangesForLargeCache);
  });
  std::vector<PendingLog> pending;
  size_t late = 0, written = 0;
  for (const Change& change : changes) {
    if (stopping && ++late > kChangesWhileStopping) break;
    journal_.write([&](Store& store) { return write_change(store, change, pending); });
    if (++written % kChangesBetweenYields == 0) std::this_thread::yield();
  }
  return pending;
}

Status ChangeWriter::write_change(Store& store, const Change& change, std::vector<PendingLog>& pending) {
  const RecordedChange recorded = recorded_change(change.before.get(), change.after.get(), redactor_);
  const Json &before = recorded.before, &after = recorded.after;
  if (change.before && change.after && is_heartbeat(recorded.changes)) return {};
  TRY(write_version(store, change, recorded.version));
  if (change.resource == "events") return change.after ? write_event(store, change, after) : Status();

  journal_.commit_soon();
  const Subject subject = changed_subject(change);
  if (Json entry = change_entry(before, after, recorded.changes, recorded.redacted_changes); !entry.is_null()) {
    add_author(entry, change, change.after ? after : before);
    TRY(write_entry(store, RecordType::kChange, subject, change.observed, std::move(entry)));
  }
  if (!change.before || !change.after) return {};
  if (change.resource == "nodes") return write_node_outage(store, change, before, after);
  if (change.resource != "pods") return {};
  for (ContainerExit& exit : new_exits(before, after)) {
    TRY(write_entry(store, RecordType::kRestart, subject, change.observed, restart_entry(after, exit)));
    pending.push_back({journal_.last_stamp(), change.after, std::move(exit)});
  }
  return {};
}

Status ChangeWriter::write_version(Store& store, const Change& change, std::string_view text) {
  const api::Meta& meta = object_of(change).meta();
  const api::OwnerReference* owner = meta.controller();
  if (owner == nullptr && !meta.owners.empty()) owner = &meta.owners[0];
  const int64_t owner_id = owner ? subject_of(owner->api_version, owner->kind, meta.ns, owner->name).id() : 0;
  return store.append_version(journal_.next_stamp(change.observed), changed_subject(change), owner_id, change.resource,
                              text);
}

Status ChangeWriter::write_event(Store& store, const Change& change, const Json& event) {
  const Json& about = json::find(event, "involvedObject");
  const std::string& ns = change.after->meta().ns;
  Json entry = entry_about(about, shortened(json::str(event, "reason"), 128),
                           shortened(json::str(event, "message"), kLongestMessageBytes));
  entry["warning"] = json::str(event, "type") == "Warning";
  const bool is_link = ns == "kube-system" && json::str(event, {"source", "component"}) == fleet::kLinkEventSource;
  if (is_link || json::boolean(entry, "warning")) journal_.commit_soon();
  if (is_link) {
    entry.erase("apiVersion");
    entry.erase("kind");
    return write_entry(store, RecordType::kLink, {}, change.observed, std::move(entry));
  }
  const Subject subject = subject_of(json::str(about, "apiVersion", "v1"), json::str(about, "kind"), ns,
                                     shortened(json::str(about, "name"), 253));
  return write_entry(store, RecordType::kEvent, subject, change.observed, std::move(entry));
}

Status ChangeWriter::write_node_outage(Store& store, const Change& change, const Json& before, const Json& after) {
  const auto write = [&](RecordType type, const char* reason, const char* message, bool is_warning) {
    Json entry = entry_about(after, reason, message);
    entry["warning"] = is_warning;
    return write_entry(store, type, changed_subject(change), change.observed, std::move(entry));
  };
  const bool was_lost = readiness_of_node(before) == "Unknown", is_lost = readiness_of_node(after) == "Unknown";
  if (is_lost && !was_lost) TRY(write(RecordType::kLink, "NodeDisconnected", "The node stopped reporting.", true));
  if (was_lost && !is_lost) TRY(write(RecordType::kLink, "NodeConnected", "The node reports again.", false));
  const std::string old_boot = json::str(before, {"status", "nodeInfo", "bootID"});
  if (old_boot.empty() || old_boot == json::str(after, {"status", "nodeInfo", "bootID"}, old_boot)) return {};
  return write(RecordType::kPower, "NodeRebooted", "The node was rebooted or lost power.", true);
}

Status ChangeWriter::write_entry(Store& store, RecordType type, const Subject& subject, MonoTime observed, Json entry) {
  if (!subject.name.empty()) entry["name"] = subject.name;
  const std::string family = json::str(entry, "kind") + " " + json::str(entry, "reason");
  return store.append(journal_.next_stamp(observed), type, subject, family, entry);
}

void ChangeWriter::write_log(const PendingLog& pending, std::string_view log) {
  const Json pod = pending.pod->json();
  const std::string text = status::hide_secrets_in_log(redactor_.redact_text(log), pod, Json());
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, '\n'))
    if (!trim(line).empty()) lines.push_back(shortened(std::string(line), kLongestLogLineBytes));
  if (lines.size() > kKeptLogLines) lines.erase(lines.begin(), lines.end() - kKeptLogLines);
  journal_.write([&](Store& store) -> Status {
    Json entry = TRY(store.body(pending.entry));
    if (json::str(entry, "container") != pending.exit.container) return {};
    entry["log"] = lines;
    return store.replace_body(pending.entry, "log " + pending.exit.container, entry);
  });
  journal_.commit_soon();
}

void ChangeWriter::add_author(Json& entry, const Change& change, const Json& object) const {
  const auto manager = [&] { return change.after ? manager_of_change(change.before.get(), *change.after) : ""; };
  if (!change.user.empty()) entry["user"] = change.user;
  else if (const std::string name = manager(); !name.empty()) entry["manager"] = name;
  const std::string application = gitops::annotation_in(object, gitops::kApplicationMark);
  if (application.empty()) return;
  // Anybody may claim a field manager's name, so it counts only for the identities that GitOps uses.
  const bool may_be_gitops = change.user.empty() || change.user.starts_with("system:serviceaccount:");
  if (change.user != "system:skerry-gitops" && !(may_be_gitops && manager() == gitops::kFieldManager)) return;
  entry["application"] = application;
  if (const std::string revision = revision_of_(application); !revision.empty()) entry["revision"] = revision;
}

Json ChangeWriter::redacted(Json object) const {
  redactor_.redact(object);
  return object;
}

Subject ChangeWriter::subject_of(const std::string& api_version, const std::string& kind, const std::string& ns,
                                 const std::string& name) const {
  const api::ResourcePtr row = catalog_.find_kind(api_version, kind);
  if (!row) return {"events", ns, name};
  return {row->group_resource(), row->namespaced ? ns : "", name};
}

}  // namespace skerry::history
