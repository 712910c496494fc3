// The server's changes to the record of a synchronously replicated volume (kube/api/replication.h). Pure.
//
// The last copy that is in sync leaves the record only when the volume is deleted or the user has accepted the loss.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "control/controllers/storage/copy_placement.h"
#include "kube/api/replication_reports.h"

namespace skerry::controllers {

struct RecordFacts {
  size_t wanted_copies = 3;
  CopyPlacement placement{};
  std::set<std::string> users{};    // The nodes of the pods that use the volume.
  std::set<std::string> overdue{};  // The nodes whose copy has been failing for long enough to be replaced.
  bool has_source = false;          // The first copy is filled from a snapshot on its node.
  bool to_delete = false;           // The claim is gone and the reclaim policy is Delete.
  bool loss_accepted = false;       // It counts only while is_data_lost() holds.
  api::replication::Reports reports{};
};

struct RecordPlan {
  struct Change {
    std::string reason, message;
  };
  api::replication::Record record;  // Its version has risen by one if there are changes.
  std::vector<Change> changes{};    // They become events.
};
RecordPlan plan_record(api::replication::Record record, const CopyHosts& hosts, const RecordFacts& facts);

// Whether the copy has a problem or its node is not Ready.
bool is_copy_failing(const api::replication::Copy& copy, const CopyHosts& hosts);

// Whether the volume has data, and every copy that is in sync has a problem or is on a node that left the cluster.
bool is_data_lost(const api::replication::Record& record, const CopyHosts& hosts);

// The copy that is declared in sync if the loss is accepted. Null if the volume would start empty.
const api::replication::Copy* surviving_copy(const api::replication::Record& record, const CopyHosts& hosts,
                                             const api::replication::Reports& reports);

}  // namespace skerry::controllers
