// Assigner: builds the assignment of an approved machine, and decides whether it creates its site's cluster or joins
// it. For one thread at a time.
#pragma once

#include <string>

#include "kube/client/add_on.h"
#include "ops/enrollment/hub_key.h"
#include "ops/enrollment/join_broker.h"
#include "ops/enrollment/records.h"

namespace skerry::enrollment {

using Commits = fleet::DeclaringCommits;

class Assigner {
 public:
  Assigner(client::AddOnContext& context, Records& records, JoinBroker& broker)
      : context_(context), records_(records), broker_(broker) {}

  // An error says why the machine has to wait.
  Result<Json> assignment(const Commits& commits, Json machine, const Facts& facts);

 private:
  Result<bool> creates_cluster(const Json& machine, const Json& site, const Facts& facts);
  Result<Json> describe(const Commits& commits, const Json& machine, const Json& site, const Facts& facts);

  client::AddOnContext& context_;
  Records& records_;
  JoinBroker& broker_;
};

}  // namespace skerry::enrollment
