#include "node/pods/prober.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <map>

#include "lib/base/duration.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "node/plugins/grpc/client.h"
#include "node/plugins/grpc/status.h"
#include "node/pods/env.h"
#include "node/pods/http_action.h"

namespace skerry::agent {
namespace {

using std::chrono::steady_clock;
using Outcome = ProbeResult::Kind;

constexpr size_t kMostOutput = 10 << 10;

ProbeResult failure(std::string text) { return {Outcome::kFailure, std::move(text)}; }

// `state` is "unknown", or "failure" if the container has responded.
ProbeResult probe_error(const std::string& state, const std::string& text) {
  return {Outcome::kError, "errored and resulted in " + state + " state: " + text};
}

int left_ms(steady_clock::time_point deadline) {
  auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
  return left < 0 ? 0 : static_cast<int>(std::min<int64_t>(left, INT32_MAX));
}

struct Socket {
  explicit Socket(int f) : fd(f) {}
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  ~Socket() {
    if (fd >= 0) ::close(fd);
  }
  int fd;
};

// A connected socket, or -1 with `error`.
int connect_to(const std::string& host, uint16_t port, steady_clock::time_point deadline, const std::stop_token& cancel,
               std::string& error) {
  addrinfo hints{}, *list = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  int rc = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list);
  if (rc != 0) {
    error = "dial tcp: lookup " + host + ": " + ::gai_strerror(rc);
    return -1;
  }
  const std::string where = "dial tcp " + url_host(host) + ":" + std::to_string(port);
  int fd = ::socket(list->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) error = where + ": socket: " + to_lower(std::strerror(errno));
  if (fd >= 0 && ::connect(fd, list->ai_addr, list->ai_addrlen) != 0) {
    int err = errno;
    if (err == EINPROGRESS) {
      const auto stop = [fd] { ::shutdown(fd, SHUT_RDWR); };
      const std::stop_callback on_shutdown(shutdown_token(), stop), on_cancel(cancel, stop);
      pollfd p{fd, POLLOUT, 0};
      if (::poll(&p, 1, left_ms(deadline)) <= 0) {
        err = ETIMEDOUT;
      } else {
        socklen_t n = sizeof err;
        ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &n);
      }
    }
    if (err != 0) {
      error = err == ETIMEDOUT ? where + ": i/o timeout" : where + ": connect: " + to_lower(std::strerror(err));
      ::close(fd);
      fd = -1;
    }
  }
  ::freeaddrinfo(list);
  return fd;
}

// $(NAME) is replaced by the variable's `value` as it is written; one with `valueFrom` counts as empty.
ProbeResult probe_exec(runtime::Runtime& runtime, const Json& exec, const ProbeTarget& target,
                       std::chrono::milliseconds timeout) {
  std::map<std::string, std::string, std::less<>> values;
  for (const Json& variable : json::list_of(target.container, "env"))
    values[json::str(variable, "name")] = json::str(variable, "value");
  const auto lookup = [&](std::string_view name) {
    const auto found = values.find(name);
    return found == values.end() ? nullptr : &found->second;
  };
  std::vector<std::string> command = json::strings(json::find(exec, "command"));
  for (std::string& argument : command) argument = expand(argument, lookup);
  return run_command(runtime, command, target, timeout);
}

ProbeResult probe_http(const Json& get, const ProbeTarget& target, std::chrono::milliseconds timeout) {
  const auto action = make_http_action(get, target, HttpPurpose::kProbe);
  if (!action) return probe_error("unknown", action.error().message);
  const auto response = send_http_action(*action, timeout, target.cancel);
  if (!response) return failure(response.error().message);
  if (!response->body_error.empty()) return probe_error("failure", response->body_error);
  if (response->status / 100 == 2) return {};
  if (response->status / 100 == 3)
    return {Outcome::kWarning, "Probe terminated redirects, Response body: " + response->body};
  return failure("HTTP probe failed with statuscode: " + std::to_string(response->status));
}

ProbeResult probe_tcp(const Json& tcp, const ProbeTarget& target, std::chrono::milliseconds timeout) {
  auto port = resolve_port(json::find(tcp, "port"), target.container);
  if (!port) return probe_error("unknown", port.error().message);
  std::string host = json::str(tcp, "host"), error;
  Socket s(connect_to(host.empty() ? target.pod_ip : host, *port, steady_clock::now() + timeout, target.cancel, error));
  return s.fd < 0 ? failure(error) : ProbeResult{};
}

constexpr api::Field kHealthQuestion[] = {grpc::field(1, "service", grpc::kString)};
constexpr api::Field kHealthAnswer[] = {grpc::field(1, "status", grpc::kInt32)};
constexpr grpc::Method kHealthCheck{"/grpc.health.v1.Health/Check", grpc::kMessage<kHealthQuestion>,
                                    grpc::kMessage<kHealthAnswer>};

ProbeResult probe_grpc(const Json& action, const ProbeTarget& target, std::chrono::milliseconds timeout) {
  const auto deadline = steady_clock::now() + timeout;
  const auto port = static_cast<uint16_t>(json::integer(action, "port"));
  const std::string where = url_host(target.pod_ip) + ":" + std::to_string(port),
                    service = json::str(action, "service");
  const std::string late = "timeout: failed to connect service \"" + where + "\" within " + format_duration(timeout) +
                           ": context deadline exceeded";
  std::string error;
  Socket s(connect_to(target.pod_ip, port, deadline, target.cancel, error));
  if (s.fd < 0) return failure(late);
  const auto stop = [&s] { ::shutdown(s.fd, SHUT_RDWR); };
  const std::stop_callback on_shutdown(shutdown_token(), stop), on_cancel(target.cancel, stop);
  const auto answer = grpc::call_on(s.fd, where, kHealthCheck, {{"service", service}}, milliseconds(left_ms(deadline)));
  if (!answer) {
    const grpc::Code code = grpc::code_of(answer.error());
    if (code == grpc::Code::kDeadlineExceeded)
      return failure("timeout: health rpc did not complete within " + format_duration(timeout));
    return failure((code == grpc::Code::kUnimplemented
                        ? "error: this server does not implement the grpc health protocol (grpc.health.v1.Health): "
                        : "error: health rpc probe failed: ") +
                   answer.error().message);
  }
  const int64_t status = json::integer(*answer, "status");
  if (status == 1) return {};
  const char* name = status == 2 ? "NOT_SERVING" : status == 3 ? "SERVICE_UNKNOWN" : "UNKNOWN";
  return failure("service unhealthy (responded with " + in_quotes(name) + ")");
}

}  // namespace

Json probe_context(const Json& container) {
  Json context = {{"ports", json::list_of(container, "ports")}};
  // Most commands have no reference, and a container's variables can be large.
  for (const char* probe : {"livenessProbe", "readinessProbe", "startupProbe"})
    for (const std::string& argument : json::strings(json::find(container, {probe, "exec", "command"})))
      if (argument.find("$(") != std::string::npos) context["env"] = json::list_of(container, "env");
  return context;
}

ProbeResult run_command(runtime::Runtime& runtime, const std::vector<std::string>& command, const ProbeTarget& target,
                        std::chrono::milliseconds timeout) {
  const auto result = runtime.exec_sync(target.container_id, command, timeout);
  if (result) {
    const std::string output = (result->out + result->err).substr(0, kMostOutput);
    return {result->exit_code == 0 ? Outcome::kSuccess : Outcome::kFailure, output};
  }
  const Error& error = result.error();
  if (error.is(Reason::kTimeout))
    return failure("command timed out: \"" + join(command, " ") + "\" timed out after " + format_duration(timeout));
  const auto container = runtime.container(target.container_id);
  if (!container || container->state != runtime::ContainerState::kRunning) return {Outcome::kUnknown};
  return probe_error("unknown", error.message);
}

Result<uint16_t> resolve_port(const Json& port, const Json& container) {
  int64_t n = 0;
  if (port.is_number_integer()) n = port.get<int64_t>();
  if (port.is_string()) {
    const auto& name = port.get_ref<const std::string&>();
    for (auto& p : json::array_or_empty(json::find(container, "ports")))
      if (json::str(p, "name") == name) n = json::integer(p, "containerPort");
    if (n == 0) n = parse_int(name).value_or(0);
    if (n == 0) return Error(Reason::kInvalid, "port " + name + " not found");
  }
  if (n < 1 || n > 65535) return Error(Reason::kInvalid, "invalid port number: " + std::to_string(n));
  return static_cast<uint16_t>(n);
}

ProbeResult probe_once(runtime::Runtime& runtime, const Json& handler, const ProbeTarget& target,
                       std::chrono::milliseconds timeout) {
  if (const Json& h = json::find(handler, "exec"); h.is_object()) return probe_exec(runtime, h, target, timeout);
  if (const Json& h = json::find(handler, "httpGet"); h.is_object()) return probe_http(h, target, timeout);
  if (const Json& h = json::find(handler, "tcpSocket"); h.is_object()) return probe_tcp(h, target, timeout);
  if (const Json& h = json::find(handler, "grpc"); h.is_object()) return probe_grpc(h, target, timeout);
  return probe_error("unknown", "missing probe handler");
}

}  // namespace skerry::agent
