// Broker: a child process that keeps the rights that a helper gives up (sandbox.h), and performs a fixed set of
// operations for it. It reads no network input. Each of the two exits when the other has. With CAP_KILL, the broker
// passes SIGTERM on to the helper.
//
// An operation runs on a copy of the helper's memory as it was at start(), but without its descriptors. It must treat
// its request as hostile, and its log messages are discarded. Each operation has its own thread, so that one that waits
// for a disk delays no other.
#pragma once

#include <linux/capability.h>

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "lib/os/socket_messages.h"

namespace skerry::os {

// A request and a response may have 16 MiB.
using Operation = std::function<Result<SocketMessage>(std::string_view request)>;

// For an operation that returns only success or an error.
Result<SocketMessage> empty_response(const Status& status);

class Broker {
 public:
  struct Options {
    std::initializer_list<int> capabilities{};  // All that the broker keeps.
    int lock = -1;                              // It keeps this descriptor, so that a lock outlasts its last operation.
    std::function<void()> prepare{};            // Runs in the broker first.
  };

  // The result is thread-safe, and may outlive this object. Before start(), it runs the operation in this process.
  Operation add(Operation operation);
  // For an operation without a request or errors.
  std::function<std::string()> add_reader(std::function<std::string()> read);
  // Call it after at least one add(), and before a second thread exists.
  Status start(const Options& options);

 private:
  struct Channel;
  [[noreturn]] void run(const Options& options, pid_t helper) const;

  std::vector<std::shared_ptr<Channel>> channels_;
};

}  // namespace skerry::os
