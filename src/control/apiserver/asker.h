// Asker: who sends a request, whom it counts for, and the memory it may take.
#pragma once

#include "control/apiserver/work_budget.h"
#include "control/audit/auditor.h"
#include "kube/api/request.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

struct Asker {
  api::UserInfo user;                       // whom it impersonates, if it does
  http::Party party;                        // who has really sent it
  mutable WorkBudget::Share memory;         // grows and shrinks with the work
  std::shared_ptr<audit::Record> record{};  // null: the audit log is told nothing of it
  bool behind = false;                      // it is answered without a majority (behind.h)
};

}  // namespace skerry::apiserver
