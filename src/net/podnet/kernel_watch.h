// KernelWatch: hears from the kernel that something of the network was changed, so that its owner can put it right.
//
// All watches of a network namespace (the caller's) share one thread, which sleeps until the kernel speaks. `changed`
// is called on it, once after a burst of changes; others wait meanwhile. It does not end its own watch.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::network {

class KernelWatch {
 public:
  // Another program changed or deleted the nftables table `name`, or may have: write it again, with a null `before`.
  // What any Skerry writes through a Netlink is not told. Start it before the table is first written.
  static Result<std::unique_ptr<KernelWatch>> table(const std::string& name, std::function<void()> changed);

  // Another program changed a chain or a rule of any table.
  static Result<std::unique_ptr<KernelWatch>> rules(std::function<void()> changed);

  // Whether a message of rtnetlink (RTM_NEWROUTE, ...; what follows its header) is a change.
  using Matters = std::function<bool(uint16_t type, std::string_view payload)>;
  // Links, addresses, routes, rules and forwarding of both families, and deleted neighbours, whoever changed them.
  // `changed` is also called at the start, for what happened before anybody listened.
  static Result<std::unique_ptr<KernelWatch>> links(Matters matters, std::function<void()> changed);
  // Routes, also of the namespaces at the other ends of veths.
  static Result<std::unique_ptr<KernelWatch>> peer_routes(Matters matters, std::function<void()> changed);

  // Has `changed` called after so long, if nothing calls it sooner: for one that failed. From any thread.
  void again_in(int ms);
  // Waits for a running call, so hold no lock that it takes. If `changed` uses the pointer to its watch, stop the watch
  // before that pointer is reset.
  void stop();
  ~KernelWatch() { stop(); }

 private:
  struct Listener;
  class Thread;
  KernelWatch() = default;
  static Result<std::unique_ptr<KernelWatch>> start(int protocol, Matters matters, std::function<void()> changed);
  std::shared_ptr<Thread> thread_;
  std::shared_ptr<Listener> listener_;
};

}  // namespace skerry::network
