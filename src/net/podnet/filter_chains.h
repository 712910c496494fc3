// Filter chains: the host's firewall as Skerry reads it, the same for nftables and for iptables-legacy, and where
// Skerry's accept rule belongs in it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/podnet/nftables.h"

namespace skerry::network {

// The comment by which the accept rule is recognized, also after iptables-save and iptables-restore.
inline constexpr std::string_view kAdmissionComment = "skerry-pod-traffic";

struct FilterRule {
  uint64_t handle = 0;  // nftables' handle, or the line number in iptables-legacy
  bool is_ours = false, has_match = false, drops = false;
  std::string jump{};  // the chain that it jumps or goes to
  friend bool operator==(const FilterRule&, const FilterRule&) = default;
};

struct FilterChain {
  uint8_t family = 0;  // NFPROTO_IPV4, NFPROTO_IPV6 or NFPROTO_INET
  std::string table, name;
  std::optional<Hook> hook{};  // of a base chain: input, forward or output
  bool policy_drops = false;
  std::vector<FilterRule> rules{};
  std::string legacy_tool{};  // the program that manages the chain; empty for nftables

  bool is_firewalld() const { return table == "firewalld"; }
  // Whether the iptables program, of either variant, has to be able to read its rules.
  bool is_iptables() const;
  std::string str() const;  // "ip filter FORWARD", "iptables-legacy FORWARD"
  friend bool operator==(const FilterChain&, const FilterChain&) = default;
};
using FilterChains = std::vector<FilterChain>;

// What to change in a base chain. The accept rule goes after the administrator's own rules, which therefore still
// apply to pods, and before whatever drops the remaining packets.
struct Placement {
  bool is_needed = false;          // the chain drops what no rule accepts
  std::vector<uint64_t> remove{};  // handles of accept rules that are misplaced or no longer needed
  bool add = false;
  uint64_t before = 0;  // the handle of the rule that follows the new one; 0: append
  friend bool operator==(const Placement&, const Placement&) = default;
};
Placement place_accept_rule(const FilterChains& all, const FilterChain& chain, bool wanted);

// Whether any packet can be dropped by `chain` or by a chain that it jumps to.
bool may_drop(const FilterChains& all, const FilterChain& chain);

// The shell command that makes the base chain `chain` accept the traffic of `bridge` before all of its other rules.
std::string accept_command(const FilterChain& chain, const std::string& bridge);

// Reads the output of `tool -S`.
FilterChains parse_iptables_rules(std::string_view listing, uint8_t family, const std::string& tool);

}  // namespace skerry::network
