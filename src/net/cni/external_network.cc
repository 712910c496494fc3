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
#include "net/cni/attachments.h"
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

class ExternalNetwork final : public network::PodNetwork {
 public:
  ExternalNetwork(const network::PodNetworkConfig& config, Folders folders)
      : config_(config),
        folders_(std::move(folders)),
        attachments_(config.instance, config.state_dir + kPrimaryRecords, folders_.programs),
        v6_first_(config.cluster_cidrs.at(0).address.bits() == 128) {}

  // A bridge without ports holds the address, so that it goes with the instance's other links.
  Status set_up() const {
    network::Links links = TRY(network::Links::open());
    const std::string name = network::bridge_name(config_.instance);
    if (!links.find(name)) TRY(links.add_bridge(name, 1500));
    const int index = links.find(name).value_or(network::LinkInfo()).index;
    for (const IpAddress& address : own_addresses()) TRY(links.add_address(index, address, address.bits()));
    return links.set_up(index);
  }

  void describe(const std::string& uid, network::PodFacts facts) override {
    pod(uid)->lock()->facts = std::move(facts);
  }

  Result<std::vector<std::string>> attach(const std::string& uid, const std::string& netns_path) override {
    const auto shared = pod(uid);
    auto p = shared->lock();
    const Json result = TRY(attachments_.attach({uid}, netns_path, [&] { return plan(uid, p->facts); }));
    std::vector<std::string> addresses = addresses_in(result, v6_first_);
    if (!addresses.empty()) return addresses;
    (void)attachments_.detach({uid});
    return internal_error("the CNI plugins gave it no address");
  }

  Status detach(const std::string& uid) override {
    const auto shared = pod(uid);
    auto p = shared->lock();
    const Status done = attachments_.detach({uid});
    pods_.lock()->erase(uid);
    return done;
  }

  // They were part of the ADD.
  Status set_host_ports(const std::string&, const std::string&, const std::vector<network::HostPort>&) override {
    return {};
  }

  Status retain(const std::vector<std::string>& uids) override {
    Status all;
    for (const auto& [uid, name] : attachments_.all())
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

  bool is_external() const override { return true; }
  bool takes_pods() const override { return find_configuration(folders_.configurations).has_value(); }

  // No pod gets the shortcut, because plugins may add firewall rules to it, as those of service meshes do.
  void on_namespace(std::function<void(uint64_t, bool)>) override {}

  std::string bridge_address() const override { return join(texts_of(own_addresses()), ","); }

 private:
  struct Pod {
    network::PodFacts facts;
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

  Result<Json> plan(const std::string& uid, const network::PodFacts& facts) const {
    Json record;
    record["list"] = TRY(find_configuration(folders_.configurations));
    if (!facts.ports.empty() && !has_capability(record["list"], "portMappings"))
      return internal_error("host ports need a CNI plugin with the capability portMappings");
    if (!facts.ports.empty()) record["offers"]["portMappings"] = port_mappings(facts.ports);
    for (std::string_view range : split(config_.pod_cidr, ','))
      record["offers"]["ipRanges"].emplace_back().emplace_back()["subnet"] = range;
    record["args"] = pod_arguments(facts.ns, facts.name, uid);
    return record;
  }

  const network::PodNetworkConfig config_;
  const Folders folders_;
  const Attachments attachments_;
  const bool v6_first_;
  Guarded<std::map<std::string, std::shared_ptr<Guarded<Pod>>>> pods_;  // each is locked while its plugins run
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
