// Refusals: the machines that the hub has lately refused as sites. They are not authenticated. Thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/base/result.h"

namespace skerry::fleet {

class Refusals {
 public:
  explicit Refusals(const Clock& clock) : clock_(clock) {}

  void note(const std::string& site, const std::string& key_hash, const std::string& address, const Status& admitted);
  // The names under which sites have come with an unknown key and no valid token.
  std::vector<std::string> unregistered() const;
  // For the Fleet's status.
  std::vector<std::string> notes() const;

 private:
  struct Refusal {
    std::string key_hash, address;
    Error error;
    MonoTime expires;
  };
  std::map<std::string, Refusal> current() const;

  const Clock& clock_;
  Guarded<std::map<std::string, Refusal>> by_site_;
};

}  // namespace skerry::fleet
