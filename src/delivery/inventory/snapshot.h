// Snapshot: a site's inventory at one moment, and the report that leads to it from an earlier one. Pure.
#pragma once

#include <map>
#include <string>

#include "delivery/inventory/report.h"

namespace skerry::inventory {

// What a site remembers of an inventory that it has sent: a hash of each object.
struct Fingerprint {
  std::string version{};
  std::map<const Kind*, std::map<std::string, std::string>> hashes{};
};

class Snapshot {
 public:
  // Each kind may use 1/`divisor` of its limits.
  explicit Snapshot(size_t divisor = 1) : divisor_(divisor) {}

  // Leaves the object out, and marks the snapshot as truncated, if it exceeds a limit.
  void add(const Kind& kind, const Json& object);
  Fingerprint fingerprint() const;
  // An empty `base` gives a full report. `own` is fingerprint().
  Report changes_since(const Fingerprint& base, const Fingerprint& own) const;

 private:
  size_t divisor_;
  std::map<const Kind*, Objects> objects_;
  std::map<const Kind*, size_t> bytes_;
  bool truncated_ = false;
};

}  // namespace skerry::inventory
