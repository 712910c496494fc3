#include "net/ingress/supervisor.h"

#include <algorithm>

#include "lib/base/hash.h"
#include "lib/base/log.h"
#include "net/ingress/sockets.h"

namespace skerry::ingress {
namespace {

constexpr size_t kMostPorts = 1000;

std::string port_request(const char* op, Port port) { return json::dump({{"op", op}, {"port", port_to_json(port)}}); }

// The parts of an update are JSON text already.
void append_member(std::string& object, std::string_view name, std::string_view value) {
  object.pop_back();
  object.append(",\"").append(name).append("\":").append(value).append("}");
}

std::string set_request(std::string_view endpoints, std::string_view mesh) {
  std::string request = R"({"op":"set"})";
  append_member(request, "endpoints", endpoints);
  if (!mesh.empty()) append_member(request, "mesh", mesh);
  return request;
}

}  // namespace

Supervisor::Supervisor(ProxyOptions options, std::function<Result<http::ServerTls>()> default_certificate,
                       std::function<void()> on_failure)
    : options_(std::move(options)),
      default_certificate_(std::move(default_certificate)),
      on_failure_(std::move(on_failure)),
      processes_(ProxyProcess::find_all(options_, on_failure_)) {
  for (const auto& process : processes_)
    if (process->is_this_version && !process->draining) current_ = process.get();
}

bool Supervisor::has_processes() {
  const MutexLock lock(mutex_);
  return !processes_.empty();
}

std::optional<std::set<uint16_t>> Supervisor::inherited_ports() {
  const MutexLock lock(mutex_);
  std::optional<std::set<uint16_t>> ports;
  for (const auto& process : processes_) {
    if (process->draining || process->has_failed()) continue;
    if (!ports) ports.emplace();
    for (const Port port : process->ingress_ports) ports->insert(port.number);
  }
  return ports;
}

Result<Supervisor::Refused> Supervisor::serve(const Update& update) {
  const MutexLock lock(mutex_);
  remove_failed();
  Refused refused = open_ports(update.doors);
  Status configured = configure_current(update);
  if (!configured && current_ != nullptr && current_->has_failed()) {  // It has died during this update.
    remove_failed();
    configured = configure_current(update);
  }
  if (!configured) {
    sockets_.clear();  // If no process accepts on a port, clients are refused instead of left waiting.
    return configured.error();
  }
  drain_others(set_request(update.endpoints, update.mesh));
  return refused;
}

Status Supervisor::set_endpoints(std::string_view endpoints, std::string_view mesh) {
  const MutexLock lock(mutex_);
  if (!current_) return Error(Reason::kServiceUnavailable, "no proxy process is serving");
  const std::string request = set_request(endpoints, mesh);
  TRY(current_->call(request));
  drain_others(request);
  return {};
}

void Supervisor::remove_failed() {
  for (auto it = processes_.begin(); it != processes_.end();) {
    ProxyProcess& process = **it;
    if (!process.has_failed()) {
      ++it;
      continue;
    }
    if (process.draining) LOG_INFO("ingress", "the draining proxy process " << process.pid() << " has exited");
    else LOG_WARN("ingress", "proxy process " << process.pid() << " has exited or does not respond; replacing it");
    if (&process == current_) current_ = nullptr;
    process.end();
    it = processes_.erase(it);
  }
}

Supervisor::Refused Supervisor::open_ports(const std::vector<Door>& doors) {
  auto before = std::exchange(sockets_, {});
  for (const Door& door : doors) sockets_.insert(before.extract(door.port));
  Refused refused;
  for (const Door& door : doors) {
    if (sockets_.contains(door.port)) continue;
    auto socket = sockets_.size() < kMostPorts || door.ingresses || door.of_mesh
                      ? inherit_or_open(door.port)
                      : Error(Reason::kBadRequest, "port " + std::to_string(door.port.number) + ": too many are open");
    if (socket) sockets_[door.port] = std::move(*socket);
    else refused[door.port] = socket.error().message;
  }
  return refused;
}

Result<os::Fd> Supervisor::inherit_or_open(Port port) {
  for (const auto& process : processes_) {
    if (!process->ports.contains(port)) continue;
    if (auto response = process->call(port_request("getSocket", port)); response && response->fd)
      return std::move(response->fd);
  }
  return open_port(port);
}

Status Supervisor::configure_current(const Update& update) {
  if (!current_) {
    ProxyProcess::Pointer started = TRY(ProxyProcess::start(options_, on_failure_));
    LOG_INFO("ingress", "started proxy process " << started->pid());
    current_ = processes_.emplace_back(std::move(started)).get();
    rules_digest_ = secrets_digest_ = "";
  }
  std::string request = set_request(update.endpoints, update.mesh);
  if (rules_digest_.empty()) {
    const http::ServerTls own = TRY(default_certificate_());
    append_member(request, "defaultCertificate", json::dump({{"certificate", own.cert_pem}, {"key", own.key_pem}}));
  }
  const std::string rules_digest = hash_with(EVP_sha256(), update.rules);
  const std::string secrets_digest = hash_with(EVP_sha256(), update.secrets);
  if (rules_digest != rules_digest_) append_member(request, "rules", update.rules);
  if (secrets_digest != secrets_digest_) append_member(request, "secrets", update.secrets);

  std::set<Port> ports;
  Json port_list = Json::array();
  for (const auto& [port, socket] : sockets_) {
    if (!current_->ports.contains(port)) TRY(current_->call(port_request("addSocket", port), socket.get()));
    current_->ports.insert(port);
    ports.insert(port);
    port_list.push_back(port_to_json(port));
  }
  append_member(request, "ports", json::dump(port_list));
  TRY(current_->call(request));
  current_->ports = std::move(ports);
  rules_digest_ = rules_digest;
  secrets_digest_ = secrets_digest;
  return {};
}

// A process that fails to respond calls on_failure_, and is removed by the next update.
void Supervisor::drain_others(const std::string& request) {
  size_t others = processes_.size() - 1;
  for (auto it = processes_.begin(); it != processes_.end();) {
    ProxyProcess& process = **it;
    if (&process != current_ && others > kMaxDraining) {
      LOG_WARN("ingress", "ending proxy process " << process.pid() << " and its connections, because more than "
                                                  << kMaxDraining << " are draining");
      process.end();
      it = processes_.erase(it);
      others--;
      continue;
    }
    ++it;
    if (&process == current_) continue;
    if (!process.draining && process.call(R"({"op":"drain"})")) {
      LOG_INFO("ingress", "proxy process " << process.pid() << " is draining");
      process.draining = true;
      process.ports.clear();
    }
    (void)process.call(request);
  }
}

void Supervisor::stop_serving() {
  const MutexLock lock(mutex_);
  sockets_.clear();
  for (const auto& process : processes_) process->end();
  current_ = nullptr;
  processes_.clear();
}

void Supervisor::detach() {
  const MutexLock lock(mutex_);
  sockets_.clear();
  current_ = nullptr;
  processes_.clear();
}

api::RequestCounts Supervisor::requests(const std::string& service, seconds window) {
  const std::string request = json::dump({{"op", "requests"}, {"service", service}, {"seconds", window.count()}});
  api::RequestCounts sum;
  const MutexLock lock(mutex_);
  for (const auto& process : processes_)
    if (const auto response = process->call(request)) sum.add(api::RequestCounts::from_json(response->body));
  return sum;
}

}  // namespace skerry::ingress
