// Companion: what is written along with objects, in the same transaction, so that the store decides and not somebody's
// memory, however many servers write: what only one may have (claims.h), and what quotas are charged (quotas.h).
#pragma once

#include <string_view>

#include "kube/api/object.h"
#include "lib/base/result.h"
#include "lib/json/json.h"
#include "store/store/store.h"

namespace skerry::registry {

// One object on its way to the store.
struct ObjectWrite {
  std::string_view collection;  // "deployments.apps"
  std::string_view key;
  const Json* after;      // null: it is deleted
  api::ObjectPtr before;  // null: there was none
};

class Companion {
 public:
  virtual ~Companion() = default;
  // Adds its operations and conditions to the transaction that does `write`. An Error refuses it. Where a condition
  // does not hold, somebody was faster: whoever writes tries again, and this is asked anew. So what would never hold
  // has to be refused here. Thread-safe.
  virtual Status add_to(store::Transaction& transaction, const ObjectWrite& write) const = 0;
};

}  // namespace skerry::registry
