// When a node is short of something: the settings, and what follows from them and from what was measured. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::agent {

// In the order in which shortages are dealt with.
enum class Scarce { kMemory, kDisk, kInodes, kPids };

struct Threshold {
  Scarce what = Scarce::kMemory;
  int64_t amount = INT64_MAX;  // the less of the two counts
  double percent = 100;
  std::optional<milliseconds> grace{};  // a soft one: for so long it may be crossed
  int64_t level(int64_t capacity) const;
};

// Entries as kubelet takes them: "memory.available<100Mi", "nodefs.available<5%"; grace: "memory.available=1m30s". What
// `hard` does not name has its default.
Result<std::vector<Threshold>> parse_hard_thresholds(const std::vector<std::string>& hard);
Result<std::vector<Threshold>> parse_soft_thresholds(const std::vector<std::string>& soft,
                                                     const std::vector<std::string>& grace);
// What the hard ones keep free.
int64_t kept_free(const std::vector<Threshold>& thresholds, Scarce what, int64_t capacity);

// What pods do not get: "cpu=200m", "memory=256Mi", "ephemeral-storage=1Gi".
struct Reserved {
  int64_t cpu_milli = 0, memory_bytes = 0, disk_bytes = 0;
};
Result<Reserved> parse_reserved(const std::vector<std::string>& entries);

struct Supply {
  int64_t available = 0, capacity = 0;  // capacity 0: not known, or without bound
};
using Supplies = std::map<Scarce, Supply>;

struct Shortage {
  Scarce what = Scarce::kMemory;
  int64_t level = 0, available = 0;
  bool hard = true;
};

// The node's conditions.
struct NodePressure {
  bool memory = false, disk = false, pids = false;
  bool operator==(const NodePressure&) const = default;
};

class ThresholdWatch {
 public:
  // A condition stays for `transition` after its threshold was last crossed.
  ThresholdWatch(const std::vector<Threshold>& thresholds, milliseconds transition);

  struct Verdict {
    NodePressure pressure;
    std::vector<Shortage> shortages;  // for which pods have to go, the most urgent first
    bool memory_near = false;         // it runs out within seconds: look again soon
    bool disk_near = false;           // likewise
  };
  Verdict judge(Supplies supplies, MonoTime now);

 private:
  struct Watched {
    Threshold threshold;
    std::optional<MonoTime> crossed_since{}, last_crossed{};
  };
  std::vector<Watched> watched_;
  milliseconds transition_;
  int64_t disk_before_ = 0;  // available at the last look
};

}  // namespace skerry::agent
