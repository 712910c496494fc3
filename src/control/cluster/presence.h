// Presence: a server that shares its store says once a second that it is there, and hears which others are.
//
// It says so by a volatile write, whatever the store is. That also makes it the one who finds out that this server is
// cut off from the majority, when no request does. A server with a store of its own has none.
//
// Threads: an executor's, on which the handlers are called.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "control/cluster/roll_call.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "store/store/store.h"

namespace skerry::app {

class Presence {
 public:
  struct Handlers {
    std::function<void(bool reached)> majority;                            // in each round
    std::function<void(const std::vector<KnownServer>& servers)> changed;  // first by start()
    // Does the store have this member? One that was removed, or is known from a snapshot, may serve another cluster
    // with the same certificates by now: no client must be sent there. Empty: the store has no members.
    std::function<bool(const std::string& member)> has_member{};
    // Gives KnownServer::disk_fault in each round while there are other servers. It must not block, and may be empty.
    std::function<std::string()> disk_fault{};
  };
  Presence(store::Store& store, const Clock& clock, KnownServer self, Handlers handlers);
  ~Presence() { stop(); }

  void start();
  void stop() { executor_.stop(); }

  // All below: any thread.
  void set_addresses(std::string addresses) { self_.lock()->addresses = std::move(addresses); }
  std::vector<KnownServer> servers() const { return *servers_.lock(); }
  // These two are for a store without members. See registered_servers.h.
  std::vector<std::string> missing_servers() const { return *missing_.lock(); }
  Status remove_server(const std::string& name);
  // The last round has reached the majority.
  bool in_touch() const { return in_touch_; }

 private:
  void round();
  Result<std::vector<store::Value>> listen();
  Status speak(const std::vector<store::Value>& heard);

  store::Store& store_;
  const Handlers handlers_;
  Guarded<KnownServer> self_;
  Guarded<std::vector<KnownServer>> servers_;
  Guarded<std::vector<std::string>> missing_;
  std::atomic<bool> in_touch_{false};
  RollCall roll_call_;   // the executor's
  bool missed_ = false;  // likewise: the log says that the majority is missed
  Executor executor_;
};

}  // namespace skerry::app
