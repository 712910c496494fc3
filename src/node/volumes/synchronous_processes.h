// CopyProcesses: starts the processes of this node's copies of synchronous volumes, and keeps a connection to each
// (node/replication/control.h). Stopping leaves them running.
//
// Threads: any. Each connection has a thread that reads it and calls `changed`.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/guarded.h"
#include "node/common/options.h"
#include "node/replication/control.h"

namespace skerry::agent {

class CopyProcesses {
 public:
  // `changed` gets the name of a volume whose process has a new state or has exited.
  CopyProcesses(const AgentOptions& options, std::function<void(const std::string&)> changed);
  ~CopyProcesses();
  void stop();

  // The parent of the copies' directories, which are named after their volumes.
  const std::string& root() const { return root_; }

  enum class IfAbsent { kStart, kNotFound };
  // Returns the state that the process has after the command. Timeout if it runs but does not answer.
  Result<replication::ProcessState> send(const std::string& volume, replication::Command command,
                                         IfAbsent if_absent = IfAbsent::kStart);
  // Returns once no process runs for the volume. It fails for one whose volume is mounted.
  Status end(const std::string& volume);

 private:
  class Connection;
  Result<std::shared_ptr<Connection>> connection(const std::string& volume, IfAbsent if_absent);

  const AgentOptions& options_;
  const std::string root_, devices_;
  const std::function<void(const std::string&)> changed_;
  Mutex mutex_;
  bool stopped_ GUARDED_BY(mutex_) = false;
  std::map<std::string, std::shared_ptr<Connection>> connections_ GUARDED_BY(mutex_);
};

}  // namespace skerry::agent
