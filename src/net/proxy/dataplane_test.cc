#include "net/proxy/dataplane.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <linux/bpf.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <thread>

#include "lib/os/cgroup.h"
#include "lib/os/files.h"
#include "net/podnet/links.h"
#include "net/podnet/nftables.h"
#include "net/podnet/pod_network.h"

using namespace skerry;
using namespace skerry::proxy;

namespace {

constexpr uint32_t kVip = 0x0a2b0909;  // 10.43.9.9

sockaddr_in address(uint32_t ip, uint16_t port) {
  sockaddr_in a{};
  a.sin_family = AF_INET;
  a.sin_addr.s_addr = htonl(ip);
  a.sin_port = htons(port);
  return a;
}

struct Listener {
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  uint16_t port = 0;
  Listener() {
    auto a = address(0x7f000001, 0);
    socklen_t size = sizeof a;
    bind(fd, reinterpret_cast<sockaddr*>(&a), size);
    listen(fd, 64);
    getsockname(fd, reinterpret_cast<sockaddr*>(&a), &size);
    port = ntohs(a.sin_port);
  }
  // How many connections were waiting.
  int drain() {
    int n = 0;
    for (;; ++n) {
      int c = accept4(fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (c < 0) return n;
      close(c);
    }
  }
  ~Listener() { close(fd); }
};

// 0, or errno of connect().
int try_connect(uint32_t ip, uint16_t port, sockaddr_in* peer = nullptr) {
  int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  timeval t{2, 0};
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &t, sizeof t);
  auto a = address(ip, port);
  int err = connect(fd, reinterpret_cast<sockaddr*>(&a), sizeof a) == 0 ? 0 : errno;
  if (peer != nullptr) {
    socklen_t size = sizeof *peer;
    getpeername(fd, reinterpret_cast<sockaddr*>(peer), &size);
  }
  close(fd);
  return err;
}

template <class F>
void in_namespace(F&& body) {
  std::thread([&] {
    REQUIRE(unshare(CLONE_NEWNS) == 0);
    REQUIRE(unshare(CLONE_NEWNET) == 0);
    mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr);
    auto links = *network::Links::open();
    auto lo = links.find("lo");
    REQUIRE(links.set_up(lo->index).has_value());
    REQUIRE(links.replace_route({{IpAddress::v4(0x0a2b0000), 16}, {}, lo->index}).has_value());
    body();
  }).join();
}

Frontend frontend(uint16_t backend_port) {
  Frontend f;
  f.ip = IpAddress::v4(kVip);
  f.port = 80;
  if (backend_port != 0) f.backends = {{kLocalhost, backend_port}};
  return f;
}

// Whether the kernel accepts a connect() hook that only returns 1.
bool loads_trivial_connect_hook() {
  const bpf_insn program[] = {{BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, 1}, {BPF_JMP | BPF_EXIT, 0, 0, 0, 0}};
  bpf_attr load;
  std::memset(&load, 0, sizeof load);
  load.prog_type = BPF_PROG_TYPE_CGROUP_SOCK_ADDR;
  load.expected_attach_type = BPF_CGROUP_INET4_CONNECT;
  load.insn_cnt = std::size(program);
  load.insns = reinterpret_cast<uintptr_t>(program);
  load.license = reinterpret_cast<uintptr_t>("GPL");
  const int fd = static_cast<int>(syscall(SYS_bpf, BPF_PROG_LOAD, &load, sizeof load));
  if (fd >= 0) close(fd);
  return fd >= 0;
}

// Reports the skip. It does not use Skerry's programs, so a program that the verifier rejects fails the test.
bool can_test_ebpf() {
  utsname system{};
  std::pair<int, int> version;
  REQUIRE(uname(&system) == 0);
  REQUIRE(std::sscanf(system.release, "%d.%d", &version.first, &version.second) == 2);
  const bool has_cgroup2 = os::read_file("/proc/mounts").value_or("").find(" cgroup2 ") != std::string::npos;
  if (geteuid() == 0 && version >= std::pair(5, 18) && has_cgroup2 && loads_trivial_connect_hook()) return true;
  MESSAGE("skipped: eBPF Services need root, Linux 5.18 with CONFIG_CGROUP_BPF, and cgroup v2");
  return false;
}

}  // namespace

TEST_CASE("ebpf: a cluster IP leads to its backend, refuses without one, and only in known namespaces") {
  if (!can_test_ebpf()) return;
  std::string root;
  if (auto cgroups = os::Cgroups::detect("skerry-test"))
    for (auto& h : cgroups->hierarchies())
      if (h.name.empty()) root = h.mount_point;
  char dir[] = "/tmp/skerry-bpf-XXXXXX";
  std::string pins = std::string(mkdtemp(dir)) + "/bpf";
  in_namespace([&] {
    auto made = make_ebpf_dataplane({root, pins});
    CHECK_MESSAGE(made.has_value(), (made ? "" : made.error().message));
    if (!made) return;
    auto& plane = **made;
    Listener listener;
    REQUIRE(plane.set("a/b", {frontend(listener.port)}).has_value());
    CHECK(try_connect(kVip, 80) != 0);
    plane.set_namespace(network::netns_cookie(""), true);
    sockaddr_in peer{};
    CHECK(try_connect(kVip, 80, &peer) == 0);
    CHECK(ntohl(peer.sin_addr.s_addr) == kVip);
    CHECK(plane.commit().has_value());
    // A successor takes the maps and links over; services work in between.
    made->reset();
    CHECK(try_connect(kVip, 80) == 0);
    auto again = make_ebpf_dataplane({root, pins});
    REQUIRE(again.has_value());
    CHECK((*again)->set("a/b", {frontend(0)}).has_value());
    CHECK(try_connect(kVip, 80) == ECONNREFUSED);
    CHECK((*again)->set("a/b", {}).has_value());
    CHECK((*again)->commit().has_value());
    again->reset();
    CHECK(remove_ebpf(pins).has_value());
  });
  std::filesystem::remove_all(dir);
}

TEST_CASE("ebpf: after its first silence a backend gets no more connections while another answers") {
  if (!can_test_ebpf()) return;
  std::string root;
  if (auto cgroups = os::Cgroups::detect("skerry-test"))
    for (auto& h : cgroups->hierarchies())
      if (h.name.empty()) root = h.mount_point;
  char dir[] = "/tmp/skerry-bpf-XXXXXX";
  std::string pins = std::string(mkdtemp(dir)) + "/bpf";
  in_namespace([&] {
    auto made = make_ebpf_dataplane({root, pins});
    CHECK_MESSAGE(made.has_value(), (made ? "" : made.error().message));
    if (!made) return;
    auto& plane = **made;
    plane.set_namespace(network::netns_cookie(""), true);
    Listener listener;
    auto f = frontend(listener.port);
    constexpr IpAddress kBehindTheCut = IpAddress::v4(0x0a2b0801);  // routed to nowhere
    f.backends.push_back({kBehindTheCut, 80});
    REQUIRE(plane.set("a/b", {f}).has_value());
    bool failed = false;
    for (int i = 0; i < 200 && !failed; ++i) failed = try_connect(kVip, 80) != 0;
    REQUIRE(failed);
    listener.drain();
    for (int i = 0; i < 40; ++i) CHECK(try_connect(kVip, 80) == 0);
    // Where nobody else is, it is tried all the same.
    f.backends.erase(f.backends.begin());
    REQUIRE(plane.set("a/b", {f}).has_value());
    CHECK(try_connect(kVip, 80) != ECONNREFUSED);
    made->reset();
    CHECK(remove_ebpf(pins).has_value());
  });
  std::filesystem::remove_all(dir);
}

TEST_CASE("nftables: a cluster IP leads to its backend and refuses without one") {
  if (geteuid() != 0) {
    MESSAGE("skipped: needs root");
    return;
  }
  in_namespace([&] {
    auto made = make_nftables_dataplane({"skerryt-services", {*IpRange::parse("10.42.0.0/16")}, ""});
    REQUIRE(made.has_value());
    auto& plane = **made;
    Listener one, two;
    auto f = frontend(one.port);
    f.backends.push_back({kLocalhost, two.port});
    REQUIRE(plane.set("a/b", {f}).has_value());
    auto done = plane.commit();
    REQUIRE_MESSAGE(done.has_value(), (done ? "" : done.error().message));
    for (int i = 0; i < 8; ++i) CHECK(try_connect(kVip, 80) == 0);
    // With affinity the same one answers, also after something else has changed.
    f.affinity_s = 100;
    REQUIRE(plane.set("a/b", {f}).has_value());
    done = plane.commit();
    REQUIRE_MESSAGE(done.has_value(), (done ? "" : done.error().message));
    for (auto* l : {&one, &two}) l->drain();
    for (int i = 0; i < 12; ++i) {
      CHECK(try_connect(kVip, 80) == 0);
      auto other = frontend(one.port);
      other.port = static_cast<uint16_t>(1000 + i);
      REQUIRE(plane.set("x/y", {other}).has_value());
      done = plane.commit();
      REQUIRE_MESSAGE(done.has_value(), (done ? "" : done.error().message));
    }
    CHECK(one.drain() * two.drain() == 0);
    REQUIRE(plane.set("a/b", {frontend(0)}).has_value());
    REQUIRE(plane.commit().has_value());
    CHECK(try_connect(kVip, 80) == ECONNREFUSED);
    auto netlink = *network::Netlink::open(NETLINK_NETFILTER);
    CHECK(network::remove_table(netlink, "skerryt-services").has_value());
  });
}

TEST_CASE("nftables: the backends of a cluster IP get equal shares, also beside a Service that has more") {
  if (geteuid() != 0) {
    MESSAGE("skipped: needs root");
    return;
  }
  in_namespace([&] {
    auto made = make_nftables_dataplane({"skerryt-services", {*IpRange::parse("10.42.0.0/16")}, ""});
    REQUIRE(made.has_value());
    auto& plane = **made;
    Listener listeners[3];
    Frontend measured = frontend(0), larger = frontend(0);
    larger.port = 81;
    for (uint16_t port = 1; port <= 10; ++port) larger.backends.push_back({kLocalhost, port});
    for (const Listener& listener : listeners) measured.backends.push_back({kLocalhost, listener.port});
    for (const auto& [service, one] : {std::pair("a/larger", larger), std::pair("a/measured", measured)}) {
      REQUIRE(plane.set(service, {one}).has_value());
      REQUIRE(plane.commit().has_value());
    }
    int counts[3] = {};
    for (int i = 0; i < 1800; ++i) {
      REQUIRE(try_connect(kVip, 80) == 0);
      for (size_t n = 0; n < 3; ++n) counts[n] += listeners[n].drain();
    }
    for (const int count : counts) CHECK(std::abs(count - 600) < 130);  // over six standard deviations
  });
}
