#include "net/policy/firewall.h"

#include <arpa/inet.h>
#include <linux/if_link.h>
#include <linux/netfilter.h>
#include <linux/rtnetlink.h>
#include <unistd.h>

#include "lib/base/log.h"
#include "net/podnet/names.h"
#include "net/policy/rows.h"

namespace skerry::policy {
namespace {

// Whatever the machine's sysctls say of other bridges.
Status show_bridged_packets(const std::string& bridge) {
  network::Message change(RTM_NEWLINK, 0);
  change.fixed(ifinfomsg{}).text(IFLA_IFNAME, bridge).nest(IFLA_LINKINFO, [](network::Message& info) {
    info.text(IFLA_INFO_KIND, "bridge").nest(IFLA_INFO_DATA, [](network::Message& data) {
      data.u8(IFLA_BR_NF_CALL_IPTABLES, 1).u8(IFLA_BR_NF_CALL_IP6TABLES, 1);
    });
  });
  return TRY(network::Netlink::open(NETLINK_ROUTE))
      .call(change,
            "Skerry's bridge " + bridge + " (with another CNI plugin, set disable-network-policy on the server)");
}

}  // namespace

Status bridges_are_filtered() {
  if (::access("/proc/sys/net/bridge", F_OK) == 0) return {};
  return Error(Reason::kServiceUnavailable,
               "the kernel does not filter bridged traffic between pods of one node: run modprobe br_netfilter");
}

Status Firewall::write_program(const std::vector<PodPlan>& plan, const NodeWiring& wiring) {
  if (!program_) program_ = TRY(Program::load(pin_dir_));
  return program_->write(plan_rows(plan, wiring));
}

Status Firewall::write(const std::vector<PodPlan>& plan, NodeWiring wiring) {
  if (!netlink_) netlink_ = TRY(network::Netlink::open(NETLINK_NETFILTER));
  if (!watch_)
    watch_ = TRY(network::KernelWatch::table(network::policy_table(instance_), [this] {
      doubtful_ = true;
      damaged_();
    }));
  wiring.bridged_is_filtered = bridges_are_filtered().has_value();
  if (engine_ != "nftables")
    if (const Status judging = write_program(plan, wiring); !judging) {
      if (engine_ == "ebpf") return judging;
      LOG_INFO("policy", "by nftables: " << judging.error().message);
      engine_ = "nftables";
    }
  const bool by_program = engine_ != "nftables";
  // In this order: a new pod is mute until the last knows it, and one engine ends only when the other judges.
  network::Table tables[] = {by_program ? connection_table({}, wiring) : connection_table(plan, wiring),
                             bridge_table(plan, wiring)};
  const bool whole = doubtful_.exchange(false);
  Status done;
  if (whole || written_[1] != tables[1]) done = show_bridged_packets(network::bridge_name(instance_));
  for (size_t i = 0; i < 2 && done; ++i) {
    done = network::update_table(*netlink_, tables[i], whole || !written_[i] ? nullptr : &*written_[i]);
    if (done) written_[i] = std::move(tables[i]);
  }
  if (!done) doubtful_ = true;
  if (!done || by_program) return done;
  program_.reset();
  return remove_program(pin_dir_);
}

Status Firewall::lift() {
  watch_.reset();
  program_.reset();
  TRY(remove_program(pin_dir_));
  if (!netlink_) netlink_ = TRY(network::Netlink::open(NETLINK_NETFILTER));
  for (auto& table : written_) table.reset();
  const std::vector<network::BaseChain> chains = TRY(network::base_chains(*netlink_));
  const std::string name = network::policy_table(instance_);
  for (const bool of_bridges : {true, false})
    if (std::ranges::any_of(chains, [&](const network::BaseChain& chain) {
          return chain.table == name && (chain.family == NFPROTO_BRIDGE) == of_bridges;
        }))
      TRY(network::remove_table(*netlink_, name, of_bridges));
  netlink_.reset();
  return {};
}

}  // namespace skerry::policy
