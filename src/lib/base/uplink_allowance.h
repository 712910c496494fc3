// UplinkAllowance: may the uplink be used now for what can wait?
//
// Whoever has something large and not urgent to send or fetch (a layer from a registry, a copy of a volume) asks before
// he begins and between the pieces, and says what he has moved. Neighbours on the LAN are not behind the uplink: nobody
// asks for them. The answers come from the settings uplink-budget and uplink-hours (docs/edge/metered-links.md);
// without these the answer is always yes, and asking costs nothing.
//
// A value: copies are the same one. Thread-safe; no call waits.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace skerry {

// Why not now.
struct UplinkWait {
  std::string reason;   // for a container that waits: "WaitingForCheapHours", "UplinkBudgetUsedUp"
  std::string message;  // for people: what is waited for, and until when
  // Nobody is told when the wait is over: he asks again after this long, which is a minute at most.
  std::chrono::milliseconds ask_again{0};
};

class UplinkAllowance {
 public:
  class Keeper {
   public:
    virtual ~Keeper() = default;
    virtual std::optional<UplinkWait> wait() = 0;
    virtual void count(uint64_t bytes) = 0;
  };

  UplinkAllowance() = default;  // everything, at any time
  explicit UplinkAllowance(std::shared_ptr<Keeper> keeper) : keeper_(std::move(keeper)) {}

  // Nothing: go ahead. What is urgent (node/sync/urgent.h) does not ask, but is counted.
  std::optional<UplinkWait> wait() const { return keeper_ ? keeper_->wait() : std::nullopt; }
  // Bytes of content that went over the uplink, in either direction. Not those of the node's connection to its server,
  // which are counted where they pass.
  void count(uint64_t bytes) const {
    if (keeper_) keeper_->count(bytes);
  }

 private:
  std::shared_ptr<Keeper> keeper_;
};

}  // namespace skerry
