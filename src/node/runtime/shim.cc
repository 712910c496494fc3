#include "node/runtime/shim.h"

#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "lib/os/files.h"
#include "lib/os/resident_memory.h"
#include "node/runtime/shim_impl.h"

namespace skerry::runtime {

namespace {

constexpr size_t kMostStrays = 4096;
constexpr std::chrono::seconds kInitStopTimeout{90};
constexpr int kLostExitCode = 255;
constexpr int kShimIdleAfterMs = 1000;

char g_packet[kMaxShimMessage];

std::vector<pid_t> cgroup_members(const ShimContainer& container) {
  std::string text = container.procs_files.empty() ? "" : os::read_file(container.procs_files[0]).value_or("");
  std::vector<pid_t> pids;
  char* at = text.data();
  for (long pid; (pid = strtol(at, &at, 10)) > 0;) pids.push_back(static_cast<pid_t>(pid));
  return pids;
}

// Without a pid namespace of its own, a container's other processes would outlive its first one.
void kill_cgroup_members(const ShimContainer& container, const std::map<pid_t, ShimOperation>& spared = {}) {
  for (const pid_t pid : cgroup_members(container))
    if (!spared.contains(pid)) kill(pid, SIGKILL);
}

}  // namespace

void ShimConnection::on_event(uint32_t) {
  auto message = receive_shim_message(fd_.get(), g_packet, MSG_DONTWAIT);
  if (message) {
    shim_.handle(*this, *message);
  } else if (errno != EAGAIN || message.error().message == "closed") {
    shim_.closed(*this);
  }
}

void Shim::set_up() {
  enter_pod(args_);
  auto listener = listen_unix(args_.socket, SOCK_SEQPACKET | SOCK_NONBLOCK);
  if (!listener) fail_shim_start(listener.error().message);
  listener_ = std::move(*listener);
  detach_shim();
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  sigaddset(&child, SIGTERM);
  sigprocmask(SIG_BLOCK, &child, nullptr);
  signals_ = os::Fd(signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
  poller_.add(listener_.get(), EPOLLIN, &acceptor_);
  poller_.add(signals_.get(), EPOLLIN, &reaper_);
  if (args_.share_pid) init_pid_ = start_pod_init(args_);
}

// Milliseconds until it has to be called again; -1: not for the time's sake.
int Shim::keep_deadline() {
  if (deadline_ns_ == 0) return -1;
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  const int64_t left_ns = deadline_ns_ - (int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec);
  // The kernel lets a wait be a thousandth longer.
  if (left_ns > 0) return static_cast<int>(std::min<int64_t>(left_ns / 1'000'000 + 1, 60'000));
  int again = -1;
  for (auto& [id, container] : containers_) {
    if (container->pid <= 0 || container->state == ShimContainer::State::kExited) continue;
    again = 100;
    kill_cgroup_members(*container);
    kill(container->pid, SIGKILL);
  }
  return again;
}

int Shim::run() {
  while (!done_ && !is_awaited_by_init()) {
    epoll_event event;  // one at a time: handling one may delete the target of another
    int timeout_ms = keep_deadline();
    if (has_started_container_ && (timeout_ms < 0 || timeout_ms > kShimIdleAfterMs)) timeout_ms = kShimIdleAfterMs;
    int n = epoll_wait(poller_.get(), &event, 1, timeout_ms);
    // The code that starts containers is not needed again for a long time.
    if (n == 0 && std::exchange(has_started_container_, false)) os::release_resident_memory();
    if (n < 0 && errno != EINTR) return 1;
    if (n == 1) static_cast<EventTarget*>(event.data.ptr)->on_event(event.events);
    dead_connections_.clear();
  }
  if (init_pid_ > 0) kill(init_pid_, SIGKILL);
  unlink(args_.socket.c_str());
  return 0;
}

void Shim::accept_one() {
  os::Fd fd(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!fd) return;
  auto connection = std::make_unique<ShimConnection>(*this, std::move(fd));
  ShimConnection* key = connection.get();
  connections_[key] = std::move(connection);
}

void Shim::closed(ShimConnection& connection) {
  for (auto& [pid, operation] : operations_)
    if (operation.connection == &connection) operation.connection = nullptr;
  for (auto& [pid, process] : execs_) {
    if (process.connection != &connection) continue;
    process.connection = nullptr;
    if (process.kill_with_connection) kill_exec(pid);
  }
  if (auto it = containers_.find(connection.attached_to); it != containers_.end()) {
    it->second->detach(&connection);
    if (it->second->stdin_once) it->second->stdin_fd.reset();
  }
  auto it = connections_.find(&connection);
  dead_connections_.push_back(std::move(it->second));
  connections_.erase(it);
}

// The OCI runtime makes the process a session leader. Its children may have process groups of their own.
void Shim::kill_exec(pid_t pid) const {
  kill(-pid, SIGKILL);
  kill(pid, SIGKILL);
  for (const auto& [id, container] : containers_)
    for (const pid_t member : cgroup_members(*container))
      if (getsid(member) == pid) kill(member, SIGKILL);
}

// At the end of a shutdown, the init system sends SIGTERM to all processes, and waits for them.
bool Shim::is_awaited_by_init() const {
  return std::chrono::steady_clock::now() < terminating_until_ && operations_.empty() &&
         std::ranges::none_of(containers_,
                              [](const auto& entry) { return entry.second->state == ShimContainer::State::kRunning; });
}

void Shim::reap() {
  signalfd_siginfo info;
  while (read(signals_.get(), &info, sizeof info) == sizeof info)
    if (info.ssi_signo == SIGTERM && info.ssi_pid == 1)
      terminating_until_ = std::chrono::steady_clock::now() + kInitStopTimeout;
  int status;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
    ended(pid, WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
}

void Shim::ended(pid_t pid, int code) {
  process_ended(pid, code);
  if (operations_.empty()) strays_.clear();  // nobody is left who could name them
}

void Shim::process_ended(pid_t pid, int code) {
  if (auto it = operations_.find(pid); it != operations_.end()) {
    ShimOperation operation = std::move(it->second);
    operations_.erase(it);
    if (operation.op == ShimOp::kCreate) return created(operation, code);
    ShimContainer* container =
        containers_.count(operation.container) ? containers_[operation.container].get() : nullptr;
    if (container && container->state == ShimContainer::State::kExited) kill_cgroup_members(*container, operations_);
    if (operation.op == ShimOp::kExec) return executed(operation, code);
    if (code == 0 && container) return started(operation.connection, *container);
    if (!operation.connection) return;
    auto log = os::read_file(operation.scratch + ".log", 65536);
    return operation.connection->fail(log ? log->substr(0, 8192) : "crun start failed");
  }
  if (auto it = execs_.find(pid); it != execs_.end()) {
    if (it->second.connection) it->second.connection->answer(ShimOp::kExit, {std::to_string(code)});
    execs_.erase(it);
    return;
  }
  for (auto& [id, container] : containers_) {
    if (container->pid != pid || container->state == ShimContainer::State::kExited) continue;
    if (container->started_ns == 0) container->started_ns = wall_clock_ns();
    // A command can end its container, as a preStop hook often does, before crun has reported its start.
    kill_cgroup_members(*container, operations_);
    container->finished(code);
    publish(*container);
    return;
  }
  // An orphan of a container, or what a crun that still runs has started and will name in a moment.
  if (strays_.size() > kMostStrays) strays_.clear();
  strays_[pid] = code;
}

// The exit code of the process that a crun has just named, if it was reaped before that. The process is, or was, our
// child, as crun has ended. So it is the kernel that tells whether it is still there: a number in strays_ may be that
// of an earlier process, and a container that leaves thousands of orphans may have driven the right one out.
std::optional<int> Shim::ended_before(pid_t pid) {
  siginfo_t info;
  if (waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0) return std::nullopt;
  auto stray = strays_.find(pid);
  return stray == strays_.end() ? kLostExitCode : stray->second;
}

void Shim::publish(const ShimContainer& container) {
  for (auto& [key, connection] : connections_) {
    if (connection->subscribed) connection->answer(ShimOp::kEvent, container.describe());
    if (connection->attached_to == container.id)
      connection->answer(ShimOp::kExit, {std::to_string(container.exit_code)});
  }
}

bool is_shim(int argc, char** argv) { return argc > 2 && strcmp(argv[1], "shim") == 0; }

int shim_main(int argc, char** argv) {
  Shim shim(parse_shim_arguments(argc, argv));
  shim.set_up();
  return shim.run();
}

}  // namespace skerry::runtime
