// ProxyProcess: the node's handle of one proxy process (proxy_main.h). Destroying it leaves the process running.
//
// Each process has a control socket named PID-STARTTIME in a directory under the run directory, through which the next
// Skerry finds it. For one thread at a time; a thread of its own copies the process' log to the node's.
#pragma once

#include <atomic>
#include <functional>
#include <set>

#include "lib/base/thread.h"
#include "net/ingress/control_channel.h"

namespace skerry::ingress {

inline constexpr char kProxyCommand[] = "ingress-proxy";

struct ProxyOptions {
  std::string run_dir{};
  std::string ready_file{};                                 // which Skerry replaces when it becomes ready
  std::string access_log_file{};                            // if the cluster wants one
  std::function<std::vector<std::string>()> procs_files{};  // of the cgroup that the process joins
};

class ProxyProcess {
 public:
  using Pointer = std::unique_ptr<ProxyProcess>;

  // `on_failure` is called from any thread once the process has exited or has stopped responding.
  static Result<Pointer> start(const ProxyOptions& options, const std::function<void()>& on_failure);
  // Those that an earlier Skerry left, the oldest first. Any that does not respond is ended.
  static std::vector<Pointer> find_all(const ProxyOptions& options, const std::function<void()>& on_failure);
  ~ProxyProcess();

  Result<ControlMessage> call(std::string_view request, int fd = -1);
  void end();  // also closes its connections

  pid_t pid() const { return pid_; }
  bool has_failed() const { return failed_; }

  // From its response to `hello`. The owner keeps them up to date.
  bool is_this_version = false;  // it runs this executable, with these options and CAs
  bool draining = false;
  std::set<Port> ports, ingress_ports;

 private:
  ProxyProcess(std::string socket_path, os::Fd socket, std::function<void()> on_failure);
  Status greet(const ProxyOptions& options);
  void copy_log(const os::Fd& log);
  void fail();

  const std::string socket_path_;
  const pid_t pid_;
  const os::Fd socket_, stop_;
  const std::function<void()> on_failure_;
  std::atomic<bool> failed_{false};
  Thread log_thread_;
};

// Ends all proxy processes of the node with this run directory, which must be stopped.
void end_proxy_processes(const std::string& run_dir);

}  // namespace skerry::ingress
