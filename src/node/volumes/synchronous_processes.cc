#include "node/volumes/synchronous_processes.h"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <filesystem>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/durable.h"
#include "lib/os/links.h"
#include "lib/os/process.h"
#include "node/common/files.h"
#include "node/replication/timing.h"
#include "node/volumes/directories.h"

namespace skerry::agent {

using replication::ProcessState;

class CopyProcesses::Connection {
 public:
  // `child` is zero if an earlier run of Skerry started the process.
  Connection(std::string volume, os::Fd socket, pid_t child, std::function<void(const std::string&)> changed)
      : volume_(std::move(volume)),
        socket_(std::move(socket)),
        child_(child),
        changed_(std::move(changed)),
        reader_("volume-copy", [this] { read(); }) {}
  ~Connection() { disconnect(); }

  void disconnect() {
    MutexLock lock(mutex_);
    disconnected_ = true;
    lock.unlock();
    (void)::shutdown(socket_.get(), SHUT_RDWR);
    reader_.join();
  }

  bool has_ended() {
    const MutexLock lock(mutex_);
    return ended_;
  }

  Result<ProcessState> send(replication::Command command) {
    MutexLock lock(mutex_);
    command.serial = ++last_serial_;
    (void)replication::send_packet(socket_.get(), encode(command));  // A failure shows as the end, or as no answer.
    const bool answered = updated_.wait_for(lock.native(), replication::kStallTimeout,
                                            [&] { return ended_ || state_.serial >= command.serial; });
    if (!answered) return Error(Reason::kTimeout, "the process of its copy does not answer; check the node's disk");
    if (state_.serial >= command.serial) return state_;
    return internal_error(output_.empty() ? "the process of its copy has exited" : output_);
  }

 private:
  void read() {
    for (;;) {
      pollfd readable{socket_.get(), POLLIN, 0};
      (void)::poll(&readable, 1, -1);
      const auto packet = replication::receive_packet(socket_.get());
      if (!packet) break;
      if (*packet && take(**packet)) changed_(volume_);
    }
    MutexLock lock(mutex_);
    const bool has_exited = !disconnected_;
    // A process that never ran is tried again by its caller, with a back-off.
    const bool has_run = !state_.executable.empty();
    lock.unlock();
    if (has_exited && child_ != 0) (void)os::wait_for(child_);
    lock.lock();
    ended_ = true;
    lock.unlock();
    updated_.notify_all();
    if (has_exited && has_run) changed_(volume_);
  }

  // Returns whether anything but the serial has changed.
  bool take(const std::string& packet) {
    auto state = replication::decode_state(packet);
    const MutexLock lock(mutex_);
    if (!state) {  // It writes to its standard error only when it cannot start or has crashed.
      output_ = trim(packet);
      if (!state_.executable.empty()) LOG_ERROR("volumes", "the process of " << volume_ << " wrote: " << output_);
      return false;
    }
    if (state->attachment == replication::Attachment::kFenced && state_.attachment != state->attachment)
      LOG_WARN("volumes", "fenced " << volume_ << " and killed its pods: " << state->explanation);
    state_.serial = state->serial;
    const bool has_changed = state_ != *state;
    state_ = std::move(*state);
    updated_.notify_all();
    return has_changed;
  }

  const std::string volume_;
  const os::Fd socket_;
  const pid_t child_;
  const std::function<void(const std::string&)> changed_;
  Mutex mutex_;  // Guards the members from here to `output_`.
  ConditionVariable updated_;
  uint64_t last_serial_ = 0;
  ProcessState state_;
  bool disconnected_ = false, ended_ = false;
  std::string output_;
  Thread reader_;
};

CopyProcesses::CopyProcesses(const AgentOptions& options, std::function<void(const std::string&)> changed)
    : options_(options),
      root_(std::filesystem::absolute(synchronous_directory_of(options))),
      devices_(os::real_path(options.data_dir + "/volumes")),
      changed_(std::move(changed)) {}

CopyProcesses::~CopyProcesses() { stop(); }

void CopyProcesses::stop() {
  MutexLock lock(mutex_);
  stopped_ = true;
  const auto connections = std::exchange(connections_, {});
  lock.unlock();
  for (const auto& [volume, connection] : connections) connection->disconnect();
}

Result<std::shared_ptr<CopyProcesses::Connection>> CopyProcesses::connection(const std::string& volume,
                                                                             IfAbsent if_absent) {
  const MutexLock lock(mutex_);
  if (stopped_) return Error(Reason::kServiceUnavailable, "the node is stopping");
  if (const auto known = connections_.find(volume); known != connections_.end() && !known->second->has_ended())
    return known->second;
  connections_.erase(volume);
  const std::string directory = root_ + "/" + volume;
  if (auto socket = replication::connect_to_process(directory))
    return connections_[volume] = std::make_shared<Connection>(volume, std::move(*socket), 0, changed_);
  if (if_absent == IfAbsent::kNotFound) return Error(Reason::kNotFound, "no process runs for " + volume);

  if (!exists(directory)) {
    const std::string storage = clean_path(root_ + "/..");
    TRY(make_directories(clean_path(storage + "/.."), 0755));
    TRY(make_directories(directory, 0700));
    for (const std::string& made : {directory, root_, storage}) TRY(os::sync_folder_of(made));
  }
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return errno_error("socketpair", errno);
  os::Fd ours(ends[0]);
  const os::Fd theirs(ends[1]);
  os::SpawnOptions spawn;
  spawn.program = "/proc/self/exe";
  spawn.argv = {"skerry", replication::kProcessCommand, directory, options_.node_name, options_.root_cgroup, devices_};
  spawn.stdin_fd = spawn.stderr_fd = theirs.get();
  spawn.new_session = true;
  const pid_t child = TRY(os::spawn(spawn));
  return connections_[volume] = std::make_shared<Connection>(volume, std::move(ours), child, changed_);
}

Result<ProcessState> CopyProcesses::send(const std::string& volume, replication::Command command, IfAbsent if_absent) {
  const std::shared_ptr<Connection> to = TRY(connection(volume, if_absent));
  command.node_ip = options_.node_ip.get();
  return to->send(std::move(command));
}

Status CopyProcesses::end(const std::string& volume) {
  const auto state = send(volume, {.exit = true}, IfAbsent::kNotFound);
  if (state) return Error(Reason::kServiceUnavailable, volume + " is still mounted");
  return state.error().is(Reason::kNotFound) || state.error().is(Reason::kInternalError) ? Status() : state.error();
}

}  // namespace skerry::agent
