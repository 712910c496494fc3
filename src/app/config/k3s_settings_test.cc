#include "app/config/k3s_settings.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "app/config/k3s_files.h"
#include "app/config/k3s_table.h"
#include "app/config/options.h"
#include "app/config/settings.h"
#include "lib/base/strings.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"

using namespace skerry;

namespace {

// A start of a server or an agent, up to the check of its settings.
struct K3sStart {
  test_support::TempDir temporary;
  std::string dir = temporary.path();
  std::map<std::string, std::string> environment;
  std::optional<app::Options> options;
  std::string error, warnings;

  std::string write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = dir + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    REQUIRE(os::write_file_atomic(path, text, 0600, os::Durability::kProcess));
    return path;
  }
  // `line` is split at spaces.
  void run(const std::string& line, const std::string& config = "",
           std::vector<app::Option> table = app::server_options()) {
    std::vector<std::string> args = {"--config", write("config.yaml", config)};
    for (std::string_view word : split(line, ' '))
      if (!word.empty()) args.emplace_back(word);
    environment.emplace("SKERRY_NODE_NAME", "n1");
    options.emplace(std::move(table));
    Status done = options->load(args, environment);
    if (done) done = app::check_settings(*options);
    error = done ? join(options->rest(), " ") : done.error().message;
    warnings = join(options->warnings(), "\n") + "\n" + join(app::setting_warnings(*options), "\n");
  }
  std::string value(std::string_view name) const { return join(options->list(name), " "); }
  bool warns(std::string_view text) const { return warnings.find(text) != std::string::npos; }
};

}  // namespace

TEST_CASE("k3s: flags and files with an equivalent set it") {
  struct {
    const char *line, *config, *setting, *value;
  } rows[] = {
      {"--disable traefik", "", "disable", "ingress gateway"},
      {"-disable=traefik,ingress", "", "disable", "gateway ingress"},
      {"--disable=servicelb,metrics-server", "", "disable", "servicelb"},
      {"--no-deploy traefik --no-deploy=servicelb --disable local-storage", "", "disable",
       "local-storage ingress gateway servicelb"},
      {"--disable-helm-controller", "", "disable", "helm-controller"},
      {"--disable-helm-controller=false", "disable-helm-controller: true", "disable", ""},
      {"--no-flannel", "", "flannel-backend", "none"},
      {"--flannel-backend wireguard", "", "flannel-backend", "wireguard-native"},
      {"--cluster-secret abc", "", "token", "abc"},
      {"--etcd-expose-metrics true --cluster-init true", "", "cluster-init", "true"},
      {"--etcd-snapshot-retention 28", "", "snapshot-retention", "28"},
      {"--kubelet-arg max-pods=250", "", "max-pods", "250"},
      {"--kubelet-arg=--max_pods=250", "", "max-pods", "250"},
      {"--kubelet-arg=\"max-pods=250\"", "", "max-pods", "250"},
      {"--kubelet-arg=max-pods=\"250\"", "", "max-pods", "250"},
      {"--kubelet-arg=eviction-hard=imagefs.available<3%,nodefs.available<3%", "", "eviction-hard",
       "imagefs.available<3% nodefs.available<3%"},
      {"--kubelet-arg=eviction-hard=", "", "eviction-hard",
       "memory.available<0% nodefs.available<0% nodefs.inodesFree<0% pid.available<0%"},
      {"--kubelet-arg=kube-reserved=cpu=50m,memory=16Mi,pid=100", "", "kube-reserved", "cpu=50m memory=16Mi"},
      {"--kubelet-arg=root-dir=/data/kubelet", "", "kubelet-dir", "/data/kubelet"},
      {"--kubelet-arg=node-status-update-frequency=4s", "", "node-status-update-frequency", "4s"},
      {"--kubelet-arg=node-status-update-frequency=1m", "", "node-status-update-frequency", "10s"},
      {"--kubelet-arg=pod-max-pids=-1", "", "pod-max-pids", "0"},
      {"--kubelet-arg=node-ip=0.0.0.0", "", "node-ip", ""},
      {"--cluster-domain k3s.example.", "", "cluster-domain", "k3s.example"},
      {"", "flannel-backend:\n- host-gw", "flannel-backend", "host-gw"},
      {"--node-ip 0.0.0.0,::", "", "node-ip", ""},
      {"--node-ip 0.0.0.0", "", "node-ip", ""},
      {"--advertise-address 0.0.0.0", "", "advertise-address", ""},
      {"--tls-san https://k8s.example:6443/ --tls-san my_pi,192.0.2.1:6443,192.0.2.2/24,pi.example.", "", "tls-san",
       "k8s.example my_pi 192.0.2.1 192.0.2.2 pi.example"},
      {"--tls-san [2001:db8::1]:6443,2001:db8::2", "", "tls-san", "2001:db8::1 2001:db8::2"},
      {"--cluster-dns 169.254.20.10", "", "cluster-dns", ""},
      {"--cluster-dns 169.254.20.10,10.43.0.20,10.43.0.30", "", "cluster-dns", "10.43.0.20"},
      {"--service-node-port-range 0-65535", "", "service-node-port-range", "1-65535"},
      {"--kube-apiserver-arg service-node-port-range=20000+999", "", "service-node-port-range", "20000-20999"},
      {"--kubelet-arg eviction-hard=allocatableMemory.available<5%,memory.available<50Mi", "", "eviction-hard",
       "memory.available<50Mi"},
      {"--kubelet-arg=node-labels=a=1,b=2 --node-label c=3", "", "node-label", "c=3 a=1 b=2"},
      {"--node-label node-role.kubernetes.io/worker=true --node-label a=b", "", "node-label", "a=b"},
      {"--kube-apiserver-arg service-node-port-range=80-32767", "", "service-node-port-range", "80-32767"},
      {"--kube-apiserver-arg bind-address=127.0.0.1", "", "bind-address", "0.0.0.0"},
      {"--kube-apiserver-arg audit-log-path=/var/log/audit.log", "", "audit-log-path", ""},
      {"--kube-controller-arg node-monitor-grace-period=20s", "", "node-monitor-grace-period", "20s"},
      {"--kube-controller-manager-arg node-cidr-mask-size=22", "", "node-cidr-mask-size-ipv4", "22"},
      {"--kube-controller-manager-arg node-cidr-mask-size=80", "", "node-cidr-mask-size-ipv6", "80"},
      {"--kube-proxy-arg proxy-mode=nftables", "", "service-proxy", "nftables"},
      {"--kube-proxy-arg proxy-mode=ipvs", "", "service-proxy", "auto"},
      // A later layer wins, whichever name it uses; within one layer the argument does.
      {"--max-pods 5", "kubelet-arg: max-pods=9", "max-pods", "5"},
      {"--kubelet-arg max-pods=9 --max-pods 5", "", "max-pods", "9"},
      {"--kubelet-arg v=2", "kubelet-arg: [max-pods=9]", "max-pods", "9"},
      {"--disable gitops", "disable: [servicelb]", "disable", "gitops"},
      {"", "\xEF\xBB\xBF---\r\n# lab\r\ndisable:\r\n  - traefik # own\r\n  -\r\n", "disable", "ingress gateway"},
      {"", "disable: traefik, servicelb", "disable", "ingress gateway servicelb"},
      {"", "tls-san: \"a.example,b.example\"", "tls-san", "a.example b.example"},
      {"", "tls-san:\n# - a.example\nnode-label: ''\ntoken:\nkubelet-arg:\n", "tls-san", ""},
      {"", "cluster-cidr: ''\nflannel-backend: \"\"", "cluster-cidr", "10.42.0.0/16"},
      {"", "node-ip: [192.0.2.1, '2001:db8::1']", "node-ip", "192.0.2.1,2001:db8::1"},
      {"", "node-ip: 192.0.2.1\nnode-ip+: ['2001:db8::1']", "node-ip", "192.0.2.1,2001:db8::1"},
      {"", "secrets-encryption: \"true\"\nselinux: 'false'\ndocker: False", "secrets-encryption", "true"},
      {"", "kubelet-arg: system-reserved=cpu=50m,memory=16Mi", "system-reserved", "cpu=50m memory=16Mi"},
      {"", "kubelet-arg: [max-pods=9]\nkubelet-arg+: [v=2]", "max-pods", "9"},
  };
  for (const auto& row : rows) {
    CAPTURE(std::string(row.line) + row.config);
    K3sStart start;
    start.run(row.line, row.config);
    CHECK(start.error == "");
    CHECK(start.value(row.setting) == row.value);
  }
  for (const std::string mode : {"644", "0644", "\"0644\"", "0o644"}) {
    K3sStart start;
    start.run("", "write-kubeconfig-mode: " + mode);
    CHECK(app::kubeconfig_mode(*start.options).value_or(0) == 0644);
  }
}

TEST_CASE("k3s: a harmless setting is a warning that names it") {
  const std::pair<const char*, const char*> rows[] = {
      {"--disable metrics-server", "--disable metrics-server is ignored: the metrics API is built in"},
      {"--disable coredns", "--disable coredns is ignored"},
      {"--disable my-manifest", "disable my-manifest is ignored"},
      {"--kube-apiserver-arg service-account-key-file=/var/lib/rancher/k3s/server/tls/service.key",
       "service-account-key-file is ignored: k3s generates"},
      {"--kube-apiserver-arg requestheader-client-ca-file=/var/lib/rancher/k3s/server/tls/request-header-ca.crt",
       "requestheader-client-ca-file is ignored: k3s generates"},
      {"--kube-apiserver-arg advertise-address=0.0.0.0", "advertise-address is ignored"},
      {"--docker", "--docker is ignored"},
      {"-v 2", "--v is ignored"},
      {"--etcd-snapshot-compress", "--etcd-snapshot-compress is ignored"},
      {"--etcd-arg quota-backend-bytes=1", "--etcd-arg quota-backend-bytes is ignored"},
      {"--kubelet-arg cloud-provider=external", "--kubelet-arg cloud-provider is ignored"},
      {"--kubelet-arg sync-frequency=1s", "--kubelet-arg sync-frequency is ignored"},
      {"--kube-scheduler-arg bind-address=0.0.0.0", "--kube-scheduler-arg bind-address is ignored"},
      {"--kube-apiserver-arg enable-admission-plugins=NodeRestriction,EventRateLimit", "=EventRateLimit is ignored"},
      {"--kube-apiserver-arg authorization-mode=Node,ABAC", "ABAC is ignored: only Node, RBAC and webhooks"},
      {"--kube-apiserver-arg authentication-token-webhook-config-file=/dev/null", "missing or unusable"},
      {"--kube-apiserver-arg authentication-token-webhook-cache-ttl=30", "is ignored: it must be a duration"},
      {"--tls-san pi.example:6443", "--tls-san takes a name or an address, so \"pi.example\" is used"},
      {"--cluster-dns 169.254.20.10", "--cluster-dns is ignored: each node has its own DNS server"},
      {"--node-ip 192.0.2.1 --node-ip 2001:db8::1", "--node-ip is given more than once"},
      {"--flannel-iface wg0 --node-external-ip 192.0.2.1", "not through flannel-iface"},
  };
  for (const auto& row : rows) {
    K3sStart start;
    start.run(row.first);
    CHECK_MESSAGE(start.error == "", std::string(row.first));
    CHECK_MESSAGE(start.warns(row.second), start.warnings);
  }
}

TEST_CASE("k3s: unsafe omissions and typing mistakes are errors") {
  const std::pair<const char*, const char*> rows[] = {
      {"--selinux", "--selinux is not supported: Skerry does not label"},
      {"--vpn-auth name=tailscale,joinKey=hush", "set flannel-iface: tailscale0"},
      {"--flannel-backend ipsec", "use wireguard-native"},
      {"--kube-proxy-arg nodeport-addresses=10.0.0.0/8", "node ports would be open"},
      {"--kube-apiserver-arg allow-privileged=false", "pod-security"},
      {"--kube-apiserver-arg enable-admission-plugins=ImagePolicyWebhook", "ValidatingAdmissionPolicy"},
      {"--kube-apiserver-arg admission-control-config-file=/no/such/file", "/no/such/file"},
      {"--kubelet-args max-pods=1", "(did you mean \"kubelet-arg\"?)"},
      {"--kubelet-arg max-pod=1", "(did you mean \"max-pods\"?)"},
      {"--kubelet-arg max-pods=many", "--kubelet-arg: max-pods must be a number"},
      {"--kubelet-arg max-pods:1", "takes NAME=VALUE"},
      {"--kube-apiserver-arg audit-log-pth=/x", "(did you mean \"audit-log-path\"?)"},
      {"--etcd-snapshot-retenton 1", "(did you mean \"etcd-snapshot-retention\"?)"},
      {"--disable treafik", "(did you mean \"traefik\"?)"},
      {"--disable Servicelb", "(did you mean \"servicelb\"?)"},
      {"--write-kubeconfig-group no-such-group", "there is no group"},
      {"--kubelet-arg container-log-max-files=1", "between 2 and"},
      {"--kube-controller-manager-arg node-cidr-mask-size=30", "between 16 and 28"},
  };
  for (const auto& row : rows) {
    K3sStart start;
    start.run(row.first);
    CHECK_MESSAGE(start.error.find(row.second) != std::string::npos, (row.first + (": " + start.error)));
    CHECK(start.error.find("hush") == std::string::npos);
  }
  K3sStart start;
  start.write("data/server/cred/passwd", "");
  start.run("--data-dir " + start.dir + "/data");
  CHECK(start.error.find("holds k3s's data") != std::string::npos);
}

TEST_CASE("k3s: an agent skips what is for servers in a shared file") {
  const std::string config =
      "server: https://192.0.2.1:6443\nwrite-kubeconfig-mode: 644\ndisable: [traefik]\nkubelet-arg: [max-pods=9]\n"
      "kube-apiserver-arg: [admission-control-config-file=/no/such/file]\n";
  K3sStart start;
  start.environment = {{"K3S_KUBECONFIG_MODE", "644"}};
  start.run("", config, app::agent_options());
  CHECK(start.error == "");
  CHECK(start.value("max-pods") == "9");
  CHECK(start.warns("config.yaml:3: disable is ignored: it applies to servers only"));
  CHECK(app::Options(app::all_options()).load({"--config", start.dir + "/config.yaml"}, {}));
}

TEST_CASE("k3s: its variables apply unless Skerry's are set") {
  K3sStart start;
  start.write("k3s/agent/client-kubelet.crt", "");
  start.environment = {{"K3S_URL", "https://192.0.2.1:6443"},
                       {"K3S_TOKEN", "theirs"},
                       {"SKERRY_TOKEN", "ours"},
                       {"K3S_KUBECONFIG_MODE", "644"},
                       {"K3S_DATA_DIR", start.dir + "/k3s"},
                       {"K3S_TOKN", "x"}};
  start.run("", "write-kubeconfig-mode: 600");
  CHECK(start.error == "");
  CHECK(start.value("server") == "https://192.0.2.1:6443");
  CHECK(start.value("token") == "ours");
  CHECK(start.value("write-kubeconfig-mode") == "644");
  CHECK(start.value("data-dir") == "/var/lib/skerry");
  CHECK(app::strange_variables(*start.options, start.environment) ==
        std::vector<std::string>{"K3S_TOKN is not a setting (did you mean \"K3S_TOKEN\"?)"});
}

TEST_CASE("k3s: its own file is the lowest layer, and is read as k3s reads it") {
  K3sStart start;
  start.environment["K3S_CONFIG_FILE"] = start.write(
      "k3s.yaml",
      "data-dir: /mnt/k3s\ncni: calico\ndisable: traefik\ndebug: false\ndebug: true\nkubelet-arg: [max-pods=9]\n");
  start.write("k3s.yaml.d/1.yaml", "kubelet-arg+: pod-max-pids=99\n");
  start.run("--disable servicelb", "max-pods: 7");
  CHECK(start.error == "");
  CHECK(start.value("data-dir") == "/var/lib/skerry");
  CHECK(start.warns("k3s.yaml:2: cni is ignored"));
  CHECK(start.value("disable") == "ingress gateway servicelb");
  CHECK(start.value("debug") == "true");
  CHECK(start.value("max-pods") == "7");
  CHECK(start.value("pod-max-pids") == "99");
  start.write("k3s.yaml", "max-pods: 5\n---\nmax-pods: 6\n");
  start.run("");
  CHECK(start.value("max-pods") == "5");
  CHECK(start.warns("k3s.yaml:3: this document is ignored"));
  start.write("k3s.yaml", "secret-encryption: true\n");
  start.run("");
  CHECK(start.error.ends_with("(did you mean \"secrets-encryption\"?)"));
}

TEST_CASE("k3s: only a data directory that began with its files keeps using them") {
  K3sStart start;
  CHECK(app::recorded_k3s_files(start.dir) == app::K3sFiles::kAsFallback);
  start.write("agent/mirror.db", "");
  CHECK(app::recorded_k3s_files(start.dir) == app::K3sFiles::kNever);
  for (const auto use : {app::K3sFiles::kAsFallback, app::K3sFiles::kConfigInUse}) {
    REQUIRE(app::record_k3s_files(start.dir, use));
    CHECK(app::recorded_k3s_files(start.dir) == use);
  }
}

TEST_CASE("k3s: the files of components are read, and arguments win over them") {
  K3sStart start;
  const std::string kubelet = start.write("kubelet.d/10.conf", R"(
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
maxPods: 250
podPidsLimit: 512
imageGCHighThresholdPercent: 90
shutdownGracePeriod: 1m
shutdownGracePeriodCriticalPods: 10s
evictionHard: {memory.available: 50Mi, containerfs.available: 5%}
memorySwap: {swapBehavior: LimitedSwap}
registerWithTaints: [{key: a, value: b, effect: NoSchedule}]
)");
  start.run("--kubelet-arg max-pods=9 --kubelet-arg config=" + kubelet);
  CHECK(start.error == "");
  CHECK(start.value("max-pods") == "9");
  CHECK(start.value("pod-max-pids") == "512");
  CHECK(start.value("image-gc-high-threshold") == "90");
  CHECK(start.value("shutdown-grace-period") == "1m");
  CHECK(start.value("eviction-hard") == "memory.available<50Mi");
  CHECK(start.value("swap-behavior") == "LimitedSwap");
  CHECK(start.value("node-taint") == "a=b:NoSchedule");
  CHECK(start.warns("10.conf: shutdown-grace-period-critical-pods is ignored"));
  start.run("--kubelet-arg config-dir=" + start.dir + "/kubelet.d");
  CHECK(start.value("max-pods") == "250");
  start.run("--kubelet-arg config=" +
            start.write("loop", "{kind: KubeletConfiguration, config: " + start.dir + "/loop}"));
  CHECK(start.error.ends_with("cannot name another file"));

  const std::string admission =
      "--kube-apiserver-arg admission-control-config-file=" +
      start.write("admission.yaml", "{kind: AdmissionConfiguration, plugins: [{name: PodSecurity, path: psa.yaml}]}");
  start.write(
      "psa.yaml",
      "{defaults: {enforce: baseline, enforce-version: v1.30, warn: restricted}, exemptions: {namespaces: [a]}}");
  start.run(admission);
  CHECK(start.error == "");
  CHECK(start.value("pod-security") == "enforce=baseline:v1.30 warn=restricted");
  CHECK(start.value("pod-security-exempt") == "namespace=a");
  start.write("psa.yaml", "{defaults: {enfroce: baseline}}");
  start.run(admission);
  CHECK(start.error.find("\"enfroce\" is none of") != std::string::npos);

  start.run("--flannel-conf " + start.write("net.json", R"({"Backend": {"Type": "wireguard"}})"));
  CHECK(start.error.find("might not be encrypted") != std::string::npos);
}

TEST_CASE("k3s: the table maps to settings that exist, and docs/from-k3s.md names what is mapped or refused") {
  const std::string page = os::read_file("docs/from-k3s.md").value_or("");
  const auto documented = [&](std::string_view name) {
    return page.find("`" + std::string(name)) != std::string::npos;
  };
  const app::Options all(app::all_options());
  for (const app::K3sRow& row : app::k3s_rows())
    for (std::string_view name : split(row.names, ' ')) {
      CAPTURE(std::string(name));
      const bool is_flag = row.scope == "flag" || row.scope == "switch";
      if (row.action == app::K3sAction::kSet || row.action == app::K3sAction::kAdd)
        CHECK(all.has(row.detail.empty() ? name : row.detail.substr(0, row.detail.find('='))));
      else CHECK(!row.detail.empty());
      if (is_flag) CHECK(!app::Options(app::agent_options()).has(name));
      if (name != "*" && (is_flag || row.action != app::K3sAction::kIgnore)) CHECK(documented(name));
    }
  for (const app::K3sVariable& variable : app::k3s_variables())
    CHECK_MESSAGE(documented(variable.name), std::string(variable.name));
}
