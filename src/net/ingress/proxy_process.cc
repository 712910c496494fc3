#include "net/ingress/proxy_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/tls.h"
#include "lib/os/file_version.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/unix_socket.h"
#include "lib/tls/policy.h"

namespace skerry::ingress {
namespace {

constexpr char kOwnExecutable[] = "/proc/self/exe";
constexpr timeval kControlTimeout{30, 0};
constexpr seconds kProxyStopTimeout{3};

std::string control_directory(const std::string& run_dir) { return run_dir + "/ingress"; }

struct ProcessId {
  uint64_t start_time = 0;
  pid_t pid = 0;
  auto operator<=>(const ProcessId&) const = default;
};

ProcessId process_of_socket(std::string_view path) {
  const auto parts = split(path.substr(path.rfind('/') + 1), '-');
  if (parts.size() != 2) return {};
  return {static_cast<uint64_t>(parse_int(parts[1]).value_or(0)), static_cast<pid_t>(parse_int(parts[0]).value_or(0))};
}

std::vector<std::string> control_sockets(const std::string& run_dir) {
  const std::string directory = control_directory(run_dir);
  std::vector<std::string> paths = os::list_directory(directory).value_or(std::vector<std::string>());
  for (std::string& path : paths) path.insert(0, directory + "/");
  std::ranges::sort(paths, {}, process_of_socket);
  return paths;
}

void end_process_of_socket(const std::string& path) {
  const ProcessId id = process_of_socket(path);
  if (id.pid > 1 && id.start_time != 0 && os::process_start_time(id.pid) == id.start_time) {
    if (!os::end_process(id.pid, kProxyStopTimeout)) LOG_WARN("ingress", "proxy process " << id.pid << " did not exit");
    ::waitpid(id.pid, nullptr, WNOHANG);  // It is our child unless an earlier Skerry started it.
  }
  (void)os::remove_file(path);
}

// The variables that tell OpenSSL where the host's CAs are. The proxy gets no others, because they may hold tokens.
std::vector<std::string> proxy_environment() {
  std::vector<std::string> environment;
  for (const char* name : {"SSL_CERT_FILE", "SSL_CERT_DIR"})
    if (const char* value = std::getenv(name)) environment.push_back(std::string(name) + "=" + value);
  return environment;
}

// A proxy keeps the CAs that it has loaded, so a restart of Skerry must replace it if they have changed.
std::string system_cas_version() {
  std::vector<std::string> paths{http::system_ca_file()};
  for (const std::string& variable : proxy_environment()) paths.push_back(variable.substr(variable.find('=') + 1));
  std::string version;
  for (const std::string& path : paths)
    version += ":" + path + "@" + (os::is_directory(path + "/") ? os::file_version(path) : os::content_version(path));
  return version;
}

std::vector<std::string> tls_arguments() {
  std::vector<std::string> arguments;
  if (tls_policy::get().requires_tls13) arguments.emplace_back("tls13");
  if (tls_policy::get().allows_legacy_ciphers) arguments.emplace_back("legacy-ciphers");
  return arguments;
}

// A running process keeps the inode of its executable in use, so no other file can have that number.
std::string proxy_identity(const ProxyOptions& options) {
  struct stat executable {};
  ::stat(kOwnExecutable, &executable);
  return std::to_string(executable.st_dev) + ":" + std::to_string(executable.st_ino) + ":" + options.access_log_file +
         system_cas_version() + ":" + join(tls_arguments(), ",");
}

}  // namespace

ProxyProcess::ProxyProcess(std::string socket_path, os::Fd socket, std::function<void()> on_failure)
    : socket_path_(std::move(socket_path)),
      pid_(process_of_socket(socket_path_).pid),
      socket_(std::move(socket)),
      stop_(::eventfd(0, EFD_CLOEXEC)),
      on_failure_(std::move(on_failure)) {
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket_.get(), SOL_SOCKET, option, &kControlTimeout, sizeof kControlTimeout);
}

ProxyProcess::~ProxyProcess() {
  ::eventfd_write(stop_.get(), 1);
  log_thread_.join();
}

// The node connects first, so that a process whose node dies before the first setup notices that and exits.
Result<ProxyProcess::Pointer> ProxyProcess::start(const ProxyOptions& options,
                                                  const std::function<void()>& on_failure) {
  const std::string directory = control_directory(options.run_dir), unnamed = directory + "/starting";
  TRY(os::make_dirs(directory, 0700));
  auto listener = os::listen_unix(unnamed, SOCK_STREAM);
  if (!listener) return listener.error();
  auto socket = os::connect_unix(unnamed, SOCK_STREAM);
  if (!socket) return socket.error();
  os::SpawnOptions spawn;
  spawn.program = kOwnExecutable;
  spawn.argv = {"skerry", kProxyCommand, "identity=" + proxy_identity(options), "ready=" + options.ready_file,
                "access-log=" + options.access_log_file};
  for (const std::string& file : options.procs_files()) spawn.argv.push_back("procs=" + file);
  for (const std::string& argument : tls_arguments()) spawn.argv.push_back(argument);
  spawn.env = proxy_environment();
  spawn.stdin_fd = listener->get();
  spawn.new_session = true;
  const pid_t pid = TRY(os::spawn(spawn));
  listener->reset();
  const std::string path = directory + "/" + std::to_string(pid) + "-" + std::to_string(os::process_start_time(pid));
  Pointer process(new ProxyProcess(path, std::move(*socket), on_failure));
  Status started = os::rename_file(unnamed, path);
  if (started) started = process->greet(options);
  if (started) return process;
  process->end();
  return started.error();
}

std::vector<ProxyProcess::Pointer> ProxyProcess::find_all(const ProxyOptions& options,
                                                          const std::function<void()>& on_failure) {
  std::vector<Pointer> found;
  for (const std::string& path : control_sockets(options.run_dir)) {
    auto socket = os::connect_unix(path, SOCK_STREAM);
    if (!socket) {
      (void)os::remove_file(path);
      continue;
    }
    Pointer process(new ProxyProcess(path, std::move(*socket), on_failure));
    if (const Status greeted = process->greet(options)) {
      found.push_back(std::move(process));
    } else {
      LOG_WARN("ingress", "ending proxy process " << process->pid() << ": " << greeted.error().message);
      process->end();
    }
  }
  return found;
}

Status ProxyProcess::greet(const ProxyOptions& options) {
  int ends[2];
  if (!stop_ || ::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return errno_error("create a pipe", errno);
  const auto log = std::make_shared<os::Fd>(ends[0]);
  const os::Fd write_end(ends[1]);
  const ControlMessage hello = TRY(call(R"({"op":"hello"})", write_end.get()));
  is_this_version = json::str(hello.body, "identity") == proxy_identity(options);
  draining = json::boolean(hello.body, "draining");
  for (const Json& port : json::list_of(hello.body, "ports")) ports.insert(port_from_json(port));
  for (const Json& port : json::list_of(hello.body, "ingressPorts")) ingress_ports.insert(port_from_json(port));
  log_thread_ = Thread("ingress-log", [this, log] { copy_log(*log); });
  return {};
}

// Only the process has the other end of the pipe, so the pipe ends when the process does.
void ProxyProcess::copy_log(const os::Fd& log) {
  while (true) {
    pollfd fds[] = {{log.get(), POLLIN, 0}, {stop_.get(), POLLIN, 0}};
    if (::poll(fds, std::size(fds), -1) < 0) continue;
    if (fds[0].revents == 0) return;
    char text[4096];
    const ssize_t size = ::read(log.get(), text, sizeof text);
    if (size <= 0) return fail();
    for (const std::string_view line : split(trim({text, static_cast<size_t>(size)}), '\n'))
      LOG_WARN("ingress", "proxy process " << pid_ << ": " << line);
  }
}

void ProxyProcess::fail() {
  if (!failed_.exchange(true)) on_failure_();
}

Result<ControlMessage> ProxyProcess::call(std::string_view request, int fd) {
  if (failed_) return Error(Reason::kServiceUnavailable, "the proxy process has exited or does not respond");
  const Status sent = send_control_message(socket_.get(), request, fd);
  if (!sent && sent.error().is(Reason::kRequestEntityTooLarge)) return sent.error();  // Nothing was sent.
  Result<ControlMessage> response = sent ? receive_control_message(socket_.get()) : sent.error();
  if (!response) fail();
  else if (response->body.contains("error")) return internal_error(json::str(response->body, "error"));
  return response;
}

void ProxyProcess::end() {
  failed_ = true;
  end_process_of_socket(socket_path_);
}

// A socket that accepts no connection is left over, perhaps from another boot.
void end_proxy_processes(const std::string& run_dir) {
  for (const std::string& path : control_sockets(run_dir))
    if (os::connect_unix(path, SOCK_STREAM)) end_process_of_socket(path);
  (void)os::remove_tree(control_directory(run_dir));
}

}  // namespace skerry::ingress
