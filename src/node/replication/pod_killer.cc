#include "node/replication/pod_killer.h"

#include <csignal>
#include <set>

namespace skerry::replication {

void kill_pods(const os::Cgroups& cgroups, const std::vector<std::string>& pod_uids) {
  constexpr int kMostRounds = 100;
  std::set<pid_t> killed;
  // Each round finds the processes that were forked during the one before.
  for (int round = 0; round < kMostRounds; ++round) {
    const size_t before = killed.size();
    for (const std::string& uid : pod_uids)
      for (const char* parent : {"kubepods/pod", "kubepods/burstable/pod", "kubepods/besteffort/pod"})
        for (const pid_t pid : cgroups.processes(parent + uid))
          if (pid > 0 && killed.insert(pid).second) ::kill(pid, SIGKILL);
    if (killed.size() == before) return;
  }
}

}  // namespace skerry::replication
