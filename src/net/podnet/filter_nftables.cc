#include "net/podnet/filter_nftables.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>

#include <algorithm>

namespace skerry::network {
namespace {

Message filter_message(uint16_t type, uint16_t flags, uint8_t family) {
  const bool is_batch = type >= NFNL_MSG_BATCH_BEGIN;
  Message message(is_batch ? type : static_cast<uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type), flags);
  message.fixed(nfgenmsg{family, NFNETLINK_V0, htons(is_batch ? NFNL_SUBSYS_NFTABLES : 0)});
  return message;
}

// The value of the attribute `type`; empty if it is absent.
std::string_view attribute_in(std::string_view attributes, uint16_t type) {
  std::string_view found;
  each_attr(attributes, [&](uint16_t each, std::string_view value) {
    if (each == type) found = value;
  });
  return found;
}
std::string text_in(std::string_view attributes, uint16_t type) {
  const std::string_view value = attribute_in(attributes, type);
  return std::string(value.substr(0, value.find('\0')));
}
uint32_t number_in(std::string_view attributes, uint16_t type) {
  return ntohl(read_as<uint32_t>(attribute_in(attributes, type)));
}

void read_expression(std::string_view expression, FilterRule& rule) {
  const std::string name = text_in(expression, NFTA_EXPR_NAME);
  const std::string_view data = attribute_in(expression, NFTA_EXPR_DATA);
  if (name == "immediate") {
    const std::string_view verdict = attribute_in(attribute_in(data, NFTA_IMMEDIATE_DATA), NFTA_DATA_VERDICT);
    if (verdict.empty()) return;
    rule.drops = number_in(verdict, NFTA_VERDICT_CODE) == NF_DROP;
    rule.jump = text_in(verdict, NFTA_VERDICT_CHAIN);
  } else if (name == "reject" || name == "target") {
    rule.drops = name == "reject" || text_in(data, NFTA_TARGET_NAME) == "REJECT";
  } else if (name != "counter" && name != "log" && (name != "match" || text_in(data, NFTA_MATCH_NAME) != "comment")) {
    rule.has_match = true;
  }
}

FilterRule read_filter_rule(std::string_view attributes) {
  FilterRule rule;
  rule.handle = be64toh(read_as<uint64_t>(attribute_in(attributes, NFTA_RULE_HANDLE)));
  rule.is_ours = attributes.find(kAdmissionComment) != std::string_view::npos;  // in its user data or a comment match
  each_attr(attribute_in(attributes, NFTA_RULE_EXPRESSIONS),
            [&](uint16_t, std::string_view expression) { read_expression(expression, rule); });
  return rule;
}

FilterChain read_filter_chain(uint8_t family, std::string_view attributes) {
  FilterChain chain{family, text_in(attributes, NFTA_CHAIN_TABLE), text_in(attributes, NFTA_CHAIN_NAME)};
  const std::string_view hook = attribute_in(attributes, NFTA_CHAIN_HOOK);
  if (hook.empty() || text_in(attributes, NFTA_CHAIN_TYPE) == "nat") return chain;
  const uint32_t number = number_in(hook, NFTA_HOOK_HOOKNUM);
  if (number == NF_INET_LOCAL_IN) chain.hook = Hook::kInput;
  if (number == NF_INET_FORWARD) chain.hook = Hook::kForward;
  if (number == NF_INET_LOCAL_OUT) chain.hook = Hook::kOutput;
  chain.policy_drops = number_in(attributes, NFTA_CHAIN_POLICY) == NF_DROP;
  return chain;
}

// iptables-nft before 1.8.8 ignores a native match on the mark, so iptables-save would turn the rule into one that
// accepts everything. Every version reads the mark match of x_tables.
std::string accept_expressions(bool for_iptables) {
  if (!for_iptables) return Rule().mark_is(kAdmissionMark).accept().expressions();
  const uint32_t mark_and_mask[4] = {kAdmissionMark, kAdmissionMark};  // struct xt_mark_mtinfo1, padded
  Message list(0, 0);
  list.nest(NFTA_LIST_ELEM | NLA_F_NESTED, [&](Message& expression) {
    expression.text(NFTA_EXPR_NAME, "match").nest(NFTA_EXPR_DATA | NLA_F_NESTED, [&](Message& data) {
      data.text(NFTA_MATCH_NAME, "mark").be32(NFTA_MATCH_REV, 1);
      data.attr(NFTA_MATCH_INFO, mark_and_mask, sizeof mark_and_mask);
    });
  });
  list.nest(NFTA_LIST_ELEM | NLA_F_NESTED, [](Message& expression) { expression.text(NFTA_EXPR_NAME, "counter"); });
  return std::string(list.body()) + Rule().accept().expressions();
}

}  // namespace

Result<FilterChains> read_nftables_chains(Netlink& netlink) {
  FilterChains chains;
  const auto add_chain = [&](uint16_t, std::string_view payload) {
    if (payload.size() < sizeof(nfgenmsg)) return;
    const uint8_t family = read_as<nfgenmsg>(payload).nfgen_family;
    if (family != NFPROTO_IPV4 && family != NFPROTO_IPV6 && family != NFPROTO_INET) return;
    FilterChain chain = read_filter_chain(family, payload.substr(sizeof(nfgenmsg)));
    if (!chain.table.starts_with("skerry") && chain.table != "nat") chains.push_back(std::move(chain));
  };
  TRY(netlink.dump(filter_message(NFT_MSG_GETCHAIN, NLM_F_DUMP, NFPROTO_UNSPEC), "list chains", add_chain));
  for (FilterChain& chain : chains) {
    Message request = filter_message(NFT_MSG_GETRULE, NLM_F_DUMP, chain.family);
    request.text(NFTA_RULE_TABLE, chain.table).text(NFTA_RULE_CHAIN, chain.name);
    TRY(netlink.dump(request, "list the rules of " + chain.str(), [&](uint16_t, std::string_view payload) {
      if (payload.size() >= sizeof(nfgenmsg)) chain.rules.push_back(read_filter_rule(payload.substr(sizeof(nfgenmsg))));
    }));
  }
  return chains;
}

Status change_nftables_chain(Netlink& netlink, const FilterChain& chain, const Placement& placement) {
  std::vector<Message> batch{filter_message(NFNL_MSG_BATCH_BEGIN, 0, NFPROTO_UNSPEC)};
  const auto add = [&](uint16_t type, uint16_t flags) -> Message& {
    batch.push_back(filter_message(type, flags, chain.family));
    return batch.back().text(NFTA_RULE_TABLE, chain.table).text(NFTA_RULE_CHAIN, chain.name);
  };
  if (placement.add) {
    Message& rule = add(NFT_MSG_NEWRULE, placement.before == 0 ? NLM_F_CREATE | NLM_F_APPEND : NLM_F_CREATE);
    if (placement.before != 0) rule.be64(NFTA_RULE_POSITION, placement.before);
    const std::string expressions = accept_expressions(chain.is_iptables());
    rule.attr(NFTA_RULE_EXPRESSIONS | NLA_F_NESTED, expressions.data(), expressions.size());
    // libnftnl's format: type 0, length, text.
    std::string comment{'\0', static_cast<char>(kAdmissionComment.size() + 1)};
    comment.append(kAdmissionComment).push_back('\0');
    rule.attr(NFTA_RULE_USERDATA, comment.data(), comment.size());
  }
  for (const uint64_t handle : placement.remove) add(NFT_MSG_DELRULE, 0).be64(NFTA_RULE_HANDLE, handle);
  if (batch.size() == 1) return {};
  batch.push_back(filter_message(NFNL_MSG_BATCH_END, 0, NFPROTO_UNSPEC));
  return netlink.batch(batch, "change the chain " + chain.str());
}

}  // namespace skerry::network
