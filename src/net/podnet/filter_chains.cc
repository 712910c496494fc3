#include "net/podnet/filter_chains.h"

#include <linux/netfilter.h>

#include <algorithm>
#include <set>

#include "lib/base/strings.h"

namespace skerry::network {
namespace {

const char* nft_family_name(uint8_t family) {
  return family == NFPROTO_IPV4 ? "ip" : family == NFPROTO_IPV6 ? "ip6" : "inet";
}

// Follows jumps, and visits each chain once.
class DropSearch {
 public:
  DropSearch(const FilterChains& all, const FilterChain& start, bool unconditional)
      : all_(all), start_(start), unconditional_(unconditional) {}

  bool leads_to_drop(const FilterRule& rule) {
    if (unconditional_ && rule.has_match) return false;
    if (rule.drops) return true;
    // Every ordinary packet returns from this chain, which comes before the administrator's rules.
    if (unconditional_ && rule.jump == "ufw-not-local") return false;
    if (rule.jump.empty() || !visited_.insert(rule.jump).second) return false;
    for (const FilterChain& chain : all_)
      if (chain.name == rule.jump && chain.table == start_.table && chain.family == start_.family &&
          chain.legacy_tool == start_.legacy_tool)
        return std::ranges::any_of(chain.rules, [this](const FilterRule& next) { return leads_to_drop(next); });
    return false;
  }

 private:
  const FilterChains& all_;
  const FilterChain& start_;
  const bool unconditional_;
  std::set<std::string> visited_;
};

// ufw logs every packet that reaches these chains as blocked.
bool is_ufw_epilogue(const FilterRule& rule) {
  return rule.jump.starts_with("ufw-after-") || rule.jump.starts_with("ufw6-after-");
}

// Splits at spaces outside of double quotes, as iptables prints comments and log prefixes.
std::vector<std::string_view> iptables_arguments(std::string_view line) {
  std::vector<std::string_view> arguments;
  size_t start = 0;
  bool quoted = false;
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\' && quoted) {
      ++i;
    } else if (line[i] == '"') {
      quoted = !quoted;
    } else if (line[i] == ' ' && !quoted) {
      arguments.push_back(line.substr(start, i - start));
      start = i + 1;
    }
  }
  if (start < line.size()) arguments.push_back(line.substr(start));
  return arguments;
}

// `arguments` begin with "-A" and the chain.
FilterRule parse_iptables_rule(const std::vector<std::string_view>& arguments) {
  FilterRule rule;
  for (size_t i = 2; i + 1 < arguments.size(); ++i) {
    const std::string_view option = arguments[i], value = arguments[i + 1];
    if (option == "-j" || option == "-g") {
      rule.drops = value == "DROP" || value == "REJECT";
      if (!rule.drops) rule.jump = value;
      break;
    }
    if (option == "--comment") rule.is_ours = value.find(kAdmissionComment) != std::string_view::npos;
    if (option == "--comment" || (option == "-m" && value == "comment")) ++i;
    else rule.has_match = true;
  }
  return rule;
}

std::optional<Hook> hook_of_iptables_chain(std::string_view name) {
  if (name == "INPUT") return Hook::kInput;
  if (name == "FORWARD") return Hook::kForward;
  if (name == "OUTPUT") return Hook::kOutput;
  return std::nullopt;
}

// nft's names may hold characters that a shell would interpret.
std::string shell_argument(const std::string& text) {
  if (std::ranges::all_of(text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; }))
    return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

}  // namespace

bool FilterChain::is_iptables() const {
  return family != NFPROTO_INET && hook_of_iptables_chain(name) &&
         (table == "filter" || table == "mangle" || table == "raw" || table == "security");
}

std::string FilterChain::str() const {
  if (is_firewalld()) return "firewalld";
  return (legacy_tool.empty() ? nft_family_name(family) + (" " + table) : legacy_tool) + " " + name;
}

Placement place_accept_rule(const FilterChains& all, const FilterChain& chain, bool wanted) {
  DropSearch search(all, chain, true);
  const auto drops_rest = std::ranges::find_if(chain.rules, [&](auto& rule) { return search.leads_to_drop(rule); });
  const auto next = std::find_if(chain.rules.begin(), drops_rest, is_ufw_epilogue);
  Placement placement;
  placement.is_needed = chain.policy_drops || drops_rest != chain.rules.end();
  placement.add = wanted && placement.is_needed;
  for (auto rule = chain.rules.begin(); rule != chain.rules.end(); ++rule) {
    if (!rule->is_ours) continue;
    if (placement.add && rule + 1 == next) placement.add = false;
    else placement.remove.push_back(rule->handle);
  }
  if (placement.add && next != chain.rules.end()) placement.before = next->handle;
  return placement;
}

bool may_drop(const FilterChains& all, const FilterChain& chain) {
  DropSearch search(all, chain, false);
  return chain.policy_drops || std::ranges::any_of(chain.rules, [&](auto& rule) { return search.leads_to_drop(rule); });
}

std::string accept_command(const FilterChain& chain, const std::string& bridge) {
  if (chain.is_firewalld()) return "firewall-cmd --zone=trusted --change-interface=" + bridge;
  const bool out = chain.hook == Hook::kOutput;
  if (std::ranges::any_of(chain.rules, is_ufw_epilogue))
    return std::string(chain.hook == Hook::kForward ? "ufw route" : "ufw") + " prepend allow " + (out ? "out" : "in") +
           " on " + bridge;
  if (!chain.is_iptables())
    return std::string("nft insert rule ") + nft_family_name(chain.family) + " " + shell_argument(chain.table) + " " +
           shell_argument(chain.name) + (out ? " oifname " : " iifname ") + bridge + " accept";
  const std::string nft_tool = chain.family == NFPROTO_IPV4 ? "iptables" : "ip6tables";
  return (chain.legacy_tool.empty() ? nft_tool : chain.legacy_tool) +
         (chain.table == "filter" ? "" : " -t " + chain.table) + " -I " + chain.name + (out ? " -o " : " -i ") +
         bridge + " -j ACCEPT";
}

FilterChains parse_iptables_rules(std::string_view listing, uint8_t family, const std::string& tool) {
  FilterChains chains;
  for (const std::string_view line : split(listing, '\n')) {
    const std::vector<std::string_view> arguments = iptables_arguments(line);
    if (arguments.size() < 2) continue;
    const std::string name(arguments[1]);
    if (arguments[0] == "-P" || arguments[0] == "-N") {
      const bool drops = arguments.size() > 2 && arguments[2] == "DROP";
      chains.push_back({family, "filter", name, hook_of_iptables_chain(name), drops, {}, tool});
    } else if (const auto chain = std::ranges::find(chains, name, &FilterChain::name);
               arguments[0] == "-A" && chain != chains.end()) {
      chain->rules.push_back(parse_iptables_rule(arguments));
      chain->rules.back().handle = chain->rules.size();
    }
  }
  return chains;
}

}  // namespace skerry::network
