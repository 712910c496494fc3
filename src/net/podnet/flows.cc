#include "net/podnet/flows.h"

#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/in.h>

namespace skerry::network {
namespace {

struct FlowTuple {
  FlowEnd from, to;
  bool udp = false;
};

FlowTuple read_tuple(std::string_view attributes) {
  FlowTuple t;
  each_attr(attributes, [&](uint16_t part, std::string_view nested) {
    each_attr(nested, [&](uint16_t type, std::string_view v) {
      if (part == CTA_TUPLE_IP) {
        (type == CTA_IP_V4_SRC || type == CTA_IP_V6_SRC ? t.from : t.to).ip = IpAddress::from_bytes(v);
      } else if (part == CTA_TUPLE_PROTO && type == CTA_PROTO_NUM) {
        t.udp = v.size() == 1 && v[0] == IPPROTO_UDP;
      } else if (part == CTA_TUPLE_PROTO && v.size() == 2) {
        (type == CTA_PROTO_SRC_PORT ? t.from : t.to).port =
            static_cast<uint16_t>(static_cast<uint8_t>(v[0]) << 8 | static_cast<uint8_t>(v[1]));
      }
    });
  });
  return t;
}

Message flow_message(uint16_t type, uint16_t flags, uint8_t family) {
  Message message(NFNL_SUBSYS_CTNETLINK << 8 | type, NLM_F_REQUEST | flags);
  message.fixed(nfgenmsg{family, NFNETLINK_V0, 0});
  return message;
}

}  // namespace

Status end_udp_flows(Netlink& netlink, const std::function<bool(FlowEnd, FlowEnd)>& is_stale) {
  std::vector<Message> deletions;
  const auto judge = [&](uint16_t, std::string_view payload) {
    if (payload.size() < sizeof(nfgenmsg)) return;
    std::string_view original, reply;
    each_attr(payload.substr(sizeof(nfgenmsg)), [&](uint16_t type, std::string_view value) {
      if (type == CTA_TUPLE_ORIG) original = value;
      if (type == CTA_TUPLE_REPLY) reply = value;
    });
    const FlowTuple asked = read_tuple(original);
    if (!asked.udp || !is_stale(asked.to, read_tuple(reply).from)) return;
    deletions.push_back(flow_message(IPCTNL_MSG_CT_DELETE, 0, static_cast<uint8_t>(payload[0])));
    deletions.back().attr(CTA_TUPLE_ORIG | NLA_F_NESTED, original.data(), original.size());
  };
  TRY(netlink.dump(flow_message(IPCTNL_MSG_CT_GET, NLM_F_DUMP, AF_UNSPEC), "list flows", judge));
  for (const Message& deletion : deletions) (void)netlink.call(deletion, "end a flow");  // it may have ended
  return {};
}

}  // namespace skerry::network
