// ChangeWriter: turns changes of objects into versions and timeline entries, without secrets. Not thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kube/api/catalog.h"
#include "ops/history/changes.h"
#include "ops/history/journal.h"
#include "ops/history/redaction.h"

namespace skerry::history {

// False for the kinds that change every few seconds: Leases, and the Sites of a hub.
bool is_recorded(std::string_view resource);

struct Change {
  std::string resource;              // "deployments.apps"
  api::ObjectPtr before{}, after{};  // null if it was created, or deleted
  std::string user{};                // empty if another server took the request
  MonoTime observed{};
};

struct Snapshot {
  std::map<std::string, std::vector<api::ObjectPtr>> objects;  // by resource
  MonoTime observed{};
};

// A restart entry that lacks its log lines so far.
struct PendingLog {
  Stamp entry = 0;
  api::ObjectPtr pod;
  ContainerExit exit;
};

class ChangeWriter {
 public:
  // Returns the revision that the GitOps Application "namespace/name" applies, or "".
  using RevisionLookup = std::function<std::string(const std::string& application)>;

  ChangeWriter(Journal& journal, const api::Catalog& catalog, RevisionLookup revision_of)
      : journal_(journal), catalog_(catalog), revision_of_(std::move(revision_of)) {}

  // Records how the snapshot differs from the record. It gives up once `stopping` is set.
  void write_snapshot(const Snapshot& snapshot, const std::atomic<bool>& stopping);
  // Once `stopping` is set, it writes only a few more.
  std::vector<PendingLog> write_changes(const std::vector<Change>& changes, const std::atomic<bool>& stopping);
  void write_log(const PendingLog& pending, std::string_view log);
  // Whether it remembers so many former values of Secrets that it should be given a snapshot.
  bool needs_snapshot() const;

 private:
  Status write_difference(Store& store, const Change& change, bool has_entry);
  Status write_change(Store& store, const Change& change, std::vector<PendingLog>& pending);
  Status write_version(Store& store, const Change& change, std::string_view text);
  Status write_event(Store& store, const Change& change, const Json& event);
  Status write_node_outage(Store& store, const Change& change, const Json& before, const Json& after);
  Status write_entry(Store& store, RecordType type, const Subject& subject, MonoTime observed, Json entry);
  void add_author(Json& entry, const Change& change, const Json& object) const;
  Json redacted(Json object) const;
  Subject subject_of(const std::string& api_version, const std::string& kind, const std::string& ns,
                     const std::string& name) const;

  Journal& journal_;
  const api::Catalog& catalog_;
  const RevisionLookup revision_of_;
  Redactor redactor_;
  size_t snapshot_secret_bytes_ = 0;
};

}  // namespace skerry::history
