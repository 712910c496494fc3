// Queue: the machines that have lately asked the hub and are not at work yet. For one thread at a time.
//
// It is only in memory, so strangers cause no writes. Machines ask twice a minute, which refills it after a restart.
#pragma once

#include <map>
#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::enrollment {

class Queue {
 public:
  static constexpr size_t kCapacity = 1000;
  static constexpr seconds kLifetime{600};  // A refused site tries again sooner.

  struct Entry {
    Json identifiers{};
    std::string address{}, message{};
    bool is_approved = false;
    MonoTime seen{};
    std::string refused_key_hash{};  // of a site that has enrolled, and whose key the hub no longer has
  };
  using Entries = std::map<std::string, Entry>;  // by fingerprint

  // If the queue is full, the address or IPv6 /64 with the most machines loses its oldest.
  void put(const std::string& fingerprint, Entry entry);
  void remove(const std::string& fingerprint) { entries_.erase(fingerprint); }
  const Entries& current(MonoTime now);

 private:
  Entries entries_;
};

}  // namespace skerry::enrollment
