// What a node does with its copy of a synchronous volume when the record has replaced it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/api/replication_reports.h"
#include "lib/base/clock.h"

namespace skerry::agent {

// The last writes of replaced copies, which the primary has to confirm.
std::vector<std::string> questioned_writes(const api::replication::Reports& reports,
                                           const api::replication::Record& record);

// An answer shows only that the primary had the data at some time after the question. So each question has a nonce, and
// is asked again after a restart, a change of the record, or an answer that arrives late.
class RemovalQuestions {
 public:
  static constexpr seconds kLongestDelay{15};
  // Returns what the copy reports as its last write. `volume` has just been read from the server.
  std::string question_for(const Json& volume, const api::replication::Record& record, const std::string& last_write,
                           const Clock& clock);
  void forget(const std::string& volume) { asked_.erase(volume); }

 private:
  struct Question {
    std::string text;
    int64_t record_version = 0;
    MonoTime mono;
    WallTime wall;  // The monotonic clock stops while the machine is suspended.
  };
  std::map<std::string, Question> asked_;
};

enum class CopyRemoval { kWait, kSetAside, kDelete };
// `own` is the report of the copy's process, which has accepted the record, or null if there is no process.
CopyRemoval plan_copy_removal(const Json& volume, const api::replication::Record& record, const std::string& directory,
                              const api::replication::Report* own);

}  // namespace skerry::agent
