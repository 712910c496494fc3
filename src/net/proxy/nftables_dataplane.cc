#include <linux/netlink.h>
#include <netinet/in.h>

#include <map>
#include <optional>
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
      : options_(std::move(options)), netlink_(std::move(netlink)) {}

  std::string_view name() const override { return "nftables"; }

  Status set(const std::string& service, const std::vector<Frontend>& frontends) override {
    auto it = services_.find(service);
    if (it == services_.end() ? frontends.empty() : it->second == frontends) return {};
    dirty_ = true;
    if (it != services_.end()) note_udp(it->second);
    note_udp(frontends);
    if (frontends.empty()) services_.erase(it);
    else services_[service] = frontends;
    return {};
  }

  Status commit() override {
    if (!dirty_) return {};
    network::Table wanted = plan_service_table(options_, services_);
    // A failed change leaves the kernel as it was; the next one then starts afresh.
    auto done = network::update_table(netlink_, wanted, written_ ? &*written_ : nullptr);
    if (done) written_ = std::move(wanted);
    else written_.reset();
    dirty_ = !done.has_value();
    if (done && !changed_udp_.empty()) end_flows();
    return done;
  }

  Status mend() override {
    written_.reset();
    dirty_ = true;
    for (const auto& [service, frontends] : services_) note_udp(frontends);  // what came meanwhile led nowhere
    return commit();
  }

  void set_namespace(uint64_t, bool) override {}

 private:
  void note_udp(const std::vector<Frontend>& frontends) {
    for (const Frontend& f : frontends)
      if (f.protocol == IPPROTO_UDP) changed_udp_[{f.ip, f.port}];
  }

  void end_flows() {
    UdpTargets targets = std::exchange(changed_udp_, {});
    for (const auto& [service, frontends] : services_)
      for (const Frontend& f : frontends)
        if (const auto it = targets.find({f.ip, f.port}); f.protocol == IPPROTO_UDP && it != targets.end()) {
          it->second.insert(f.backends.begin(), f.backends.end());
          it->second.insert(f.inside.begin(), f.inside.end());
          it->second.insert(f.serving.begin(), f.serving.end());
        }
    if (Status ended = end_stale_flows(netlink_, targets); !ended)
      LOG_WARN("proxy", "cannot delete the UDP conntrack entries of removed pods: " << ended.error().message);
  }

  const NftablesOptions options_;
  network::Netlink netlink_;
  std::optional<network::Table> written_;
  bool dirty_ = true;  // an earlier run's table is replaced by the first commit
  std::map<std::string, std::vector<Frontend>> services_;
  UdpTargets changed_udp_;  // since the last commit; without their backends
};

}  // namespace

Result<std::unique_ptr<Dataplane>> make_nftables_dataplane(const NftablesOptions& options) {
  auto netlink = TRY(network::Netlink::open(NETLINK_NETFILTER));
  return std::unique_ptr<Dataplane>(new Nftables(options, std::move(netlink)));
}

}  // namespace skerry::proxy
