#include "net/podnet/pod_network.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "net/podnet/address_pool.h"
#include "net/podnet/forwarder.h"
#include "net/podnet/links.h"
#include "net/podnet/names.h"

using namespace skerry;
using namespace skerry::network;

namespace {

struct Folder {
  std::string path;
  Folder() {
    char name[] = "/tmp/skerry-net-XXXXXX";
    path = mkdtemp(name);
  }
  ~Folder() { std::filesystem::remove_all(path); }
};

// Runs `body` on a thread in a network namespace of its own, with a second one mounted at `pod`.
template <class F>
bool in_namespaces(const std::string& pod, F&& body) {
  bool ok = true;
  std::thread([&] {
    std::ofstream(pod).put(' ');
    if (unshare(CLONE_NEWNS) != 0 || unshare(CLONE_NEWNET) != 0) {
      ok = false;
      return;
    }
    mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr);
    mount("/proc/thread-self/ns/net", pod.c_str(), nullptr, MS_BIND, nullptr);
    unshare(CLONE_NEWNET);  // the "node"
    body();
    umount2(pod.c_str(), MNT_DETACH);
  }).join();
  return ok;
}

}  // namespace

TEST_CASE("address pool: the same pod keeps its address, also after a restart, and freed ones are not used at once") {
  Folder dir;
  auto range = *IpRange::parse("10.42.3.0/29");
  IpAddress a;
  {
    auto pool = *AddressPool::open(dir.path + "/a", range);
    a = *pool.take("one");
    CHECK(a.str() == "10.42.3.2");
    CHECK(*pool.take("one") == a);
    CHECK(*pool.take("two") != a);
    CHECK(pool.release("two"));
    CHECK(pool.take("three")->str() == "10.42.3.4");
  }
  auto pool = *AddressPool::open(dir.path + "/a", range);
  CHECK(*pool.take("one") == a);
  for (int i = 0; i < 3; ++i) CHECK(pool.take("n" + std::to_string(i)).has_value());
  CHECK(pool.take("too many").error().is(Reason::kTooManyRequests));
}

TEST_CASE("address pool: a pod gets back what it is known by, but nothing of another's") {
  Folder dir;
  auto pool = *AddressPool::open(dir.path + "/a", *IpRange::parse("10.42.3.0/24"));
  const auto restore = [&](const char* pod, const char* ip) { pool.restore(pod, *IpAddress::parse(ip)); };
  restore("till", "10.42.3.2");
  restore("till", "10.42.3.9");
  restore("thief", "10.42.3.2");
  restore("gateway", "10.42.3.1");
  restore("stranger", "10.42.4.2");
  CHECK(pool.taken().size() == 1);
  CHECK(pool.take("new")->str() == "10.42.3.3");
  CHECK(pool.take("till")->str() == "10.42.3.2");
}

TEST_CASE("pod network: a pod gets an address and a route, and everything goes away again") {
  if (geteuid() != 0) {
    MESSAGE("skipped: needs root");
    return;
  }
  Folder dir;
  bool ran = in_namespaces(dir.path + "/netns", [&] {
    PodNetworkConfig c;
    c.instance = "t";
    c.state_dir = dir.path;
    c.pod_cidr = "10.42.7.0/24";
    c.cluster_cidrs = {*IpRange::parse("10.42.0.0/16")};
    c.service_cidrs = {*IpRange::parse("10.43.0.0/16")};
    auto made = PodNetwork::create(c);
    REQUIRE_MESSAGE(made.has_value(), (made ? "" : made.error().message));
    auto& net = **made;
    const std::string gateway_mac = Links::open()->find("sktbr")->mac;
    auto ips = net.attach("pod-1", dir.path + "/netns");
    REQUIRE_MESSAGE(ips.has_value(), (ips ? "" : ips.error().message));
    CHECK(ips->at(0) == "10.42.7.2");
    CHECK(Links::open()->find("sktbr")->mac == gateway_mac);  // other pods remember it
    CHECK(net.attach("pod-1", dir.path + "/netns")->at(0) == "10.42.7.2");
    CHECK(net.set_host_ports("pod-1", "10.42.7.2", {{"TCP", 8080, 80, ""}}).has_value());
    auto inside = *Links::open(dir.path + "/netns");
    CHECK(inside.find("eth0")->mac == "02:5e:0a:2a:07:02");  // as of every pod that had this address
    CHECK(inside.find("eth0").has_value());
    auto route = inside.route_to(IpAddress::v4(0x08080808));
    REQUIRE(route.has_value());
    CHECK(route->source.str() == "10.42.7.2");
    // A namespace without any address of its own: the tunnel needs none.
    auto remote =
        net.set_nodes({.others = {{"b", "192.0.2.9", "10.42.9.0/24"}, {"thief", "192.0.2.8", "128.0.0.0/1"}}});
    CHECK_MESSAGE(remote.has_value(), (remote ? "" : remote.error().message));
    auto links = *Links::open();
    auto ranges = [&] {
      std::string out;
      const auto routes = links.routes();
      REQUIRE(routes.has_value());
      for (auto& route : *routes)
        if (route.protocol == kOwnRoutes) out += route.to.str() + " ";
      return out;
    };
    CHECK(ranges() == "10.42.9.0/24 ");
    CHECK_FALSE(links.find("sktvx")->vxlan_local);
    // A successor drops what an earlier run has led to.
    made->reset();
    made = PodNetwork::create(c);
    REQUIRE(made.has_value());
    CHECK((*made)->set_nodes({.others = {{"c", "192.0.2.7", "10.42.8.0/24"}}}).has_value());
    CHECK(ranges() == "10.42.8.0/24 ");
    CHECK((*made)->set_nodes({}).has_value());
    CHECK(ranges().empty());
    CHECK((*made)->detach("pod-1").has_value());
    CHECK_FALSE(inside.find("eth0").has_value());
    // The address that would be next is kept for a pod that is gone.
    dynamic_cast<Forwarder&>(**made).set_forwards({{*IpAddress::parse("10.42.7.3"), ""}});
    CHECK((*made)->attach("pod-2", dir.path + "/netns")->at(0) == "10.42.7.4");
    made->reset();  // or it would put everything back
    auto removed = remove_all("t");
    CHECK_MESSAGE(removed.has_value(), (removed ? "" : removed.error().message));
    auto host = *Links::open();
    for (auto& l : host.all()) CHECK_FALSE(l.name.starts_with("skt"));
  });
  if (!ran) MESSAGE("skipped: cannot make namespaces here");
}

TEST_CASE("pod network: work in a pod's namespace runs on the caller's thread, which then returns to its own") {
  Folder dir;
  const bool ran = in_namespaces(dir.path + "/netns", [&] {
    const auto here = [] { return std::filesystem::read_symlink("/proc/thread-self/ns/net"); };
    const std::filesystem::path node = here();
    std::filesystem::path inside = node;
    std::thread::id worker;
    CHECK(network::in_namespace(dir.path + "/netns", [&] {
      inside = here();
      worker = std::this_thread::get_id();
    }));
    CHECK(inside != node);
    CHECK(worker == std::this_thread::get_id());
    CHECK(here() == node);
    CHECK_FALSE(network::in_namespace("/dev/null", [] { FAIL("it is no namespace"); }));
    CHECK(here() == node);
  });
  if (!ran) MESSAGE("skipped: cannot make namespaces here");
}

TEST_CASE("pod network: a repair during a pod's removal does not connect it again") {
  Folder dir;
  const bool ran = in_namespaces(dir.path + "/netns", [&] {
    PodNetworkConfig c;
    c.instance = "t";
    c.state_dir = dir.path;
    c.pod_cidr = "10.42.7.0/24";
    c.cluster_cidrs = {*IpRange::parse("10.42.0.0/16")};
    const auto net = PodNetwork::create(c).value();
    for (int round = 0; round < 10; ++round) {
      REQUIRE(net->attach("pod", dir.path + "/netns"));
      std::jthread repairs([&](const std::stop_token& stop) {
        for (; !stop.stop_requested(); usleep(200)) (void)net->set_nodes({});
      });
      CHECK(net->detach("pod"));
      repairs = {};
      CHECK_FALSE(Links::open()->find(veth_name("t", "pod")));
    }
  });
  if (!ran) MESSAGE("skipped: cannot make namespaces here");
}
