#include "agent/prober.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

#include "base/duration.h"
#include "base/shutdown.h"
#include "base/strings.h"
#include "base/url.h"
#include "grpc/client.h"
#include "grpc/status.h"
#include "http/client.h"

namespace skerry::agent {
namespace {

using std::chrono::steady_clock;
using Outcome = ProbeResult::Kind;

constexpr size_t kMostOutput = 10 << 10;
constexpr int kMostRedirects = 10;

ProbeResult failure(std::string text) { return {Outcome::kFailure, std::move(text)}; }

int left_ms(steady_clock::time_point deadline) {
  auto left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - steady_clock::now()).count();
  return left < 0 ? 0 : static_cast<int>(left);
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
int connect_to(const std::string& host, uint16_t port, steady_clock::time_point deadline, std::string& error) {
  addrinfo hints{}, *list = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  int rc = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list);
  if (rc != 0) {
    error = "dial tcp: lookup " + host + ": " + ::gai_strerror(rc);
    return -1;
  }
  const std::string where = "dial tcp " + url_host(host) + ":" + std::to_string(port);
  int fd = ::socket(list->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd >= 0 && ::connect(fd, list->ai_addr, list->ai_addrlen) != 0) {
    int err = errno;
    if (err == EINPROGRESS) {
      const std::stop_callback cancel(shutdown_token(), [fd] { ::shutdown(fd, SHUT_RDWR); });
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

ProbeResult probe_exec(runtime::Runtime& runtime, const Json& exec, const ProbeTarget& target,
                       std::chrono::milliseconds timeout) {
  const std::vector<std::string> command = json::strings(json::find(exec, "command"));
  auto result = runtime.exec_sync(target.container_id, command, timeout);
  if (!result) {
    if (result.error().is(Reason::kTimeout))
      return failure("command timed out: \"" + join(command, " ") + "\" timed out after " +
                     std::to_string(timeout.count() / 1000) + "s");
    return {Outcome::kUnknown, result.error().message};
  }
  std::string output = result->out + result->err;
  if (output.size() > kMostOutput) output.resize(kMostOutput);
  return {result->exit_code == 0 ? Outcome::kSuccess : Outcome::kFailure, std::move(output)};
}

ProbeResult probe_http(const Json& get, const ProbeTarget& target, std::chrono::milliseconds timeout) {
  auto port = resolve_port(json::find(get, "port"), target.container);
  if (!port) return {Outcome::kUnknown, port.error().message};
  const std::string scheme = to_lower(json::str(get, "scheme", "HTTP"));
  std::string host = json::str(get, "host");
  if (host.empty()) host = target.pod_ip;
  host = url_host(host);
  std::string path = json::str(get, "path", "/");
  if (!path.starts_with('/')) path = "/" + path;
  const std::string origin = scheme + "://" + host + ":" + std::to_string(*port);
  http::ClientRequest request;
  request.url = origin + path;
  request.timeout = timeout;
  request.connect_timeout = timeout;
  request.max_body_bytes = 1 << 20;
  request.headers.add("User-Agent", "kube-probe/1.36");
  request.headers.add("Accept", "*/*");
  request.headers.add("Connection", "close");
  for (auto& h : json::array_or_empty(json::find(get, "httpHeaders"))) {
    const std::string name = json::str(h, "name");
    if (http::equal_ignoring_case(name, "Host") || http::equal_ignoring_case(name, "User-Agent") ||
        http::equal_ignoring_case(name, "Accept"))
      request.headers.set(name, json::str(h, "value"));
    else request.headers.add(name, json::str(h, "value"));
  }
  http::ClientOptions options;
  options.tls.insecure = true;  // a probe asks whether it lives, not who it is
  options.max_idle_connections = 0;
  http::Client client(std::move(options));
  const std::stop_callback cancel(shutdown_token(), [&client] { client.stop(); });
  const auto deadline = steady_clock::now() + timeout;
  for (int hops = 0;; ++hops) {
    auto response = client.send(request);
    if (!response) {
      std::string message = response.error().message;
      if (response.error().is(Reason::kTimeout))
        message = "context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
      if (const std::string said = request.method + " " + request.url + ": "; message.starts_with(said))
        message.erase(0, said.size());
      return failure("Get \"" + request.url + "\": " + message);
    }
    if (response->status >= 300 && response->status < 400 && response->headers.has("Location")) {
      std::string to(response->headers.get("Location"));
      if (to.starts_with("/")) to = request.url.substr(0, request.url.find('/', request.url.find("://") + 3)) + to;
      // A redirect elsewhere counts as success, as the server itself has answered.
      const auto next = Url::parse(to), last = Url::parse(request.url);
      if (!next || !last || next->host != last->host) return {Outcome::kSuccess, "Probe terminated redirects"};
      if (hops >= kMostRedirects) return failure("Get \"" + to + "\": stopped after 10 redirects");
      // Without what stands before an '@': the pod must not lead its node to another host.
      request.url = next->scheme + "://" + next->authority() + next->path + next->query;
      request.timeout = std::chrono::milliseconds(std::max(1, left_ms(deadline)));
      continue;
    }
    if (response->status >= 200 && response->status < 400) return {Outcome::kSuccess, ""};
    return failure("HTTP probe failed with statuscode: " + std::to_string(response->status));
  }
}

ProbeResult probe_tcp(const Json& tcp, const ProbeTarget& target, std::chrono::milliseconds timeout) {
  auto port = resolve_port(json::find(tcp, "port"), target.container);
  if (!port) return {Outcome::kUnknown, port.error().message};
  std::string host = json::str(tcp, "host"), error;
  Socket s(connect_to(host.empty() ? target.pod_ip : host, *port, steady_clock::now() + timeout, error));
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
  const std::string late = "timeout: failed to connect service \"" + where + "\" within " +
                           std::to_string(timeout.count() / 1000) + "s: context deadline exceeded";
  std::string error;
  Socket s(connect_to(target.pod_ip, port, deadline, error));
  if (s.fd < 0) return failure(late);
  const std::stop_callback cancel(shutdown_token(), [&s] { ::shutdown(s.fd, SHUT_RDWR); });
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

Result<uint16_t> resolve_port(const Json& port, const Json& container) {
  int64_t n = 0;
  if (port.is_number_integer()) n = port.get<int64_t>();
  if (port.is_string()) {
    const auto& name = port.get_ref<const std::string&>();
    for (auto& p : json::array_or_empty(json::find(container, "ports")))
      if (json::str(p, "name") == name) n = json::integer(p, "containerPort");
    if (n == 0) n = parse_int(name).value_or(0);
    if (n == 0) return Error(Reason::kInvalid, "couldn't find port: " + name);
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
  return {Outcome::kUnknown, "missing probe handler"};
}

}  // namespace skerry::agent
