// SiteRecord: what a hub knows of one site, and how that stands in its Site. Pure.
#pragma once

#include <map>
#include <string>

#include "delivery/fleet/layout/site_profile.h"
#include "delivery/fleet/protocol/order.h"
#include "delivery/fleet/waves/waves.h"

namespace skerry::fleet {

struct SiteRecord : WaveSite {
  void take_spec(const api::Meta& meta, const Json& spec);
  void take_status(const Json& stored);              // but for `rules`, of which it has only the digest
  bool take_report(const Json& said, WallTime now);  // false: nothing new
  Json status() const;
  // An empty message ends it. Returns whether that is a change.
  bool set_hub_fault(const std::string& reason, const std::string& message);

  SiteProfile profile() const { return {name, labels, rules, undeclared_labels, keeps_labels}; }
  bool takes_part() const { return !report.empty() && !revoked; }
  std::string_view state() const;
  // The hold that it has reported, for a machine that replaces it; null if there is none.
  Json hold() const;
  // Likewise, the fields of the welcome frame that tell which namespaces had data.
  Json claims() const;
  // Of its offer, but for the size.
  Order order(const RolloutPolicy& policy) const;

  std::optional<api::Labels> undeclared_labels{};
  bool keeps_labels = false;
  // What the hub itself has found, by reason. It makes the site Degraded, but stops no rollout.
  std::map<std::string, std::string> hub_faults{};
  std::string offer_fault{};  // why `offer` cannot be sent; `fault` is about the newest commit
  std::string uid{}, key_hash{};
  std::string confirmed{};  // a tree that may remove any number of applications
  bool revoked = false, paused = false;
  int64_t attempt = 0;

  std::string report{};       // bounded and encoded; "": it has never spoken
  bool degraded = false;      // as a whole; `health` is that of its revision
  bool is_unknown = false;    // It lacks the information to tell its health.
  bool has_run_tree = false;  // At any time. A failing machine may report no tree.
  std::string room{};
  std::shared_ptr<const SiteRules> rules{};
  WallTime reported{};

  std::string wave{};
};

}  // namespace skerry::fleet
