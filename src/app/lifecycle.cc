#include "app/lifecycle.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>
#include <thread>

#include "app/memory.h"
#include "base/log.h"
#include "base/strings.h"
#include "network/links.h"
#include "os/files.h"
#include "os/process.h"

namespace skerry::app {
namespace {
sigset_t stop_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (int s : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, s);
  return set;
}
}  // namespace

void block_signals() {
  sigset_t set = stop_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

void wait_interruptibly(const std::function<void()>& work) {
  std::atomic<bool> done{false};
  std::thread worker([&] {
    work();
    done = true;
  });
  const sigset_t set = stop_signals();
  const timespec pause{0, 10'000'000};
  while (!done) {
    const int got = sigtimedwait(&set, nullptr, &pause);
    if (got <= 0 || got == SIGHUP) continue;
    LOG_INFO("app", "stopping on " << (got == SIGTERM ? "SIGTERM" : "SIGINT"));
    notify_service_manager("STOPPING=1");
    ::_exit(0);  // the worker may sit in a connection for long
  }
  worker.join();
}

void wait_for_stop() {
  sigset_t set = stop_signals();
  // Soon after the start, then every minute: a burst's memory goes back when the burst is over.
  timespec pause{5, 0};
  for (;;) {
    int got = sigtimedwait(&set, nullptr, &pause);
    if (got < 0 && errno == EAGAIN) {
      give_back_memory();
      pause.tv_sec = 60;
      continue;
    }
    if (got > 0 && got != SIGHUP) {
      LOG_INFO("app",
               "stopping on " << (got == SIGTERM ? "SIGTERM" : "SIGINT") << "; pods run on while the machine does");
      return;
    }
  }
}

void notify_service_manager(std::string_view state) {
  const char* path = std::getenv("NOTIFY_SOCKET");
  if (path == nullptr || *path == '\0') return;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  size_t size = std::min(std::strlen(path), sizeof address.sun_path - 1);
  std::memcpy(address.sun_path, path, size);
  if (path[0] == '@') address.sun_path[0] = '\0';
  int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  sendto(fd, state.data(), state.size(), MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&address),
         static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size));
  ::close(fd);
}

void serve_until_stopped(const Layout& layout, const std::function<bool()>& ready) {
  sigset_t set = stop_signals();
  const timespec pause{0, 10'000'000};
  bool stop = false;
  while (!stop && !ready()) {
    int got = sigtimedwait(&set, nullptr, &pause);
    stop = got > 0 && got != SIGHUP;
  }
  if (!stop) {
    // For `skerry ready`: whose readiness it is.
    if (auto told =
            os::write_file_atomic(layout.ready_file(), std::to_string(getpid()) + "\n", 0600, os::Durability::kProcess);
        !told)
      LOG_WARN("app", told.error().message);
    notify_service_manager("READY=1");
    wait_for_stop();
  }
  ::unlink(layout.ready_file().c_str());
  notify_service_manager("STOPPING=1");
}

bool machine_goes_down() {
  if (auto level = os::read_file("/run/openrc/softlevel", 64))
    return trim(*level) == "shutdown" || trim(*level) == "reboot";
  if (!os::is_directory("/run/systemd/system")) return false;
  os::SpawnOptions ask;
  ask.argv = {os::exists("/usr/bin/systemctl") ? "/usr/bin/systemctl" : "/bin/systemctl", "is-system-running"};
  const auto answer = os::run_command(ask, std::chrono::seconds(5));
  return answer && trim(answer->output) == "stopping";
}

std::string node_name(const Options& options) {
  std::string name = options.text("node-name");
  if (name.empty()) {
    char host[256] = {};
    gethostname(host, sizeof host - 1);
    name = host;
  }
  return to_lower(name);
}

namespace {
constexpr IpAddress kOutside = IpAddress::v4(0xc0000201);  // 192.0.2.1: any address that is not here will do

bool is_bridge(const std::string& name) { return ::access(("/sys/class/net/" + name + "/bridge").c_str(), F_OK) == 0; }

// Calls `use` with interface and address of those that are up; not loopback, not ours.
void each_address(const std::function<void(const std::string& link, const std::string& ip)>& use) {
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return;
  for (ifaddrs* i = list; i != nullptr; i = i->ifa_next) {
    if (i->ifa_addr == nullptr || i->ifa_addr->sa_family != AF_INET || (i->ifa_flags & IFF_LOOPBACK) ||
        !(i->ifa_flags & IFF_UP))
      continue;
    const std::string name = i->ifa_name;
    if (starts_with(name, "sk") && (ends_with(name, "br") || ends_with(name, "vx"))) continue;
    const in_addr& ip = reinterpret_cast<sockaddr_in*>(i->ifa_addr)->sin_addr;
    use(name, IpAddress::from_bytes({reinterpret_cast<const char*>(&ip), sizeof ip}).str());
  }
  freeifaddrs(list);
}

// On whatever interface it is, loopback among them.
bool can_bind(const IpAddress& ip) {
  const int fd = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  std::memcpy(&address.sin_addr, ip.bytes().data(), sizeof address.sin_addr);
  const bool bound = ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return bound;
}

std::vector<std::string> addresses() {
  std::vector<std::string> all;
  each_address([&](const std::string&, const std::string& ip) { all.push_back(ip); });
  return all;
}

// Of the first interface that has one. For a network without a gateway. `before`, the address of the last time, if any
// has that; where it has gone, that of a bridge (Docker's) is no successor.
std::string first_address(const std::string& before) {
  std::string found;
  each_address([&](const std::string& link, const std::string& ip) {
    if (ip == before || (found.empty() && (before.empty() || !is_bridge(link)))) found = ip;
  });
  return found;
}
}  // namespace

Result<std::string> node_ip(const Options& options, const Layout& layout) {
  const std::string record = layout.agent_dir() + "/node-ip";
  std::string before;
  if (auto text = os::read_file(record, 64)) before = trim(*text);
  auto remember = [&](const std::string& ip) {
    if (ip == before) return;
    if (auto kept = os::write_file_atomic(record, ip + "\n", 0600); !kept) LOG_WARN("app", kept.error().message);
  };
  std::string ip = options.text("node-ip");
  if (!ip.empty()) {
    const std::vector<std::string> here = addresses();
    if (can_bind(TRY(IpAddress::parse_v4(ip)))) {
      remember(ip);
    } else if (ip == before || here.empty()) {
      // Booted without its network: pods run all the same.
      LOG_WARN("app", "this machine does not have the address " << ip << " (node-ip) now; going on with it");
    } else {
      return Error(Reason::kBadRequest,
                   "node-ip: this machine does not have the address " + ip + "; it has " + join(here, ", "));
    }
    return ip;
  }
  auto links = TRY(network::Links::open());
  auto route = links.route_to(kOutside);
  if (route && route->source) {
    ip = route->source.str();
  } else {
    ip = first_address(before);
    if (ip == before && !ip.empty()) return ip;
    if (ip.empty() && IpAddress::parse_v4(before)) {
      // Booted without its network: pods run all the same.
      LOG_WARN("app", "this machine has no network; going on with the address it had, " << before);
      return before;
    }
    if (ip.empty()) return Error(Reason::kServiceUnavailable, "this machine has no address; say one with --node-ip");
    LOG_INFO("app", "this machine has no default route; taking its address " << ip << " (--node-ip says another)");
  }
  remember(ip);
  return ip;
}

bool has_default_route() {
  auto links = network::Links::open();
  auto route = links ? links->route_to(kOutside) : Result<network::Links::Route>(links.error());
  return route && route->source;
}

std::string resolv_conf(const Options& options) {
  std::string path = options.text("resolv-conf");
  if (!path.empty()) return path;
  std::ifstream in("/etc/resolv.conf");
  std::stringstream text;
  text << in.rdbuf();
  constexpr const char* kResolved = "/run/systemd/resolve/resolv.conf";
  if (text.str().find("nameserver 127.0.0.53") != std::string::npos && ::access(kResolved, R_OK) == 0) return kResolved;
  return "/etc/resolv.conf";
}

void raise_limits() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace skerry::app
