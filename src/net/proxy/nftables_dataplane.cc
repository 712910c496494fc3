#include <linux/netlink.h>
#include <netinet/in.h>

#include <map>
#include <set>

#include "lib/base/log.h"
#include "net/podnet/nftables.h"
#include "net/proxy/dataplane.h"
#include "net/proxy/service_table.h"
#include "net/proxy/stale_flows.h"

namespace skerry::proxy {
namespace {

class Nftables final : public Dataplane {
 public:
  Nftables(NftablesOptions options, network::Netlink netlink)
      : table_(std::move(options)), netlink_(std::move(netlink)) {}

  std::string_view name() const override { return "nftables"; }

  Status set(const std::string& service, const std::vector<Frontend>& frontends) override {
    const std::vector<Frontend>& before = table_.frontends_of(service);
    if (before == frontends) return {};
    note_udp(service, before);
    note_udp(service, frontends);
    table_.set(service, frontends);
    return {};
  }

  Status commit() override {
    // A failed change leaves the kernel as it was; the whole table is written then.
    if (!is_written_ || !network::change_table(netlink_, table_.take_change())) {
      is_written_ = false;
      TRY(network::update_table(netlink_, table_.take_whole(), nullptr));
      is_written_ = true;
    }
    if (!changed_udp_.empty()) end_flows();
    return {};
  }

  Status mend() override {
    is_written_ = false;
    // What came meanwhile led nowhere.
    for (const auto& [service, frontends] : table_.services()) note_udp(service, frontends);
    return commit();
  }

  void set_namespace(uint64_t, bool) override {}

 private:
  void note_udp(const std::string& service, const std::vector<Frontend>& frontends) {
    for (const Frontend& f : frontends) {
      if (f.protocol != IPPROTO_UDP) continue;
      changed_udp_[{f.ip, f.port}];
      changed_udp_services_.insert(service);
    }
  }

  void end_flows() {
    UdpTargets targets = std::exchange(changed_udp_, {});
    for (const std::string& service : std::exchange(changed_udp_services_, {}))
      for (const Frontend& f : table_.frontends_of(service))
        if (const auto it = targets.find({f.ip, f.port}); f.protocol == IPPROTO_UDP && it != targets.end()) {
          it->second.insert(f.backends.begin(), f.backends.end());
          it->second.insert(f.inside.begin(), f.inside.end());
          it->second.insert(f.serving.begin(), f.serving.end());
        }
    if (Status ended = end_stale_flows(netlink_, targets); !ended)
      LOG_WARN("proxy", "cannot delete the UDP conntrack entries of removed pods: " << ended.error().message);
  }

  ServiceTable table_;
  network::Netlink netlink_;
  bool is_written_ = false;  // an earlier run's table is replaced by the first commit
  UdpTargets changed_udp_;   // since the last commit; without their backends
  std::set<std::string> changed_udp_services_;
};

}  // namespace

Result<std::unique_ptr<Dataplane>> make_nftables_dataplane(const NftablesOptions& options) {
  auto netlink = TRY(network::Netlink::open(NETLINK_NETFILTER));
  return std::unique_ptr<Dataplane>(new Nftables(options, std::move(netlink)));
}

}  // namespace skerry::proxy
