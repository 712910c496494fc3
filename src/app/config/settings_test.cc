#include "app/config/settings.h"
#include "app/config/runtime_settings.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::app;

namespace {

std::string complaint(std::vector<Option> table, std::vector<std::string> args) {
  Options options(std::move(table));
  args.insert(args.begin(), {"--config", "/dev/null"});
  args.insert(args.begin() + 2, {"--node-name", "n1"});
  Status done = options.load(args, {});
  if (done) done = check_settings(options);
  return done ? "" : done.error().message;
}
std::string server(std::vector<std::string> args) { return complaint(server_options(), std::move(args)); }
std::string refused_agent(std::vector<std::string> args) {
  args.insert(args.begin(), {"--server", "https://10.0.0.1:6443"});
  return complaint(agent_options(), std::move(args));
}

}  // namespace

TEST_CASE("settings: the defaults are right, and what people choose") {
  CHECK(server({}) == "");
  CHECK(refused_agent({}) == "");
  CHECK(server({"--cluster-cidr=10.0.0.0/16", "--service-cidr=10.1.0.0/24", "--cluster-dns=10.1.0.2"}) == "");
  CHECK(server({"--cluster-cidr=fd00:42::/56,10.42.0.0/16", "--service-cidr=fd00:43::/64,10.43.0.0/16"}) == "");
  CHECK(server({"--cluster-cidr=fd00:42::/56", "--service-cidr=fd00:43::/112", "--node-ip=2001:db8::1"}) == "");
  CHECK(server({"--cluster-cidr=fd00:42::/72", "--service-cidr=fd00:43::/112"}).starts_with("node-cidr-mask-size"));
  CHECK(server({"--node-name=Box7", "--tls-san=*.example.com,10.0.0.9,::1", "--write-kubeconfig-mode=644"}) == "");
  CHECK(server({"--disable-agent", "--node-name=a_b", "--kubelet-port=0"}) == "");
  CHECK(server({"--service-node-port-range=1-65535", "--node-label=a.b/c=d,e",
                "--node-taint=a=b:NoExecute,c:NoSchedule"}) == "");
}

TEST_CASE("settings: enable-runtime adds the handler and the label of each class that it names") {
  const auto loaded = [](std::vector<std::string> args, const std::map<std::string, std::string>& environment = {}) {
    Options options(server_options());
    args.insert(args.begin(), {"--config", "/dev/null"});
    REQUIRE(options.load(args, environment));
    return options;
  };
  const runtime::Handlers both{{"skerry-host", ""}, {"skerry-host-raw", ""}};
  CHECK(*runtime_handlers(loaded({"--enable-runtime=host,host-raw"})) == both);
  CHECK(*runtime_handlers(loaded({"--enable-runtime=host", "--enable-runtime=host-raw,host"})) == both);
  CHECK(*runtime_handlers(loaded({}, {{"SKERRY_ENABLE_RUNTIME", "host, host-raw"}})) == both);
  CHECK(runtime_labels(loaded({"--enable-runtime=host"})) ==
        std::map<std::string, std::string>{{"runtime.skerry.io/host", "true"}});
  CHECK(runtime_host_checks(loaded({"--enable-runtime=host"})).empty());
  CHECK(runtime_host_checks(loaded({"--enable-runtime=vm"})).size() == 3);
  CHECK(runtime_handlers(loaded({}))->empty());
  CHECK(runtime_labels(loaded({})).empty());

  CHECK(refused_agent({"--enable-runtime=host,kvm"}) == "enable-runtime: \"kvm\" is not host, host-raw or vm");
  CHECK(server({"--runtime-handler=skerry-vm=/bin/runc"}) ==
        "runtime-handler: the name \"skerry-vm\" is reserved. Use --enable-runtime vm");
  CHECK(server({"--node-label=runtime.skerry.io/vm=true"}).ends_with("Use --enable-runtime"));
}

TEST_CASE("settings: what cannot work is named before anything is touched") {
  struct Row {
    std::string arg, begins;
  };
  const Row rows[] = {
      {"--service-cidr=nonsense", "service-cidr: \"nonsense\" must be one CIDR"},
      {"--service-cidr=10.43.0.0/16,10.44.0.0/16", "service-cidr: "},
      {"--service-cidr=10.43.0.0/16,fd00:43::/112", "service-cidr: 10.43.0.0/16,fd00:43::/112 and cluster-cidr "},
      {"--cluster-cidr=fe80::/56", "cluster-cidr: "},
      {"--cluster-dns=10.43.0.10,fd00:43::a", "cluster-dns: \"fd00:43::a\" must be in the Service range"},
      {"--node-ip=192.0.2.1,192.0.2.2", "node-ip: \"192.0.2.1,192.0.2.2\" has two of IPv4"},
      {"--node-ip=fe80::1", "node-ip: "},
      {"--advertise-address=2001:db8::1", "advertise-address: it must be IPv4"},
      {"--service-cidr=", "service-cidr: \"\""},
      {"--service-cidr=10.43.0.0", "service-cidr: "},
      {"--service-cidr=10.43.0.0/33", "service-cidr: "},
      {"--service-cidr=fd00::/108", "service-cidr: "},
      {"--service-cidr=0.0.0.0/8", "service-cidr: "},
      {"--service-cidr=10.42.0.0/16",
       "service-cidr: 10.42.0.0/16 and cluster-cidr 10.42.0.0/16 overlap. Change one of them"},
      {"--service-cidr=10.42.7.0/24", "service-cidr: "},
      {"--service-cidr=10.0.0.0/8", "service-cidr: "},
      {"--service-cidr=10.43.0.0/29", "cluster-dns: \"10.43.0.10\" must be in the Service range"},
      {"--cluster-cidr=10.42.0.0/28", "cluster-cidr: "},
      {"--cluster-cidr=224.0.0.0/16", "cluster-cidr: "},
      {"--cluster-dns=nonsense", "cluster-dns: "},
      {"--cluster-dns=10.43.0.1", "cluster-dns: "},
      {"--cluster-dns=8.8.8.8", "cluster-dns: "},
      {"--cluster-domain=Cluster.Local", "cluster-domain: "},
      {"--cluster-domain=", "cluster-domain: "},
      {"--node-ip=10.42.0.9",
       "node-ip: 10.42.0.9 is inside cluster-cidr or service-cidr. Use an address of the host, or change the range"},
      {"--node-ip=localhost", "node-ip: "},
      {"--node-ip=0.0.0.1", "node-ip: "},
      {"--advertise-address=me", "advertise-address: "},
      {"--bind-address=localhost", "bind-address: "},
      {"--https-listen-port=0", "https-listen-port: "},
      {"--https-listen-port=70000", "--https-listen-port: https-listen-port must be a port"},
      {"--https-listen-port=10250", "kubelet-port: it must differ from https-listen-port, which is also 10250"},
      {"--kubelet-port=0", "kubelet-port: "},
      {"--tls-san=a b", "tls-san: "},
      {"--write-kubeconfig=", "write-kubeconfig: "},
      {"--write-kubeconfig-mode=0999", "write-kubeconfig-mode: "},
      {"--write-kubeconfig-mode=rw", "write-kubeconfig-mode: "},
      {"--service-node-port-range=9-1", "service-node-port-range: "},
      {"--service-node-port-range=30000-70000", "service-node-port-range: "},
      {"--pod-security=enforce=strict", "pod-security: "},
      {"--store-limit=9000000000000000000", "store-limit: "},
      {"--token-file=/no/such/file", "token-file: "},
      {"--token=K10short::node:x", "token: "},
      {"--node-name=a_b", "node-name: \"a_b\" is not a valid node name"},
      {"--node-label=a b=c", "node-label: "},
      {"--node-taint=a=b:Never", "node-taint: "},
      {"--node-taint=a=b c:NoExecute", "node-taint: "},
      {"--data-dir=relative", "data-dir: \"relative\" is not an absolute path"},
      {"--snapshot-dir=./x", "snapshot-dir: "},
      {"--log-dir=", "--log-dir: log-dir must be a directory"},
      {"--allowed-unsafe-sysctls=vm.swappiness", "allowed-unsafe-sysctls: "},
      {"--insecure-registry=http://x", "insecure-registry: "},
      {"--node-monitor-grace-period=10s", "node-monitor-grace-period: "},
      {"--image-gc-high-threshold=101", "image-gc-high-threshold: "},
      {"--image-gc-low-threshold=85", "image-gc-low-threshold: "},
  };
  for (const Row& row : rows) {
    CAPTURE(row.arg);
    const std::string said = server({row.arg});
    CHECK_MESSAGE(said.starts_with(row.begins), said);
  }
  for (const char* url : {"", "10.0.0.1", "http://10.0.0.1", "https://"})
    CHECK(complaint(agent_options(), {"--server", url}).starts_with("server: it must be a URL"));
  CHECK(refused_agent({"--node-name=a_b"}).starts_with("node-name: "));
  // A node that has joined needs no token.
  CHECK(refused_agent({"--token-file=/no/such/file"}) == "");
}

TEST_CASE("settings: files that may still come are named, too") {
  Options options(server_options());
  REQUIRE(options.load({"--config=/dev/null", "--resolv-conf=/no/such/file", "--images-dir=/tmp"}, {}));
  CHECK(missing_files(options) ==
        std::vector<std::string>{"resolv-conf: there is no /no/such/file yet, or it cannot be read"});
}

TEST_CASE("settings: node-ip is an address that this machine has, or had when it last had a network") {
  const std::string dir =
      (std::filesystem::temp_directory_path() / ("skerry-node-ip-" + std::to_string(getpid()))).string();
  const auto asked = [&](const std::string& ip) {
    Options options(agent_options());
    REQUIRE(options.load({"--config=/dev/null", "--data-dir=" + dir, "--run-dir=" + dir, "--node-ip=" + ip}, {}));
    auto layout = make_layout(options);
    REQUIRE(layout);
    return node_ip(options, *layout);
  };
  CHECK(*asked("127.0.0.1") == "127.0.0.1");
  if (auto refused = asked("192.0.2.77"); has_default_route()) {
    REQUIRE(!refused);
    CHECK(refused.error().message.starts_with("node-ip: this machine does not have the address 192.0.2.77; it has "));
  }
  REQUIRE(os::write_file_atomic(dir + "/agent/node-ip", "192.0.2.77\n", 0600));
  CHECK(*asked("192.0.2.77") == "192.0.2.77");
  std::filesystem::remove_all(dir);
}
