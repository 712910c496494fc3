// NodeReading: the counters of the machine, its pods and their containers at one moment.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"
#include "lib/os/cgroup_details.h"
#include "node/kubelet/stats/rates.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

struct Counters {
  std::string id;
  WallTime started{};
  runtime::Stats stats;
  runtime::Resources limits;
  std::optional<Rate> nanocores;
  os::CgroupDetails details{};
};

struct Traffic {
  struct OneWay {
    uint64_t bytes = 0, packets = 0, errors = 0, dropped = 0;
  };
  std::string interface;
  OneWay received, sent;
};

struct ContainerReading : Counters {
  std::string name, image;
  int32_t pid = 0;
  Json storage = Json::object();  // members of its summary
};

struct PodReading : Counters {
  std::string ns, name, uid, group;
  bool host_network = false;
  std::vector<ContainerReading> containers;  // that run
  std::vector<Traffic> traffic;
  Json storage = Json::object();
};

struct NodeReading : Counters {
  std::vector<PodReading> pods;
  std::vector<Traffic> traffic;
  Json storage = Json::object();
};

// Processor time and memory; without rates.
NodeReading read_counters(runtime::Runtime& runtime, WallTime now);
void read_traffic(NodeReading& node);
// Page cache, swap and disk I/O of pods and containers.
void read_details(NodeReading& node, const std::string& root_cgroup);
// Of the text of /proc/net/dev; without loopback.
std::vector<Traffic> parse_traffic(std::string_view text);

}  // namespace skerry::agent
