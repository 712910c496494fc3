#include "net/ingress/proxy.h"

#include <fcntl.h>
#include <sys/resource.h>

#include <future>

#include "lib/base/log.h"
#include "net/ingress/access_log.h"
#include "net/ingress/ports.h"

namespace skerry::ingress {
namespace {

constexpr size_t kRoomForWires = 64 << 20;

// Half of the descriptors stay for the rest of the process.
size_t room_for_wires() {
  rlimit files{1024, 1024};
  ::getrlimit(RLIMIT_NOFILE, &files);
  return static_cast<size_t>(std::min<rlim_t>(files.rlim_cur / 2, kRoomForWires / Wires::kSocketBytes)) *
         Wires::kSocketBytes;
}

}  // namespace

Proxy::Proxy(http::SslContext own, os::Operation log_writer)
    : log_writer_(std::move(log_writer)),
      board_{Wires(loop_, room_for_wires())},
      reception_(std::make_shared<Reception>(board_, std::move(own))) {}

Proxy::~Proxy() {
  loop_.post([this] { reception_->on_stop(); });
  loop_.stop();
}

Result<std::unique_ptr<Proxy>> Proxy::start(const http::ServerTls& own_certificate, os::Operation log_writer) {
  http::SslContext own = TRY(http::make_server_context(own_certificate));
  std::unique_ptr<Proxy> proxy(new Proxy(std::move(own), std::move(log_writer)));
  TRY(proxy->loop_.start());
  return proxy;
}

void Proxy::set(Setup setup) {
  add_trusted(setup);
  add_log(setup);
  loop_.post([this, next = std::make_shared<Setup>(std::move(setup))] { board_.set(std::move(*next)); });
}

void Proxy::set_endpoints(EndpointChanges changes) {
  loop_.post([this, changes = std::move(changes)] {
    for (const auto& [id, endpoints] : changes) board_.backends[id]->set_endpoints(endpoints);
  });
}

void Proxy::set_mesh(std::shared_ptr<const Mesh> mesh) {
  loop_.post([this, mesh = std::move(mesh)] {
    board_.mesh = mesh;
    board_.wires.apply(mesh.get());
  });
}

void Proxy::set_ports(const std::map<Port, os::Fd>& sockets) {
  auto before = std::exchange(ports_, {});
  for (const auto& [port, socket] : sockets) ports_.insert(before.extract(port));
  for (const auto& entry : before) loop_.post([closed = entry.second.source] { closed->on_stop(); });
  for (const auto& [port, socket] : sockets) {
    if (ports_.contains(port)) continue;
    os::Fd copy(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0));
    if (!copy) {
      LOG_WARN("ingress", "cannot serve port " << port.number << ": too many files are open");
      continue;
    }
    OpenPort& opened = ports_[port];
    opened.fd = copy.get();
    opened.source = port.udp ? make_udp_port(board_, port.number, std::move(copy))
                             : make_tcp_port(board_.wires, *reception_, std::move(copy));
    loop_.post([this, opened] { loop_.add(opened.fd, EPOLLIN, opened.source); });
  }
}

void Proxy::drain() {
  loop_.post([this, ports = ports_] {
    for (const auto& [port, open] : ports) port.udp ? loop_.modify(open.fd, 0) : open.source->on_stop();
    board_.wires.drain();
  });
  std::erase_if(ports_, [](const auto& entry) { return !entry.first.udp; });
}

bool Proxy::has_connections() {
  const auto answer = std::make_shared<std::promise<bool>>();
  auto future = answer->get_future();
  loop_.post([this, answer] { answer->set_value(!board_.wires.empty()); });
  return future.get();
}

// What has not changed stays the same object: connections that were checked against another are not served any more.
void Proxy::add_trusted(Setup& setup) {
  auto before = std::exchange(trusted_, {});
  const auto add = [&](const std::optional<ClientCheck>& check) {
    if (!check || setup.trusted.contains(check->authorities)) return;
    std::string pem;
    for (const std::string& key : check->authorities) pem += setup.authorities[key] + "\n";
    auto& read = trusted_[pem];
    if (!read) read = before[pem] ? before[pem] : read_authorities(pem);
    setup.trusted[check->authorities] = read;
  };
  for (const auto& [name, host] : setup.table->hosts) add(host.clients);
  for (const Door& door : setup.table->doors)
    for (const auto& [name, listener] : door.listeners) add(listener.clients);
}

void Proxy::add_log(Setup& setup) {
  if (!setup.settings.access_log) return;
  if (!log_) {
    if (auto opened = open_access_log(log_writer_)) log_ = *opened;
    else LOG_WARN("ingress", "cannot open the access log: " << opened.error().message);
  }
  setup.log = log_.get();
}

}  // namespace skerry::ingress
