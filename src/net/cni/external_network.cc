#include "net/cni/external_network.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/guarded.h"
#include "lib/base/ip_families.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"
#include "net/cni/plugins.h"
#include "net/podnet/links.h"
#include "net/podnet/names.h"
#include "net/podnet/sysctls.h"

namespace skerry::cni {
namespace {

// Where DNS listens: any plugin's default route leads there. The same on each node, as it never leaves one.
constexpr char kOwnAddress4[] = "169.254.20.10", kOwnAddress6[] = "fd53:6b65:7272::a";

Json port_mappings(const std::vector<network::HostPort>& ports) {
  Json list = Json::array();
  for (const network::HostPort& port : ports) {
    Json& mapping = list.emplace_back();
    mapping["hostPort"] = port.host_port;
    mapping["containerPort"] = port.container_port;
    mapping["protocol"] = to_lower(port.protocol);
    if (!port.host_ip.empty()) mapping["hostIP"] = port.host_ip;
  }
  return list;
}

// A file for each pod holds what its ADD was given, from before that is called: its DEL gets the same, whatever has
// become of the configuration or of this process.
class ExternalNetwork final : public network::PodNetwork {
 public:
  ExternalNetwork(const network::PodNetworkConfig& config, Folders folders)
      : config_(config),
        folders_(std::move(folders)),
        records_(config.state_dir + "/cni"),
        v6_first_(config.cluster_cidrs.at(0).address.bits() == 128) {}

  // A bridge without ports holds the address, so that it goes with the instance's other links.
  Status set_up() const {
    network::Links links = TRY(network::Links::open());
    const std::string name = network::bridge_name(config_.instance);
    if (!links.find(name)) TRY(links.add_bridge(name, 1500));
    const int index = links.find(name).value_or(network::LinkInfo()).index;
    for (const IpAddress& address : own_addresses()) TRY(links.add_address(index, address, address.bits()));
    TRY(links.set_up(index));
    return os::make_dirs(records_, 0700);
  }

  void describe(const std::string& uid, network::PodFacts facts) override {
    pod(uid)->lock()->facts = std::move(facts);
  }

  Result<std::vector<std::string>> attach(const std::string& uid, const std::string& netns_path) override {
    const auto shared = pod(uid);
    auto p = shared->lock();
    os::Fd netns(::open(netns_path.c_str(), O_RDONLY | O_CLOEXEC));
    struct stat file {};
    if (!netns || ::fstat(netns.get(), &file) != 0) return errno_error(netns_path, errno);
    const std::string which = os::boot_id() + " " + netns_path + " " + std::to_string(file.st_ino);
    Json record = read_record(uid);
    const bool same = json::str(record, "netns") == which;
    if (!same || json::find(record, "result").is_null()) {
      if (same) p->netns.reset(::fcntl(netns.get(), F_DUPFD_CLOEXEC, 0));
      TRY(undo(uid, *p));
      record = TRY(new_record(uid, p->facts, which));
      TRY(write_record(uid, record));
      p->netns = std::move(netns);
      if (const Status made = connect(uid, netns_path, record); !made) return (void)undo(uid, *p), made.error();
    } else {
      p->netns = std::move(netns);
    }
    note_namespace(uid, network::netns_cookie(netns_path));
    return addresses_in(json::find(record, "result"), v6_first_);
  }

  Status detach(const std::string& uid) override {
    const auto shared = pod(uid);
    auto p = shared->lock();
    note_namespace(uid, 0);
    const Status done = undo(uid, *p);
    pods_.lock()->erase(uid);
    return done;
  }

  // They were part of the ADD.
  Status set_host_ports(const std::string&, const std::string&, const std::vector<network::HostPort>&) override {
    return {};
  }

  Status retain(const std::vector<std::string>& uids) override {
    Status all;
    for (const std::string& uid : TRY(os::list_directory(records_)))
      if (std::ranges::count(uids, uid) == 0)
        if (const Status done = detach(uid); !done) all = done;
    return all;
  }

  Status set_nodes(const network::Nodes&) override { return {}; }

  std::string trouble() const override {
    const Status own = set_up();
    const auto list = own ? find_configuration(folders_.configurations) : own.error();
    return list ? "" : list.error().message;
  }

  bool takes_pods() const override { return find_configuration(folders_.configurations).has_value(); }

  void on_namespace(std::function<void(uint64_t, bool)> handler) override {
    auto cookies = cookies_.lock();
    cookies->handler = std::move(handler);
    for (const auto& [uid, cookie] : cookies->by_pod)
      if (cookies->handler) cookies->handler(cookie, true);
  }

  std::string bridge_address() const override { return join(texts_of(own_addresses()), ","); }

 private:
  struct Pod {
    network::PodFacts facts;
    os::Fd netns;  // keeps it until DEL, which comes after its sandbox has stopped
  };
  struct Cookies {
    std::map<std::string, uint64_t> by_pod;
    std::function<void(uint64_t, bool)> handler;
  };

  std::vector<IpAddress> own_addresses() const {
    std::vector<IpAddress> all;
    for (const IpRange& range : config_.cluster_cidrs)
      all.push_back(*IpAddress::parse(range.address.bits() == 32 ? kOwnAddress4 : kOwnAddress6));
    return all;
  }

  std::shared_ptr<Guarded<Pod>> pod(const std::string& uid) {
    auto pods = pods_.lock();
    auto& one = (*pods)[uid];
    if (!one) one = std::make_shared<Guarded<Pod>>();
    return one;
  }

  Json read_record(const std::string& uid) const {
    return json::parse_json(os::read_file(records_ + "/" + uid).value_or("")).value_or(Json());
  }
  Status write_record(const std::string& uid, const Json& record) const {
    return os::write_file_atomic(records_ + "/" + uid, json::dump(record), 0600);
  }

  Result<Json> new_record(const std::string& uid, const network::PodFacts& facts, const std::string& netns) const {
    Json record;
    record["list"] = TRY(find_configuration(folders_.configurations));
    if (!facts.ports.empty() && !has_capability(record["list"], "portMappings"))
      return internal_error("host ports need a CNI plugin with the capability portMappings");
    if (!facts.ports.empty()) record["offers"]["portMappings"] = port_mappings(facts.ports);
    for (std::string_view range : split(config_.pod_cidr, ','))
      record["offers"]["ipRanges"].emplace_back().emplace_back()["subnet"] = range;
    record["args"] = "IgnoreUnknown=1;K8S_POD_NAMESPACE=" + facts.ns + ";K8S_POD_NAME=" + facts.name +
                     ";K8S_POD_INFRA_CONTAINER_ID=" + uid + ";K8S_POD_UID=" + uid;
    record["netns"] = netns;
    return record;
  }

  Call call_of(const std::string& uid, const std::string& netns, const Json& record) const {
    return {folders_.programs,           uid, netns, json::str(record, "args"), json::find(record, "list"),
            json::find(record, "offers")};
  }

  Status connect(const std::string& uid, const std::string& netns_path, Json& record) const {
    network::Links inside = TRY(network::Links::open(netns_path));
    if (const auto lo = inside.find("lo")) TRY(inside.set_up(lo->index));
    record["result"] = TRY(add(call_of(uid, netns_path, record)));
    if (addresses_in(record["result"], v6_first_).empty()) return internal_error("the CNI plugins gave it no address");
    return write_record(uid, record);
  }

  // After an Error the record stays, for retain().
  Status undo(const std::string& uid, Pod& p) const {
    const os::Fd netns = std::move(p.netns);
    const std::string path = netns ? "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(netns.get()) : "";
    const Json record = read_record(uid);
    TRY(remove(call_of(uid, path, record), json::find(record, "result")));
    return os::remove_file(records_ + "/" + uid);
  }

  // 0: gone.
  void note_namespace(const std::string& uid, uint64_t cookie) {
    auto cookies = cookies_.lock();
    const uint64_t before = std::exchange(cookies->by_pod[uid], cookie);
    if (cookie == 0) cookies->by_pod.erase(uid);
    if (before == cookie || !cookies->handler) return;
    if (before != 0) cookies->handler(before, false);
    if (cookie != 0) cookies->handler(cookie, true);
  }

  const network::PodNetworkConfig config_;
  const Folders folders_;
  const std::string records_;
  const bool v6_first_;
  Guarded<std::map<std::string, std::shared_ptr<Guarded<Pod>>>> pods_;  // each is locked while its plugins run
  Guarded<Cookies> cookies_;
};

}  // namespace

Result<std::unique_ptr<network::PodNetwork>> make_external_network(const network::PodNetworkConfig& config,
                                                                   Folders folders) {
  auto made = std::make_unique<ExternalNetwork>(config, std::move(folders));
  TRY(made->set_up());
  // Node ports and load balancers lead through the machine, whatever the plugins do.
  for (const IpRange& range : config.cluster_cidrs)
    if (range.address.bits() == 32) network::set_sysctl("/proc/sys/net/ipv4/ip_forward", "1", config.state_dir);
  return std::unique_ptr<network::PodNetwork>(std::move(made));
}

}  // namespace skerry::cni
