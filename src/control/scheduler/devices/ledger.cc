#include "control/scheduler/devices/ledger.h"

namespace skerry::scheduler {

template <class Change>
void DeviceLedger::change(const std::string& claim, Change how) {
  const auto it = claims_.find(claim);
  if (it == claims_.end()) return;
  Claim& c = it->second;
  const auto differ = [&] {
    return json::find(c.stored, {"devices", "results"}) != json::find(c.assumed, {"devices", "results"});
  };
  inventory_.give_back(c.stored);
  if (differ()) inventory_.give_back(c.assumed);
  how(c);
  if (c.holders == 0 && c.seen >= c.written) c.assumed = nullptr;
  inventory_.take(c.stored);
  if (differ()) inventory_.take(c.assumed);
}

void DeviceLedger::see(const std::string& claim, int64_t revision, Json allocation) {
  claims_.try_emplace(claim);
  change(claim, [&](Claim& c) {
    c.seen = revision;
    c.stored = std::move(allocation);
  });
}

void DeviceLedger::forget(const std::string& claim) {
  change(claim, [](Claim& c) { c = Claim(); });
  claims_.erase(claim);
}

Json DeviceLedger::allocation_of(const std::string& claim) const {
  const auto it = claims_.find(claim);
  if (it == claims_.end()) return nullptr;
  return it->second.stored.is_null() ? it->second.assumed : it->second.stored;
}

void DeviceLedger::hold(const std::string& claim, Json allocation) {
  change(claim, [&](Claim& c) {
    ++c.holders;
    c.assumed = std::move(allocation);
  });
}

void DeviceLedger::wrote(const std::string& claim, int64_t revision) {
  change(claim, [&](Claim& c) { c.written = std::max(c.written, revision); });
}

void DeviceLedger::let_go(const std::string& claim) {
  change(claim, [](Claim& c) { --c.holders; });
}

}  // namespace skerry::scheduler
