// Process: the node's DNS server as a process of its own, so that names resolve on while Skerry is stopped, killed,
// upgraded or starting.
//
// It is the same executable, `skerry dns`. Skerry feeds it Services, EndpointSlices and Nodes over its standard input;
// when that ends it serves what it knows. The next Skerry starts a new one, which takes over port and work once it
// knows everything, and is left the cache. Which one serves stands in a file that it keeps locked.
//
// Threads: one, that starts it, feeds it, and starts it again if it ends.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "kube/client/object_source.h"
#include "lib/base/result.h"

namespace skerry::dns {

struct ProcessOptions {
  std::string executable = "/proc/self/exe";
  std::string lock_file;                         // "<run-dir>/dns"
  std::string domain, listen;                    // "cluster.local", "10.42.0.1" or "10.42.0.1,fd00:42::1"
  std::vector<std::string> cluster_addresses{};  // under which pods ask
  std::string resolv_conf;                       // of the host: where other names are asked for
  std::vector<std::string> not_these;            // our own addresses, that may stand in there
  std::vector<std::string> procs_files;          // of the control group it belongs to
};

class Process {
 public:
  // The sources have not been started. They outlive it.
  Process(client::ObjectSource& services, client::ObjectSource& endpoint_slices, client::ObjectSource& nodes);
  ~Process();  // it serves on

  // Until it succeeds. The port on which it answers, by UDP and TCP: that of its predecessor, or 10053, or another if
  // that is taken.
  Result<uint16_t> start(ProcessOptions options);
  // Stops reading the sources. The server keeps answering with the records that it has.
  void stop();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// `skerry dns OPTION...`, as start() calls it.
int process_main(const std::vector<std::string>& args);

// Waits until something at this address answers a question for the name; false: not within `patience`.
bool wait_for_answer(const std::string& address, const std::string& name, std::chrono::milliseconds patience);

// Ends the one that holds the lock, if any.
void end_process(const std::string& lock_file);

}  // namespace skerry::dns
