// PeerMachines: which machine speaks for each of the other copies. The clone of a disk has the key of its copy, and
// must not displace the original. The data and heartbeat connections share it. Thread-safe.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "kube/api/replication.h"
#include "lib/base/guarded.h"
#include "lib/base/machine_choice.h"
#include "node/replication/copy_address.h"
#include "node/replication/timing.h"

namespace skerry::replication {

class PeerMachines {
 public:
  // `own` is sent as the TLS server name, which release 7a9bd3d9 neither sends nor reads.
  explicit PeerMachines(std::string own) : own_(std::move(own)) {}
  const std::string& own() const { return own_; }

  void set_record(const api::replication::Record& record) {
    auto peers = peers_.lock();
    for (const api::replication::Copy& copy : record.copies)
      (*peers)[copy.id].recorded_ip = CopyAddress::parse(copy.address).ip;
  }

  // Notes a sign of life.
  bool admits(const std::string& copy_id, const std::string& machine, const std::string& ip, MonoTime now) {
    auto peers = peers_.lock();
    Peer& peer = (*peers)[copy_id];
    const auto verdict = peer.choice.hear(machine.empty() ? ip : machine, ip, peer.recorded_ip, now, kPrimaryTimeout);
    if (verdict == MachineChoice::Verdict::kChosen) peer.chosen_ip = ip;
    // Release 7a9bd3d9 does not understand a refusal, and a quick reboot or upgrade must not cause a failover.
    return ip == peer.chosen_ip || machine.empty() || ip == peer.recorded_ip;
  }

 private:
  struct Peer {
    std::string recorded_ip, chosen_ip;
    MachineChoice choice;
  };
  const std::string own_;
  Guarded<std::map<std::string, Peer>> peers_;  // By the ID of the copy.
};

}  // namespace skerry::replication
