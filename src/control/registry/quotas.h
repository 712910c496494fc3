// Quotas: what a namespace may hold is charged to its ResourceQuotas in the transaction that writes it, and given back
// in the one that deletes it. So they are exact, however many write at the same time.
#pragma once

#include <array>
#include <functional>
#include <mutex>
#include <string_view>
#include <vector>

#include "control/registry/companion.h"
#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

namespace skerry::registry {

class Quotas final : public Companion {
 public:
  // The objects of a collection in a namespace, as they are now.
  using Find = std::function<std::vector<api::ObjectPtr>(const std::string& collection, std::string_view ns)>;
  Quotas(Find find, const Clock& clock) : find_(std::move(find)), clock_(clock) {}

  // Forbidden where there is not that much left.
  Status add_to(store::Transaction& transaction, const ObjectWrite& write) const override;

  // To be held until the write of `key` is done, if add_to() has charged a quota for it: it is a condition that nobody
  // else does, and of all who wait for the disk at the same time one alone would get through. Locks nothing otherwise.
  std::unique_lock<Mutex> turn(const store::Transaction& transaction, std::string_view key) const;

 private:
  struct Charged;
  Result<std::vector<Charged>> charge(const ObjectWrite& write) const;

  const Find find_;
  const Clock& clock_;
  mutable std::array<Mutex, 16> turns_;  // by namespace
};

}  // namespace skerry::registry
