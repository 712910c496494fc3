// A witness as a process of its own, and how a server asks it.
//
// One connection, one question:
//
//     witness:  kGreeting, 16 random bytes
//     server:   the request, 16 random bytes, a seal over all so far
//     witness:  the answer, a seal over all so far
//
// Nothing in it is secret, so nothing is encrypted; but nobody without the key can make, change or repeat any of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/ip_address.h"
#include "lib/base/result.h"
#include "lib/os/broker.h"
#include "lib/os/disk_probe.h"
#include "lib/os/fd.h"
#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

inline constexpr uint16_t kDefaultPort = 6445;

// What the servers keep instead of the token. It opens one record alone, so clusters may share a witness.
std::string key_for(const std::string& token, MemberId witness);

// Blocks, beside the look-up of a name, for `timeout` at most. Unauthorized: the two have different keys.
Result<Answer> ask_service(const std::string& host, uint16_t port, const std::string& key, const Request& request,
                           milliseconds timeout);

class Service {
 public:
  // Records lie in `folder`. No `address`: all of both families. Port 0: any.
  static Result<Service> listen(std::string folder, std::string token, IpAddress address, uint16_t port);
  uint16_t port() const;
  // From now on, a fault of the disk fails the servers' polls, which the page cache would otherwise answer. Votes do
  // not depend on the probe.
  void enable_disk_probe() { disk_.emplace(folder_ + "/disk-probe"); }
  // From now on, the broker reads and writes the files. The service must not be moved afterwards.
  void delegate_files(os::Broker& broker);

  // Waits for something to happen, for `time` at most (negative: for ever), and deals with it. By one thread.
  void serve(milliseconds time);

 private:
  struct Caller {
    os::Fd socket;
    std::string said;  // by both
    MonoTime due;
    IpAddress from;
  };
  void greet();
  bool hear(Caller& caller);  // false: done with it
  Result<Answer> answer_request(const Request& request);
  Result<Answer> answer_from_disk(const Request& request);

  std::string folder_, token_;
  std::optional<os::DiskProbe> disk_;
  os::Operation ask_broker_;
  os::Fd door_;
  std::vector<Caller> callers_;  // the oldest first
};

}  // namespace skerry::raft::witness
