#include "net/ingress/proxy_main.h"

#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>

#include <iostream>

#include "lib/base/log.h"
#include "lib/http/system_cas.h"
#include "lib/os/file_version.h"
#include "lib/os/files.h"
#include "lib/os/sandbox.h"
#include "lib/os/signals.h"
#include "lib/tls/policy.h"
#include "net/ingress/access_log.h"
#include "net/ingress/control_channel.h"
#include "net/ingress/proxy.h"
#include "net/ingress/setup_builder.h"

namespace skerry::ingress {
namespace {

constexpr int kReadyFilePollMs = 200, kDrainPollMs = 1000;
// For the replies to the datagrams that a draining proxy has already forwarded.
constexpr seconds kUdpDrainTime{2};

struct ProxyArguments {
  std::string identity, access_log_file, ready_file;
  std::vector<std::string> procs_files;
  tls_policy::Settings tls;
};

ProxyArguments parse_proxy_arguments(const std::vector<std::string>& args) {
  ProxyArguments parsed;
  for (const std::string& arg : args) {
    const std::string value = arg.substr(arg.find('=') + 1);
    if (arg.starts_with("identity=")) parsed.identity = value;
    if (arg.starts_with("access-log=")) parsed.access_log_file = value;
    if (arg.starts_with("ready=")) parsed.ready_file = value;
    if (arg.starts_with("procs=")) parsed.procs_files.push_back(value);
    if (arg == "tls13") parsed.tls.requires_tls13 = true;
    if (arg == "legacy-ciphers") parsed.tls.allows_legacy_ciphers = true;
  }
  return parsed;
}

class ProxyMain {
 public:
  ProxyMain(ProxyArguments arguments, const GuestTranslator& add_guest, os::Broker& broker)
      : arguments_(std::move(arguments)),
        log_writer_(broker.add(access_log_writer(arguments_.access_log_file))),
        ready_file_version_(broker.add_reader([this] { return os::file_version(arguments_.ready_file); })),
        builder_(add_guest, broker.add_reader(http::read_system_cas)) {}

  void run() {
    const sigset_t stop = os::stop_signals();
    const os::Fd signals(::signalfd(-1, &stop, SFD_CLOEXEC));
    while (!draining_since_ || continue_draining()) {
      // A node connects before it becomes ready, so the file is read before the socket is polled.
      const bool replaced = !node_ && !draining_since_ && is_another_skerry_ready();
      pollfd fds[] = {{signals.get(), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}, {node_.get(), POLLIN, 0}};
      if (::poll(fds, std::size(fds), replaced ? 0 : poll_timeout_ms()) < 0) continue;
      if (fds[0].revents != 0) return;
      if (fds[1].revents != 0) {
        node_.reset(::accept4(STDIN_FILENO, nullptr, nullptr, SOCK_CLOEXEC));
      } else if (fds[2].revents != 0 && !answer_request()) {
        if (!proxy_) return;
        node_.reset();
        ready_version_ = ready_file_version_();
      } else if (replaced && proxy_) {
        drain();
      }
    }
  }

 private:
  int poll_timeout_ms() const { return draining_since_ ? kDrainPollMs : node_ ? -1 : kReadyFilePollMs; }

  bool is_another_skerry_ready() const {
    const std::string version = ready_file_version_();
    return !version.empty() && version != ready_version_;
  }

  void drain() {
    if (draining_since_) return;
    draining_since_ = clock_.mono();
    sockets_.clear();
    if (proxy_) proxy_->drain();
  }

  bool continue_draining() {
    const auto elapsed = clock_.mono() - *draining_since_;
    if (!proxy_ || elapsed >= kMaxDrainTime) return false;
    if (elapsed < kUdpDrainTime) return true;
    proxy_->set_ports({});
    return proxy_->has_connections();
  }

  Status answer_request() {
    Result<ControlMessage> received = receive_control_message(node_.get());
    if (!received) return received.error();
    ControlMessage& request = *received;
    const auto response = handle(request);
    const bool was_large = request.body.contains("rules") || request.body.contains("secrets");
    request = {};
    if (was_large) ::malloc_trim(0);
    if (!response) return send_control_message(node_.get(), json::dump({{"error", response.error().message}}));
    return send_control_message(node_.get(), json::dump(response->body), response->fd.get());
  }

  Result<ControlMessage> handle(ControlMessage& request) {
    const std::string op = json::str(request.body, "op");
    const Port port = port_from_json(json::find(request.body, "port"));
    if (op == "hello") return hello(request.fd);
    if (op == "requests") return requests(request.body);
    if (op == "getSocket") return socket_of(port);
    if (op == "addSocket" && request.fd) sockets_[port] = std::move(request.fd);
    else if (op == "set") TRY(set(request.body));
    else if (op == "drain") drain();
    else return Error(Reason::kBadRequest, "the request \"" + op + "\" is unknown or incomplete");
    return ControlMessage{};
  }

  ControlMessage hello(const os::Fd& log) const {
    if (log) ::dup2(log.get(), STDERR_FILENO);
    const api::IngressSettings& settings = builder_.setup().settings;
    Json ports = Json::array(), ingress_ports = Json::array();
    for (const auto& [port, socket] : sockets_) {
      ports.push_back(port_to_json(port));
      if (is_ingress_port(settings, port)) ingress_ports.push_back(port_to_json(port));
    }
    return {{{"identity", arguments_.identity},
             {"draining", draining_since_.has_value()},
             {"ports", ports},
             {"ingressPorts", ingress_ports}}};
  }

  ControlMessage requests(const Json& request) const {
    const auto& tallies = builder_.setup().tallies;
    const auto it = tallies.find(json::str(request, "service"));
    const MonoTime since = clock_.mono() - seconds(json::integer(request, "seconds"));
    return {(it == tallies.end() ? api::RequestCounts{} : it->second->since(since)).json()};
  }

  Result<ControlMessage> socket_of(Port port) const {
    const auto it = sockets_.find(port);
    if (it == sockets_.end()) return Error(Reason::kNotFound, "port " + std::to_string(port.number) + " is not open");
    return ControlMessage{.fd = os::Fd(::fcntl(it->second.get(), F_DUPFD_CLOEXEC, 0))};
  }

  Status set(const Json& request) {
    const bool is_first = !proxy_;
    if (is_first) {
      const Json& own = json::find(request, "defaultCertificate");
      proxy_ = TRY(Proxy::start({json::str(own, "certificate"), json::str(own, "key")}, log_writer_));
    }
    if (is_first || request.contains("rules") || request.contains("secrets")) {
      builder_.update(request);
      proxy_->set(builder_.setup());
    } else {
      proxy_->set_endpoints(builder_.update_endpoints(json::find(request, "endpoints")));
    }
    if (request.contains("mesh")) TRY(set_mesh(json::find(request, "mesh")));
    if (!request.contains("ports")) return {};
    auto offered = std::exchange(sockets_, {});
    for (const Json& port : json::list_of(request, "ports")) sockets_.insert(offered.extract(port_from_json(port)));
    proxy_->set_ports(sockets_);
    return {};
  }

  Status set_mesh(const Json& value) {
    if (value.is_null()) {
      proxy_->set_mesh(nullptr);
      return {};
    }
    const std::string certificate = json::str(value, "certificate");
    if (certificate != mesh_certificate_) TRY(set_mesh_certificate(mesh_tls_, {certificate, json::str(value, "key")}));
    mesh_certificate_ = certificate;
    const auto mesh = std::make_shared<Mesh>(mesh_tls_);
    mesh->state = policy::MeshState::from_json(json::find(value, "state"));
    proxy_->set_mesh(mesh);
    return {};
  }

  const ProxyArguments arguments_;
  const os::Operation log_writer_;
  const std::function<std::string()> ready_file_version_;
  SystemClock clock_;
  SetupBuilder builder_;
  Mesh mesh_tls_;  // without a state
  std::string mesh_certificate_;
  std::map<Port, os::Fd> sockets_;
  std::unique_ptr<Proxy> proxy_;  // from the first setup on
  os::Fd node_;
  std::string ready_version_;  // when the last node disconnected
  std::optional<MonoTime> draining_since_;
};

}  // namespace

int proxy_main(const std::vector<std::string>& args, const GuestTranslator& add_guest) {
  int listens = 0;
  socklen_t size = sizeof listens;
  if (::getsockopt(STDIN_FILENO, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens == 0) {
    std::cerr << "skerry ingress-proxy: only a server or an agent can start this command\n";
    return 2;
  }
  ProxyArguments arguments = parse_proxy_arguments(args);
  for (const std::string& file : arguments.procs_files)
    if (Status moved = os::write_existing(file, "0"); !moved) LOG_WARN("ingress", moved.error().message);
  tls_policy::set(arguments.tls);
  os::block_signals();
  os::Broker broker;
  ProxyMain proxy(std::move(arguments), add_guest, broker);
  // The log directory may belong to another user.
  Status confined = broker.start({.capabilities = {CAP_DAC_OVERRIDE}});
  if (confined) confined = os::enter_sandbox(os::Helper::kIngress);
  if (!confined) {  // It has no log yet, so this answers the node's `hello`.
    const os::Fd node(::accept4(STDIN_FILENO, nullptr, nullptr, SOCK_CLOEXEC));
    (void)receive_control_message(node.get());
    (void)send_control_message(node.get(), json::dump({{"error", confined.error().message}}));
    return 1;
  }
  proxy.run();
  return 0;
}

}  // namespace skerry::ingress
