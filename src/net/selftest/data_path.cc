#include "net/selftest/data_path.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>

#include <algorithm>
#include <cerrno>
#include <functional>
#include <thread>

#include "lib/base/ip_families.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"
#include "net/dns/message.h"
#include "net/podnet/host_firewall.h"
#include "net/podnet/links.h"
#include "net/podnet/modules.h"
#include "net/podnet/names.h"

namespace skerry::app {
namespace {

using network::Hook;

// Timeouts count polls, not time, so a process that gets no CPU does not use them up. The kernel completes a TCP
// handshake by itself, but a DNS answer needs another process to run.
constexpr int kTestPollMs = 100, kHandshakePolls = 30, kAnswerPolls = 150, kPollsPerAttempt = 5;

Result<os::Fd> new_network_namespace() {
  int fd = -1, error = 0;
  std::thread([&] {
    if (::unshare(CLONE_NEWNET) == 0) fd = ::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    error = errno;
  }).join();
  if (fd < 0) return errno_error("create a network namespace", error);
  return os::Fd(fd);
}

// `netns_path` is empty for the node's own namespace.
Result<os::Fd> test_socket(const std::string& netns_path, const IpAddress& family, int type) {
  int fd = -1, error = 0;
  const auto open = [&] {
    fd = ::socket(family.is_v4() ? AF_INET : AF_INET6, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    error = errno;
  };
  if (netns_path.empty()) open();
  else TRY(network::in_namespace(netns_path, open));
  if (fd < 0) return errno_error("socket", error);
  return os::Fd(fd);
}

class DataPathTest {
 public:
  DataPathTest(const DataPath& path, const std::atomic<bool>& stop, std::string client, std::string server)
      : path_(path), stop_(stop), client_(std::move(client)), server_(std::move(server)) {}

  // Tests the family of `pod`, the address of the namespace `server_`.
  Result<std::string> run(const IpAddress& pod) const {
    const os::Fd listener = TRY(test_socket(server_, pod, SOCK_STREAM));
    const os::SocketAddress any_port(pod, 0);
    if (::bind(listener.get(), any_port.get(), any_port.size()) != 0 || ::listen(listener.get(), SOMAXCONN) != 0)
      return errno_error("listen on " + pod.str(), errno);
    const os::SocketAddress web = os::SocketAddress::of_socket(listener.get());
    if (!TRY(reaches("", web))) return explain("the node cannot reach its pods", {Hook::kOutput, Hook::kInput}, pod);
    if (!TRY(reaches(client_, web))) return explain("pods cannot reach each other", {Hook::kForward}, pod);

    const IpAddress *dns = of_family(path_.dns_addresses, pod), *service = of_family(path_.dns_services, pod);
    if (dns == nullptr || service == nullptr) return std::string();
    if (!TRY(reaches(client_, {*dns, path_.dns_port})))
      return explain("pods cannot reach the DNS server on their node", {Hook::kInput}, pod);
    if (!TRY(reaches(client_, {*service, 53})))
      return "pods cannot reach the Service address " + service->str() +
             ": another program's NAT rules may redirect it, or the kernel lacks a module. To find the cause, run: "
             "skerry check-config; nft list ruleset";
    dns::Query query;
    query.question.type = dns::kA;
    if (!TRY(reaches(client_, {*service, 53}, dns::write_query(query, path_.dns_name))))
      return explain("the cluster DNS at " + service->str() + " does not answer pods", {Hook::kInput}, pod);
    return std::string();
  }

 private:
  // By a TCP handshake, or by any answer to `datagram`. Each attempt uses a new socket, because a flow keeps the route
  // that its first packet took; earlier sockets stay open for a late answer.
  Result<bool> reaches(const std::string& from, const os::SocketAddress& to, const std::string& datagram = "") const {
    const bool tcp = datagram.empty();
    std::vector<os::Fd> sockets;
    std::vector<pollfd> waiting;
    for (int polls = 0; polls < (tcp ? kHandshakePolls : kAnswerPolls); ++polls) {
      if (stop_) return internal_error("the node is stopping");
      if (polls < kPollsPerAttempt || polls % kPollsPerAttempt == 0) {
        sockets.push_back(TRY(test_socket(from, to.ip(), tcp ? SOCK_STREAM : SOCK_DGRAM)));
        const int fd = sockets.back().get();
        const bool started = ::connect(fd, to.get(), to.size()) == 0 || errno == EINPROGRESS;
        if (started && (tcp || ::send(fd, datagram.data(), datagram.size(), 0) > 0))
          waiting.push_back({fd, static_cast<short>(tcp ? POLLOUT : POLLIN), 0});
      }
      if (::poll(waiting.data(), waiting.size(), kTestPollMs) <= 0) continue;
      std::erase_if(waiting, [](const pollfd& one) { return (one.revents & (POLLERR | POLLHUP)) != 0; });
      if (std::ranges::any_of(waiting, [](const pollfd& one) { return one.revents != 0; })) return true;
      (void)::poll(nullptr, 0, kTestPollMs);  // it was refused
    }
    return false;
  }

  // Empty if the host routes to `pod` through the bridge.
  std::string explain_routing(const IpAddress& pod) const {
    auto links = network::Links::open();
    const IpRange* range = of_family(path_.pod_ranges, pod);
    if (!links || range == nullptr) return "";
    const auto bridge = links->find(network::bridge_name(path_.instance));
    const auto route = links->route_to(pod);
    if (!bridge || (route && route->index == bridge->index)) return "";
    return "the host does not route " + pod.str() + " to " + bridge->name +
           "; a VPN's routing rule may take that traffic. To keep it in the main table, run: ip " +
           (pod.is_v4() ? "" : "-6 ") + "rule add to " + range->str() + " lookup main";
  }

  std::string explain(const std::string& symptom, const std::vector<Hook>& hooks, const IpAddress& family) const {
    const std::string failure = symptom + " over " + family_name(family) + ": ";
    if (const std::string routing = explain_routing(family); !routing.empty()) return failure + routing;
    const auto chains = network::read_host_chains();
    if (!chains) return failure + chains.error().message;
    const std::string bridge = network::bridge_name(path_.instance);
    const std::string firewall = network::describe_blocking_chains(*chains, hooks, family.is_v4(), bridge);
    if (!firewall.empty()) return failure + firewall;
    return failure + "no input, forward or output chain of the host drops the packets of " + bridge +
           ". To find the cause, run: skerry check-config; ip rule; nft list ruleset";
  }

  const DataPath& path_;
  const std::atomic<bool>& stop_;
  const std::string client_, server_;  // network namespaces
};

}  // namespace

Result<std::string> test_data_path(network::Inspector& network, const DataPath& path, const std::atomic<bool>& stop) {
  const os::Fd client = TRY(new_network_namespace()), server = TRY(new_network_namespace());
  const auto path_of = [](const os::Fd& fd) { return "/proc/self/fd/" + std::to_string(fd.get()); };
  const auto run = [&]() -> Result<std::string> {
    const auto addresses = TRY(network.attach_for_test({path_of(client), path_of(server)}));
    const DataPathTest test(path, stop, path_of(client), path_of(server));
    for (const IpAddress& pod : addresses[1])
      if (std::string fault = TRY(test.run(pod)); !fault.empty()) return fault;
    return std::string();
  };
  Result<std::string> verdict = run();
  network.detach_after_test();
  return verdict;
}

}  // namespace skerry::app
