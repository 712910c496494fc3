#include "net/podnet/host_firewall.h"

#include <linux/netfilter.h>
#include <linux/rtnetlink.h>

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "net/podnet/filter_legacy.h"
#include "net/podnet/filter_nftables.h"
#include "net/podnet/firewalld.h"
#include "net/podnet/names.h"

namespace skerry::network {
namespace {

// iptables-legacy sends no notifications. Its tables are polled, more rarely while none is loaded.
constexpr int kLegacyPollMs = 10'000, kUnloadedLegacyPollMs = 60'000;
constexpr int kFirstFirewallRetryMs = 500, kLastFirewallRetryMs = 60'000;

// firewalld drops everything through a second table while it reloads.
bool takes_accept_rule(const FilterChain& chain) { return chain.hook && !chain.table.starts_with("firewalld"); }

bool has_firewalld(const FilterChains& chains) { return std::ranges::any_of(chains, &FilterChain::is_firewalld); }

size_t digest_of(const FilterChains& chains) {
  std::string text;
  for (const FilterChain& chain : chains) {
    text += chain.table + chain.name + (chain.policy_drops ? "!" : "");
    for (const FilterRule& rule : chain.rules) text += " " + std::to_string(rule.handle);
  }
  return std::hash<std::string>()(text);
}

// Continues after an error, and returns the last one.
Status place_accept_rules(Netlink& netlink, const FilterChains& chains, bool wanted) {
  Status result;
  for (const FilterChain& chain : chains) {
    if (!takes_accept_rule(chain)) continue;
    const Placement placement = place_accept_rule(chains, chain, wanted);
    const Status changed = chain.legacy_tool.empty() ? change_nftables_chain(netlink, chain, placement)
                                                     : change_legacy_chain(chain, placement);
    if (!changed) result = changed;
    else if (placement.add) LOG_INFO("network", "added a rule for pod traffic to the firewall chain " << chain.str());
  }
  return result;
}

bool has_other_instance(const std::string& instance) {
  auto links = Links::open();
  return links && std::ranges::any_of(links->all(), [&](const LinkInfo& link) {
           return is_skerry_link(link.name) && link.name.ends_with("br") && link.name != bridge_name(instance);
         });
}

}  // namespace

HostFirewall::HostFirewall(std::string state_dir, bool adds_rules, std::function<void()> changed)
    : state_dir_(std::move(state_dir)), adds_rules_(adds_rules), changed_(std::move(changed)) {}

HostFirewall::~HostFirewall() {
  worker_.stop();
  for (auto* watch : {&rule_watch_, &link_watch_, &table_watch_, &firewalld_watch_}) watch->reset();
}

Status HostFirewall::start_watches(const std::string& instance) {
  const auto watch_table = [this](const std::string& name, std::atomic<bool>& changed) {
    return KernelWatch::table(name, [this, &changed] {
      changed = true;
      enqueue();
    });
  };
  // Docker creates its bridge when it starts, which is also when it changes the policy of iptables-legacy.
  const auto is_foreign_link = [](uint16_t type, std::string_view payload) {
    if (type != RTM_NEWLINK) return false;
    const std::string name = parse_link(payload).name;
    return !name.starts_with("sk") && !name.starts_with("veth");
  };
  if (!table_watch_) table_watch_ = TRY(watch_table(admission_table(instance), table_damaged_));
  if (!firewalld_watch_) firewalld_watch_ = TRY(watch_table("firewalld", firewalld_changed_));
  if (!rule_watch_) rule_watch_ = TRY(KernelWatch::rules([this] { enqueue(); }));
  if (!link_watch_) link_watch_ = TRY(KernelWatch::links(is_foreign_link, [this] { enqueue(); }));
  return {};
}

Status HostFirewall::admit(Admission admission) {
  {
    std::lock_guard lock(mutex_);
    if (admission_ == admission) return {};
    if (!admission_) TRY(start_watches(admission.instance));
    admission_ = std::move(admission);
  }
  enqueue();
  return {};
}

bool HostFirewall::is_settled() const {
  std::lock_guard lock(mutex_);
  return !queued_ && !running_;
}

std::string HostFirewall::error() const {
  std::lock_guard lock(mutex_);
  return error_;
}

void HostFirewall::enqueue() {
  std::lock_guard lock(mutex_);
  if (admission_ && !std::exchange(queued_, true)) worker_.post([this] { reconcile(); });
}

void HostFirewall::reconcile() {
  std::unique_lock lock(mutex_);
  queued_ = false;
  running_ = true;
  const Admission admission = admission_.value_or(Admission());
  lock.unlock();

  const size_t digest_before = digest_;
  const Status result = [&]() -> Status {
    if (!netlink_) netlink_ = TRY(Netlink::open(NETLINK_NETFILTER));
    const Status legacy = read_legacy();
    FilterChains chains = TRY(read_nftables_chains(*netlink_));
    chains.insert(chains.end(), legacy_chains_.begin(), legacy_chains_.end());
    digest_ = digest_of(chains);
    const Status applied = apply(admission, chains);
    TRY(apply_to_firewalld(admission, chains));
    return applied ? legacy : applied;
  }();
  retry_ms_ = result ? 0 : std::clamp(2 * retry_ms_, kFirstFirewallRetryMs, kLastFirewallRetryMs);
  if (!result) legacy_fingerprint_.clear();

  lock.lock();
  running_ = false;
  // The first failure is usually a race with a firewall that is reloading.
  const std::string error = result || retry_ms_ == kFirstFirewallRetryMs ? "" : result.error().message;
  if (std::exchange(error_, error) != error && !error.empty())
    LOG_WARN("network", "cannot add rules for pod traffic to the host's firewall: " << error);
  rule_watch_->again_in(!result ? retry_ms_ : legacy_fingerprint_.empty() ? kUnloadedLegacyPollMs : kLegacyPollMs);
  lock.unlock();
  if (digest_ != digest_before) changed_();
}

Status HostFirewall::read_legacy() {
  const std::string fingerprint = legacy_fingerprint();
  if (fingerprint == legacy_fingerprint_ && !fingerprint.empty()) return {};
  legacy_chains_.clear();
  legacy_chains_ = TRY(read_legacy_chains());
  legacy_fingerprint_ = fingerprint;
  return {};
}

Status HostFirewall::apply(const Admission& admission, const FilterChains& chains) {
  const bool is_needed = adds_rules_ && std::ranges::any_of(chains, [&](const FilterChain& chain) {
                           return takes_accept_rule(chain) && place_accept_rule(chains, chain, true).is_needed;
                         });
  const std::string name = admission_table(admission.instance);
  const std::vector<BaseChain> present = TRY(base_chains(*netlink_));
  const auto own_chains = static_cast<size_t>(std::ranges::count(present, name, &BaseChain::table));
  if (is_needed) {
    Table table = admission_rules(admission);
    if (table_damaged_.exchange(false) || own_chains == 0) written_.reset();
    TRY(update_table(*netlink_, table, written_ ? &*written_ : nullptr));
    written_ = std::move(table);
  } else if (own_chains > 0) {
    written_.reset();
    TRY(remove_table(*netlink_, name));
  }
  if (!adds_rules_ && has_other_instance(admission.instance)) return {};
  const Status placed = place_accept_rules(*netlink_, chains, adds_rules_);
  return placed ? read_legacy() : placed;
}

Status HostFirewall::apply_to_firewalld(const Admission& admission, const FilterChains& chains) {
  if (!adds_rules_) return withdraw_from_firewalld(state_dir_, has_firewalld(chains));
  if (!has_firewalld(chains)) {
    firewalld_admission_.reset();
    return {};
  }
  if (!firewalld_changed_.exchange(false) && firewalld_admission_ == admission) return {};
  firewalld_admission_.reset();
  TRY(admit_through_firewalld(admission, state_dir_));
  firewalld_admission_ = admission;
  return {};
}

Result<FilterChains> read_host_chains() {
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  FilterChains chains = TRY(read_nftables_chains(netlink));
  const FilterChains legacy = TRY(read_legacy_chains());
  chains.insert(chains.end(), legacy.begin(), legacy.end());
  return chains;
}

std::string describe_blocking_chains(const FilterChains& chains, const std::vector<Hook>& hooks, bool v4,
                                     const std::string& bridge) {
  std::vector<std::string> names, commands;
  for (const FilterChain& chain : chains) {
    if (!chain.hook || std::ranges::count(hooks, *chain.hook) == 0) continue;
    if (chain.family == (v4 ? NFPROTO_IPV6 : NFPROTO_IPV4) || !may_drop(chains, chain)) continue;
    if (std::ranges::count(names, chain.str()) != 0) continue;
    names.push_back(chain.str());
    commands.push_back(accept_command(chain, bridge));
  }
  if (names.empty()) return "";
  return "the host's firewall drops packets in " + join(names, ", ") + ". To fix it, run: " + join(commands, " && ");
}

Status withdraw_from_firewall(const std::string& instance, const std::string& state_dir) {
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  FilterChains chains = TRY(read_nftables_chains(netlink));
  // Without the program, Skerry cannot have added a legacy rule.
  const FilterChains legacy = read_legacy_chains().value_or(FilterChains());
  chains.insert(chains.end(), legacy.begin(), legacy.end());
  const Status removed = has_other_instance(instance) ? Status() : place_accept_rules(netlink, chains, false);
  TRY(withdraw_from_firewalld(state_dir, has_firewalld(chains)));
  return removed;
}

}  // namespace skerry::network
