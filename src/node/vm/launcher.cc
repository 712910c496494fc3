#include "node/vm/launcher.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

#include "lib/os/files.h"
#include "lib/os/privileges.h"
#include "lib/os/resident_memory.h"
#include "lib/os/socket_address.h"
#include "node/vm/disk_receiver.h"
#include "node/vm/launch_plan.h"
#include "node/vm/machine_disks.h"
#include "node/vm/monitor.h"

namespace skerry::vm {
namespace {

constexpr uint16_t kDhcpServerPort = 67, kDhcpClientPort = 68;
constexpr int kIdleAfterMs = 1000;
constexpr size_t kKeptErrorOutput = 2048;
// A guest that is still booting misses the button, so it is pressed again.
constexpr unsigned kPowerButtonPeriodSeconds = 10;

void print_line(const std::string& text) {
  (void)os::write_all(STDERR_FILENO, "skerry: " + text + (isatty(STDERR_FILENO) != 0 ? "\r\n" : "\n"));
}

// The guest does its own echoing and ends its own lines.
void make_terminal_raw() {
  termios terminal{};
  if (tcgetattr(STDOUT_FILENO, &terminal) != 0) return;
  cfmakeraw(&terminal);
  terminal.c_oflag = 0;
  tcsetattr(STDOUT_FILENO, TCSANOW, &terminal);
}

Result<os::Fd> open_dhcp_socket() {
  os::Fd dhcp(socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  const os::SocketAddress any(IpAddress::v4(0), kDhcpServerPort);
  // A checksum would be left to the guest's device to complete, and older DHCP clients then drop the packet.
  if (!dhcp || setsockopt(dhcp.get(), SOL_SOCKET, SO_BINDTODEVICE, kTapName, strlen(kTapName)) != 0 ||
      setsockopt(dhcp.get(), SOL_SOCKET, SO_BROADCAST, &on, sizeof on) != 0 ||
      setsockopt(dhcp.get(), SOL_SOCKET, SO_NO_CHECK, &on, sizeof on) != 0 ||
      bind(dhcp.get(), any.get(), any.size()) != 0)
    return errno_error("listen for the guest's DHCP requests", errno);
  return dhcp;
}

[[noreturn]] void execute_qemu(Arguments& arguments, const std::vector<os::Fd>& inherited, int error_output) {
  for (const os::Fd& fd : inherited) fcntl(fd.get(), F_SETFD, 0);
  dup2(error_output, STDERR_FILENO);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  std::vector<char*> argv;
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  char* no_variables[] = {nullptr};
  execve(argv[0], argv.data(), no_variables);
  (void)os::write_all(STDERR_FILENO, errno_error("execute " + arguments[0], errno).message + "\n");
  _exit(127);
}

class Machine {
 public:
  explicit Machine(Lease lease) : lease_(std::move(lease)) {}

  Status start(const LaunchPlan& plan) {
    auto disks = open_machine_disks(plan, print_line);
    if (!disks) return disks.error();
    TRY(os::keep_capabilities({}));
    auto dhcp = open_dhcp_socket();
    if (!dhcp) return dhcp.error();
    dhcp_ = std::move(*dhcp);

    int monitor[2], errors[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, monitor) != 0 || pipe2(errors, O_CLOEXEC) != 0)
      return errno_error("connect to QEMU", errno);
    monitor_socket_.reset(monitor[0]);
    disks->files.emplace_back(monitor[1]);
    errors_.reset(errors[0]);
    const os::Fd error_output(errors[1]);
    Arguments arguments = plan.qemu;
    const Arguments disk_options = TRY(disk_arguments(disks->attached, plan.disk_bus, plan.board));
    for (const Arguments& more : {disk_options, monitor_arguments(monitor[1])})
      arguments.insert(arguments.end(), more.begin(), more.end());

    TRY(watch_signals());
    qemu_ = fork();
    if (qemu_ < 0) return errno_error("start QEMU", errno);
    if (qemu_ == 0) execute_qemu(arguments, disks->files, error_output.get());
    monitor_ = Monitor(disks->grow_boot_disk_to);
    send_to_monitor(Monitor::first_commands());
    return {};
  }

  // Returns QEMU's exit code.
  int supervise() {
    for (;;) {
      pollfd ready[] = {{signals_.get(), POLLIN, 0},
                        {dhcp_.get(), POLLIN, 0},
                        {monitor_socket_.get(), POLLIN, 0},
                        {errors_.get(), POLLIN, 0}};
      if (poll(ready, std::size(ready), kIdleAfterMs) == 0) {
        os::release_resident_memory();
        poll(ready, std::size(ready), -1);
      }
      if (ready[1].revents != 0) answer_guest();
      if (ready[2].revents != 0) answer_monitor();
      if (ready[3].revents != 0) forward_errors();
      if (ready[0].revents == 0) continue;
      if (const std::optional<int> code = handle_signal()) return *code;
    }
  }

  const std::string& failure() const { return monitor_.failure(); }
  const std::string& last_errors() const { return last_errors_; }

 private:
  Status watch_signals() {
    sigset_t watched;
    sigemptyset(&watched);
    for (const int number : {SIGTERM, SIGALRM, SIGCHLD}) sigaddset(&watched, number);
    sigprocmask(SIG_BLOCK, &watched, nullptr);
    signals_.reset(signalfd(-1, &watched, SFD_CLOEXEC));
    return signals_ ? Status() : errno_error("signalfd", errno);
  }

  std::optional<int> handle_signal() {
    signalfd_siginfo signal{};
    if (read(signals_.get(), &signal, sizeof signal) != sizeof signal) return std::nullopt;
    if (signal.ssi_signo != SIGCHLD) {
      send_to_monitor(Monitor::power_button());
      alarm(kPowerButtonPeriodSeconds);
      return std::nullopt;
    }
    int status = 0;
    if (waitpid(qemu_, &status, WNOHANG) != qemu_) return std::nullopt;
    while (errors_) forward_errors();
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  }

  void send_to_monitor(const std::string& commands) const {
    (void)send(monitor_socket_.get(), commands.data(), commands.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  }

  void answer_monitor() {
    const Monitor::Reaction reaction = monitor_.read(read_some(monitor_socket_));
    for (const std::string& message : reaction.messages) print_line(message);
    if (reaction.commands.empty()) return;
    send_to_monitor(reaction.commands);
  }

  // Closes `source` at its end.
  static std::string read_some(os::Fd& source) {
    char buffer[1024];
    const ssize_t size = read(source.get(), buffer, sizeof buffer);
    if (size > 0) return {buffer, static_cast<size_t>(size)};
    source.reset();
    return "";
  }

  void forward_errors() {
    const std::string text = read_some(errors_);
    (void)os::write_all(STDERR_FILENO, text);
    last_errors_ += text;
    if (last_errors_.size() > kKeptErrorOutput) last_errors_.erase(0, last_errors_.size() - kKeptErrorOutput);
  }

  void answer_guest() const {
    char request[1500];
    const ssize_t size = recv(dhcp_.get(), request, sizeof request, 0);
    const auto reply = size > 0 ? answer_dhcp({request, static_cast<size_t>(size)}, lease_) : std::nullopt;
    if (!reply) return;
    const os::SocketAddress to(reply->is_broadcast ? IpAddress::v4(UINT32_MAX) : lease_.address.address,
                               kDhcpClientPort);
    (void)sendto(dhcp_.get(), reply->packet.data(), reply->packet.size(), 0, to.get(), to.size());
  }

  const Lease lease_;
  os::Fd signals_, dhcp_, monitor_socket_, errors_;
  Monitor monitor_{0};
  pid_t qemu_ = 0;
  std::string last_errors_;
};

int fail_launch(const Error& error) {
  print_line(error.message);
  (void)os::write_existing(kTerminationLog, error.message);
  return 1;
}

}  // namespace

bool is_launcher(int argc, char** argv) { return argc == 3 && strcmp(argv[1], kLauncherCommand) == 0; }

int launcher_main(char** argv) {
  prctl(PR_SET_NAME, "skerry-vm");
  // Process 1 gets no signal for which it has no handler. Until QEMU runs, there is nothing to shut down.
  signal(SIGTERM, [](int) { _exit(128 + SIGTERM); });
  const Result<LaunchPlan> plan = decode_plan(argv[2]);
  if (!plan) return fail_launch(plan.error());
  if (plan->is_import) {
    const Status dropped = os::keep_capabilities({});
    return dropped ? receive_disk(kBootDiskPath) : fail_launch(dropped.error());
  }
  make_terminal_raw();
  Machine machine(plan->lease);
  if (const Status started = machine.start(*plan); !started) return fail_launch(started.error());
  const int code = machine.supervise();
  if (!machine.failure().empty()) return fail_launch(internal_error(machine.failure()));
  if (code != 0) (void)os::write_existing(kTerminationLog, machine.last_errors());
  return code;
}

}  // namespace skerry::vm
