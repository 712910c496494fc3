#include "lib/os/broker.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <set>
#include <thread>

#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/privileges.h"
#include "lib/os/signals.h"

namespace skerry::os {
namespace {

constexpr size_t kLargestBrokerMessage = 16 << 20;
constexpr std::string_view kBrokerName = "skerry-broker";
// The last byte of a response is this, or the Reason of an error.
constexpr char kOperationSucceeded = 127;

// Otherwise a search for the helper's command line would find two processes.
void name_broker() {
  ::prctl(PR_SET_NAME, kBrokerName.data());
  const std::string command_line = read_file("/proc/self/cmdline").value_or("");
  char* const arguments = program_invocation_name;
  if (command_line.size() <= kBrokerName.size() || std::strcmp(command_line.c_str(), arguments) != 0) return;
  std::memset(arguments, 0, command_line.size());
  kBrokerName.copy(arguments, kBrokerName.size());
}

// Others notice the helper's exit by its descriptors.
void close_all_but(const std::set<int>& kept) {
  for (const std::string& name : list_directory("/proc/self/fd").value_or(std::vector<std::string>()))
    if (const int fd = static_cast<int>(parse_int(name).value_or(-1)); !kept.contains(fd)) ::close(fd);
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) (void)::open("/dev/null", O_RDWR);
}

[[noreturn]] void exit_without_broker() {
  constexpr std::string_view kMessage = "exiting, because its broker process has ended\n";
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kMessage.data(), kMessage.size());
  ::_exit(1);
}

// A signal handler can reach only globals.
volatile sig_atomic_t g_broker_pid = 0;

// The helper can have other children, if a script has started them and then executed it.
void on_child_exit(int, siginfo_t* child, void*) {
  if (child->si_pid == g_broker_pid) exit_without_broker();
}

}  // namespace

struct Broker::Channel {
  Operation operation;
  Mutex mutex;  // Held for a whole call.
  Fd helper_end, broker_end;

  Result<SocketMessage> call(std::string_view request) {
    const MutexLock lock(mutex);
    if (!helper_end) return operation(request);
    if (request.size() > kLargestBrokerMessage)
      return Error(Reason::kRequestEntityTooLarge, "the request is too large");
    const Status sent = send_message(helper_end.get(), request);
    Result<SocketMessage> response = sent ? receive_message(helper_end.get(), kLargestBrokerMessage) : sent.error();
    // Whether the operation has run is unknown, and the next response could be taken for another one's.
    if (!response) exit_without_broker();
    const char outcome = response->bytes.back();
    response->bytes.pop_back();
    if (outcome != kOperationSucceeded) return Error(static_cast<Reason>(outcome), response->bytes);
    return response;
  }

  Status answer() const {
    const Result<SocketMessage> request = receive_message(broker_end.get(), kLargestBrokerMessage);
    if (!request) return request.error();
    Result<SocketMessage> response = operation(request->bytes);
    if (response && response->bytes.size() >= kLargestBrokerMessage)
      response = Error(Reason::kRequestEntityTooLarge, "the response is too large");
    if (response) return send_message(broker_end.get(), response->bytes + kOperationSucceeded, response->fd.get());
    return send_message(broker_end.get(), response.error().message + static_cast<char>(response.error().reason));
  }
};

Result<SocketMessage> empty_response(const Status& status) {
  if (!status) return status.error();
  return SocketMessage();
}

Operation Broker::add(Operation operation) {
  const std::shared_ptr<Channel> channel = channels_.emplace_back(std::make_shared<Channel>());
  channel->operation = std::move(operation);
  return [channel](std::string_view request) { return channel->call(request); };
}

std::function<std::string()> Broker::add_reader(std::function<std::string()> read) {
  return [call = add([read = std::move(read)](std::string_view) { return SocketMessage{read()}; })] {
    const Result<SocketMessage> response = call("");
    return response ? response->bytes : "";
  };
}

Status Broker::start(const Options& options) {
  for (const auto& channel : channels_) {
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return errno_error("socketpair", errno);
    channel->helper_end.reset(ends[0]);
    channel->broker_end.reset(ends[1]);
  }
  struct sigaction action {};
  action.sa_sigaction = on_child_exit;
  action.sa_flags = SA_SIGINFO | SA_NOCLDSTOP | SA_RESTART;
  ::sigaction(SIGCHLD, &action, nullptr);
  const pid_t helper = ::getpid(), pid = ::fork();
  if (pid < 0) return errno_error("start the broker process", errno);
  if (pid == 0) run(options, helper);
  g_broker_pid = pid;
  for (const auto& channel : channels_) {
    channel->broker_end.reset();
    // The socket stays open until this process exits, because the broker exits when it closes.
    (void)::fcntl(channel->helper_end.get(), F_DUPFD_CLOEXEC, 0);
  }
  return {};
}

void Broker::run(const Options& options, pid_t helper) const {
  block_signals();  // When the whole cgroup is stopped, the helper still needs it.
  name_broker();
  std::set<int> kept{options.lock};
  for (const auto& channel : channels_) kept.insert(channel->broker_end.get());
  for (const auto& channel : channels_) channel->helper_end.reset();
  close_all_but(kept);
  if (options.prepare) options.prepare();
  protect_process();
  if (!keep_capabilities(options.capabilities)) ::_exit(1);
  for (const auto& channel : channels_)
    std::thread([channel] {
      while (channel->answer()) continue;
      ::_exit(0);
    }).detach();
  const sigset_t stop = stop_signals();
  pollfd events[] = {{channels_.front()->broker_end.get(), 0, 0}, {::signalfd(-1, &stop, 0), POLLIN, 0}};
  for (;;) {
    if (::poll(events, std::size(events), -1) < 0) continue;
    if (events[0].revents != 0 || ::getppid() != helper) ::_exit(0);
    signalfd_siginfo signal{};
    if (::read(events[1].fd, &signal, sizeof signal) > 0 && signal.ssi_signo == SIGTERM) ::kill(helper, SIGTERM);
  }
}

}  // namespace skerry::os
