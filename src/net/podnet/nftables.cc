#include "net/podnet/nftables.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>

#include <algorithm>
#include <map>
#include <utility>

namespace skerry::network {
namespace {

constexpr uint16_t kNested = NLA_F_NESTED;

uint16_t nft(uint16_t message) { return static_cast<uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | message); }

Message make(uint16_t type, uint16_t flags, uint8_t family = NFPROTO_INET, uint16_t res_id = 0) {
  Message m(type, flags);
  nfgenmsg head{};
  head.nfgen_family = family;
  head.version = NFNETLINK_V0;
  head.res_id = htons(res_id);
  m.fixed(head);
  return m;
}

uint32_t hook_number(Hook h) {
  switch (h) {
    case Hook::kPrerouting:
      return NF_INET_PRE_ROUTING;
    case Hook::kInput:
      return NF_INET_LOCAL_IN;
    case Hook::kForward:
      return NF_INET_FORWARD;
    case Hook::kOutput:
      return NF_INET_LOCAL_OUT;
    case Hook::kPostrouting:
      return NF_INET_POST_ROUTING;
  }
  return 0;
}

template <class T>
std::string_view bytes_of(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// Attributes without a message around them.
Message attributes() { return {0, 0}; }

void put_value(Message& m, uint16_t type, std::string_view value) {
  m.nest(type | kNested, [&](Message& d) { d.attr(NFTA_DATA_VALUE, value.data(), value.size()); });
}

void put_verdict(Message& m, uint16_t type, const Verdict& verdict) {
  constexpr int32_t kCodes[] = {NFT_CONTINUE, NF_ACCEPT, NF_DROP, NFT_RETURN, NFT_JUMP, NFT_GOTO};
  m.nest(type | kNested, [&](Message& d) {
    d.nest(NFTA_DATA_VERDICT | kNested, [&](Message& v) {
      v.be32(NFTA_VERDICT_CODE, static_cast<uint32_t>(kCodes[verdict.kind]));
      if (!verdict.chain.empty()) v.text(NFTA_VERDICT_CHAIN, verdict.chain);
    });
  });
}

// Where a Field is found. `type` is the number by which `nft` knows how to print it.
struct FieldRow {
  enum From : uint8_t { kIpv4, kIpv6, kTransport, kMeta, kOriginal, kReply, kFrame, kArp } from;
  uint8_t at, size, type;
};
constexpr FieldRow kFieldRows[] = {
    {FieldRow::kIpv4, 12, 4, 7},
    {FieldRow::kIpv6, 8, 16, 8},
    {FieldRow::kIpv4, 16, 4, 7},
    {FieldRow::kIpv6, 24, 16, 8},
    {FieldRow::kMeta, NFT_META_L4PROTO, 1, 12},
    {FieldRow::kTransport, 0, 2, 13},
    {FieldRow::kTransport, 2, 2, 13},
    {FieldRow::kMeta, NFT_META_IIFNAME, 16, 41},
    {FieldRow::kMeta, NFT_META_OIFNAME, 16, 41},
    {FieldRow::kMeta, NFT_META_IIF, 4, 20},
    {FieldRow::kMeta, NFT_META_OIF, 4, 20},
    {FieldRow::kOriginal, NFT_CT_SRC_IP, 4, 7},
    {FieldRow::kOriginal, NFT_CT_SRC_IP6, 16, 8},
    {FieldRow::kReply, NFT_CT_SRC_IP, 4, 7},
    {FieldRow::kReply, NFT_CT_SRC_IP6, 16, 8},
    {FieldRow::kReply, NFT_CT_PROTO_SRC, 2, 13},
    {FieldRow::kOriginal, NFT_CT_PROTOCOL, 1, 12},
    {FieldRow::kFrame, 6, 6, 9},
    {FieldRow::kArp, 8, 6, 9},
    {FieldRow::kArp, 14, 4, 7},
    {FieldRow::kTransport, 8, 16, 8},
};
const FieldRow& row_of(Field field) { return kFieldRows[static_cast<size_t>(field)]; }
uint32_t registers_of(Field field) { return (row_of(field).size + 3u) / 4; }

uint32_t key_size(const Set& set) {
  if (set.key.size() == 1) return row_of(set.key[0]).size;
  uint32_t size = 0;
  for (Field field : set.key) size += 4 * registers_of(field);
  return size;
}

// Adds one to a number whose first byte counts most. False: it was the highest.
bool count_up(std::string& number) {
  for (size_t i = number.size(); i-- > 0;)
    if ((number[i] = static_cast<char>(number[i] + 1)) != 0) return true;
  return false;
}

// The messages of one transaction.
class Transaction {
 public:
  Transaction(const std::string& table, bool of_bridges)
      : table_(table), family_(of_bridges ? NFPROTO_BRIDGE : NFPROTO_INET) {
    batch_.push_back(make(NFNL_MSG_BATCH_BEGIN, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES));
  }

  // The table is the first attribute of every kind of message. Good until the next one is added.
  Message& add(uint16_t message, uint16_t flags = 0, uint8_t family = 0) {
    return batch_.emplace_back(make(nft(message), flags, family != 0 ? family : family_)).text(NFTA_TABLE_NAME, table_);
  }

  // Also the table of IPv4 alone that earlier versions wrote. Each is made first, so that there is one to delete.
  void remove_table() {
    for (uint8_t family : {uint8_t{NFPROTO_IPV4}, family_}) {
      add(NFT_MSG_NEWTABLE, NLM_F_CREATE, family);
      add(NFT_MSG_DELTABLE, 0, family);
    }
  }

  void add_chain(const Chain& chain) {
    Message& m = add(NFT_MSG_NEWCHAIN, NLM_F_CREATE).text(NFTA_CHAIN_NAME, chain.name);
    if (!chain.hook) return;
    m.nest(NFTA_CHAIN_HOOK | kNested, [&](Message& h) {
      h.be32(NFTA_HOOK_HOOKNUM, hook_number(*chain.hook));
      h.be32(NFTA_HOOK_PRIORITY, static_cast<uint32_t>(chain.priority));
    });
    m.be32(NFTA_CHAIN_POLICY, NF_ACCEPT).text(NFTA_CHAIN_TYPE, chain.type);
  }

  void add_rules(const Chain& chain) {
    for (const Rule& rule : chain.rules)
      add(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND)
          .text(NFTA_RULE_CHAIN, chain.name)
          .attr(NFTA_RULE_EXPRESSIONS | kNested, rule.expressions().data(), rule.expressions().size());
  }

  void add_set(const Set& set) {
    constexpr uint32_t kFlags[] = {
        0, NFT_SET_INTERVAL, NFT_SET_MAP, NFT_SET_EVAL | NFT_SET_TIMEOUT, NFT_SET_INTERVAL | NFT_SET_MAP, NFT_SET_MAP};
    uint32_t type = 0;
    for (Field field : set.key) type = type << 6 | row_of(field).type;
    Message& m = add(NFT_MSG_NEWSET, NLM_F_CREATE).text(NFTA_SET_NAME, set.name);
    m.be32(NFTA_SET_FLAGS, kFlags[set.kind]).be32(NFTA_SET_KEY_TYPE, type).be32(NFTA_SET_KEY_LEN, key_size(set));
    m.be32(NFTA_SET_ID, static_cast<uint32_t>(batch_.size()));
    if (set.kind == Set::kDestinations) {
      const FieldRow& address = row_of(set.key[0]);
      m.be32(NFTA_SET_DATA_TYPE, uint32_t{address.type} << 6 | row_of(Field::kDestinationPort).type);
      m.be32(NFTA_SET_DATA_LEN, address.size + 4u);
    } else if (kFlags[set.kind] & NFT_SET_MAP) {
      m.be32(NFTA_SET_DATA_TYPE, NFT_DATA_VERDICT);
    }
    // A note for `nft`, which else prints names and indexes backwards: the key is in this machine's byte order.
    if (set.key.size() == 1 && row_of(set.key[0]).from == FieldRow::kMeta) {
      const std::string note = std::string("\0\4", 2).append(bytes_of(uint32_t{1}));
      m.attr(NFTA_SET_USERDATA, note.data(), note.size());
    }
  }

  void add_elements(const Set& set) { put_elements(set, NFT_MSG_NEWSETELEM, NLM_F_CREATE); }
  void remove_elements(const Set& set) { put_elements(set, NFT_MSG_DELSETELEM, 0); }

  void put_elements(const Set& set, uint16_t message, uint16_t flags) {
    const size_t size = key_size(set);
    std::string list;
    auto send = [&] {
      add(message, flags)
          .text(NFTA_SET_ELEM_LIST_SET, set.name)
          .attr(NFTA_SET_ELEM_LIST_ELEMENTS | kNested, list.data(), list.size());
      list.clear();
    };
    auto put = [&](std::string_view key, const Verdict& verdict, bool ends_interval, std::string_view data = {}) {
      if (list.size() > 60000 && !ends_interval) send();  // an attribute ends at 64 kB
      Message m = attributes();
      m.nest(NFTA_LIST_ELEM | kNested, [&](Message& e) {
        put_value(e, NFTA_SET_ELEM_KEY, key.substr(0, size));
        if (verdict.kind != Verdict::kNone) put_verdict(e, NFTA_SET_ELEM_DATA, verdict);
        if (!data.empty()) put_value(e, NFTA_SET_ELEM_DATA, data);
        if (ends_interval) e.be32(NFTA_SET_ELEM_FLAGS, NFT_SET_ELEM_INTERVAL_END);
      });
      list += m.body();
    };
    if (set.kind == Set::kIntervals) {
      // The kernel wants them apart, each as its first value and the first behind it.
      std::map<std::string, int> steps;  // by how many more intervals there are from here on
      for (const Element& e : set.elements) {
        const std::string first = e.key.bytes().substr(0, size);
        std::string behind = e.last.bytes().empty() ? first : e.last.bytes().substr(0, size);
        if (behind < first) continue;
        ++steps[first];
        if (count_up(behind)) --steps[behind];
      }
      int depth = 0;
      for (auto& [at, step] : steps) {
        if ((depth == 0) != (depth + step == 0)) put(at, {}, depth != 0);
        depth += step;
      }
    } else if (set.kind == Set::kIntervalVerdicts) {
      for (const Element& e : set.elements) {
        put(e.key.bytes(), e.verdict, false);
        if (std::string behind = e.last.bytes().substr(0, size); count_up(behind)) put(behind, {}, true);
      }
    } else {
      for (const Element& e : set.elements) put(e.key.bytes(), e.verdict, false, e.destination.bytes());
    }
    if (!list.empty()) send();
  }

  Status commit(Netlink& netlink) {
    if (batch_.size() == 1) return {};
    batch_.push_back(make(NFNL_MSG_BATCH_END, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES));
    return netlink.batch(batch_, "nftables table " + table_);
  }

 private:
  const std::string& table_;
  const uint8_t family_;
  std::vector<Message> batch_;
};

// Where each of `now` is in `before`, by name (-1: nowhere); `gone` gets the names of those that are only there.
template <class T>
std::vector<int> places_in(const std::vector<T>& before, const std::vector<T>& now, std::vector<std::string>& gone) {
  std::map<std::string, int> left;
  for (size_t i = 0; i < before.size(); ++i) left[before[i].name] = static_cast<int>(i);
  std::vector<int> places;
  for (const T& one : now) {
    auto found = left.extract(one.name);
    places.push_back(found ? found.mapped() : -1);
  }
  for (auto& entry : left) gone.push_back(entry.first);
  return places;
}

// In an order in which nothing is named before it is there, or deleted while it is named. False: a chain or a set has
// become one of another kind, which cannot be said as a difference.
bool add_difference(Transaction& t, const Table& before, const Table& now, const std::vector<Set>& added = {}) {
  std::vector<std::string> gone_chains, gone_sets;
  const std::vector<int> chains = places_in(before.chains, now.chains, gone_chains);
  const std::vector<int> sets = places_in(before.sets, now.sets, gone_sets);
  for (size_t i = 0; i < chains.size(); ++i)
    if (chains[i] < 0) t.add_chain(now.chains[i]);
  for (size_t i = 0; i < sets.size(); ++i) {
    const Set& set = now.sets[i];
    if (sets[i] < 0) {
      t.add_set(set);
    } else {
      const Set& old = before.sets[static_cast<size_t>(sets[i])];
      if (old.kind != set.kind || old.key != set.key) return false;
      if (old.elements == set.elements) continue;
      t.add(NFT_MSG_DELSETELEM).text(NFTA_SET_ELEM_LIST_SET, set.name);  // all of them
    }
    t.add_elements(set);
  }
  for (const Set& set : added) t.add_elements(set);
  for (size_t i = 0; i < chains.size(); ++i) {
    const Chain& chain = now.chains[i];
    if (chains[i] >= 0) {
      const Chain& old = before.chains[static_cast<size_t>(chains[i])];
      if (old.hook != chain.hook || old.priority != chain.priority || old.type != chain.type) return false;
      if (old.rules == chain.rules) continue;
      t.add(NFT_MSG_DELRULE).text(NFTA_RULE_CHAIN, chain.name);  // all of them
    }
    t.add_rules(chain);
  }
  for (auto& name : gone_chains) t.add(NFT_MSG_DELRULE).text(NFTA_RULE_CHAIN, name);
  for (auto& name : gone_sets) t.add(NFT_MSG_DELSET).text(NFTA_SET_NAME, name);
  for (auto& name : gone_chains) t.add(NFT_MSG_DELCHAIN).text(NFTA_CHAIN_NAME, name);
  return true;
}

}  // namespace

Key& Key::address(const IpAddress& ip) {
  bytes_ += ip.bytes();
  return *this;
}
Key& Key::protocol(uint8_t l4) {
  bytes_.append(bytes_of(l4)).append(3, '\0');
  return *this;
}
Key& Key::port(uint16_t port) {
  bytes_.append(bytes_of(htons(port))).append(2, '\0');
  return *this;
}
Key& Key::interface(const std::string& name) {
  const size_t end = bytes_.size() + 16;
  bytes_.append(name).resize(end, '\0');
  return *this;
}
Key& Key::index(int interface_index) {
  bytes_ += bytes_of(interface_index);
  return *this;
}

Key& Key::mac(std::string_view six_bytes) {
  bytes_.append(six_bytes).append(2, '\0');
  return *this;
}

Rule& Rule::add(const char* name, const Message& data) {
  Message m = attributes();
  m.nest(NFTA_LIST_ELEM | kNested, [&](Message& e) {
    e.text(NFTA_EXPR_NAME, name).attr(NFTA_EXPR_DATA | kNested, data.body().data(), data.body().size());
  });
  expressions_ += m.body();
  return *this;
}

Rule& Rule::compare(uint32_t op, std::string_view value) {
  Message m = attributes();
  put_value(m.be32(NFTA_CMP_SREG, NFT_REG_1).be32(NFTA_CMP_OP, op), NFTA_CMP_DATA, value);
  return add("cmp", m);
}

Rule& Rule::mask(std::string_view bits, std::string_view flipped) {
  Message m = attributes();
  m.be32(NFTA_BITWISE_SREG, NFT_REG_1).be32(NFTA_BITWISE_DREG, NFT_REG_1);
  m.be32(NFTA_BITWISE_LEN, static_cast<uint32_t>(bits.size()));
  put_value(m, NFTA_BITWISE_MASK, bits);
  put_value(m, NFTA_BITWISE_XOR, flipped.empty() ? std::string(bits.size(), '\0') : std::string(flipped));
  return add("bitwise", m);
}

Rule& Rule::payload(uint32_t base, uint32_t offset, uint32_t size, uint32_t reg) {
  return add("payload", attributes()
                            .be32(NFTA_PAYLOAD_DREG, reg)
                            .be32(NFTA_PAYLOAD_BASE, base)
                            .be32(NFTA_PAYLOAD_OFFSET, offset)
                            .be32(NFTA_PAYLOAD_LEN, size));
}

Rule& Rule::meta(uint32_t key, uint32_t reg) {
  return add("meta", attributes().be32(NFTA_META_KEY, key).be32(NFTA_META_DREG, reg));
}

Rule& Rule::immediate(uint32_t reg, std::string_view value) {
  Message m = attributes();
  put_value(m.be32(NFTA_IMMEDIATE_DREG, reg), NFTA_IMMEDIATE_DATA, value);
  return add("immediate", m);
}

Rule& Rule::family(bool v4) {
  const uint8_t wanted = v4 ? NFPROTO_IPV4 : NFPROTO_IPV6;
  if (std::exchange(family_, wanted) == wanted) return *this;
  return meta(NFT_META_NFPROTO, NFT_REG_1).compare(NFT_CMP_EQ, bytes_of(wanted));
}

// Into the registers from the first on; NFT_REG_1 is another name for the first four.
Rule& Rule::load(const std::vector<Field>& key) {
  for (Field field : key)
    if (row_of(field).from <= FieldRow::kIpv6) family(row_of(field).from == FieldRow::kIpv4);
  uint32_t reg = NFT_REG32_00;
  for (Field field : key) {
    const FieldRow& row = row_of(field);
    if (row.from == FieldRow::kMeta) meta(row.at, reg);
    else if (row.from == FieldRow::kTransport) payload(NFT_PAYLOAD_TRANSPORT_HEADER, row.at, row.size, reg);
    else if (row.from == FieldRow::kFrame) payload(NFT_PAYLOAD_LL_HEADER, row.at, row.size, reg);
    else if (row.from == FieldRow::kOriginal || row.from == FieldRow::kReply)
      add("ct", attributes()
                    .be32(NFTA_CT_KEY, row.at)
                    .be32(NFTA_CT_DREG, reg)
                    .u8(NFTA_CT_DIRECTION, row.from == FieldRow::kReply));
    else payload(NFT_PAYLOAD_NETWORK_HEADER, row.at, row.size, reg);
    reg += registers_of(field);
  }
  return *this;
}

Rule& Rule::protocol(uint8_t l4) { return load({Field::kProtocol}).compare(NFT_CMP_EQ, bytes_of(l4)); }

Rule& Rule::within(Field field, const IpRange& net, bool not_in) {
  load({field});
  if (net.bits < net.address.bits()) mask(net.address.last_of(0).first_of(net.bits).bytes());
  return compare(not_in ? NFT_CMP_NEQ : NFT_CMP_EQ, net.first().bytes());
}
Rule& Rule::source(const IpRange& net, bool not_in) { return within(source_field(net.address.is_v4()), net, not_in); }
Rule& Rule::destination(const IpRange& net, bool not_in) {
  return within(destination_field(net.address.is_v4()), net, not_in);
}

Rule& Rule::source_port(uint16_t port) { return load({Field::kSourcePort}).compare(NFT_CMP_EQ, bytes_of(htons(port))); }
Rule& Rule::destination_port(uint16_t port) { return destination_ports(port, port); }
Rule& Rule::destination_ports(uint16_t first, uint16_t last) {
  load({Field::kDestinationPort});
  if (first == last) return compare(NFT_CMP_EQ, bytes_of(htons(first)));
  return compare(NFT_CMP_GTE, bytes_of(htons(first))).compare(NFT_CMP_LTE, bytes_of(htons(last)));
}

Rule& Rule::icmp_types(uint8_t first, uint8_t last) {
  payload(NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1, NFT_REG_1);
  return compare(NFT_CMP_GTE, bytes_of(first)).compare(NFT_CMP_LTE, bytes_of(last));
}

Rule& Rule::destination_is_local() {
  add("fib", attributes()
                 .be32(NFTA_FIB_DREG, NFT_REG_1)
                 .be32(NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE)
                 .be32(NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR));
  return compare(NFT_CMP_EQ, bytes_of(uint32_t{RTN_LOCAL}));
}

Rule& Rule::named(Field field, const std::string& name, bool not_equal) {
  const std::string value = name.ends_with('*') ? name.substr(0, name.size() - 1) : Key().interface(name).bytes();
  return load({field}).compare(not_equal ? NFT_CMP_NEQ : NFT_CMP_EQ, value);
}
Rule& Rule::in_interface(const std::string& name, bool not_equal) { return named(Field::kInName, name, not_equal); }
Rule& Rule::out_interface(const std::string& name, bool not_equal) { return named(Field::kOutName, name, not_equal); }

Rule& Rule::mark_is(uint32_t mark) {
  return meta(NFT_META_MARK, NFT_REG_1).mask(bytes_of(mark)).compare(NFT_CMP_EQ, bytes_of(mark));
}

Rule& Rule::set_mark(uint32_t mark) {
  immediate(NFT_REG_1, bytes_of(mark));
  return add("meta", attributes().be32(NFTA_META_KEY, NFT_META_MARK).be32(NFTA_META_SREG, NFT_REG_1));
}

Rule& Rule::change_mark(uint32_t bits, bool on) {
  meta(NFT_META_MARK, NFT_REG_1).mask(bytes_of(~bits), bytes_of(on ? bits : uint32_t{0}));
  return add("meta", attributes().be32(NFTA_META_KEY, NFT_META_MARK).be32(NFTA_META_SREG, NFT_REG_1));
}

Rule& Rule::connection_mark_is(uint32_t bits) {
  add("ct", attributes().be32(NFTA_CT_KEY, NFT_CT_MARK).be32(NFTA_CT_DREG, NFT_REG_1));
  return mask(bytes_of(bits)).compare(NFT_CMP_EQ, bytes_of(bits));
}

Rule& Rule::add_connection_mark(uint32_t bits) {
  add("ct", attributes().be32(NFTA_CT_KEY, NFT_CT_MARK).be32(NFTA_CT_DREG, NFT_REG_1));
  mask(bytes_of(~bits), bytes_of(bits));
  return add("ct", attributes().be32(NFTA_CT_KEY, NFT_CT_MARK).be32(NFTA_CT_SREG, NFT_REG_1));
}

Rule& Rule::one_in(uint32_t n) {
  add("numgen", attributes().be32(NFTA_NG_DREG, NFT_REG_1).be32(NFTA_NG_MODULUS, n).be32(NFTA_NG_TYPE, NFT_NG_RANDOM));
  return compare(NFT_CMP_EQ, bytes_of(uint32_t{0}));
}

Rule& Rule::connection_bits(uint32_t key, uint32_t any_of) {
  add("ct", attributes().be32(NFTA_CT_KEY, key).be32(NFTA_CT_DREG, NFT_REG_1));
  return mask(bytes_of(any_of)).compare(NFT_CMP_NEQ, bytes_of(uint32_t{0}));
}
Rule& Rule::connection_status(uint32_t bits) { return connection_bits(NFT_CT_STATUS, bits); }
Rule& Rule::connection_state(uint32_t any_of) { return connection_bits(NFT_CT_STATE, any_of); }

Rule& Rule::connection_direction(bool reply) {
  add("ct", attributes().be32(NFTA_CT_KEY, NFT_CT_DIRECTION).be32(NFTA_CT_DREG, NFT_REG_1));
  return compare(NFT_CMP_EQ, bytes_of(uint8_t{reply}));
}

Rule& Rule::between(Field field, const Key& first, const Key& last) {
  const auto value = [&](const Key& key) { return std::string_view(key.bytes()).substr(0, row_of(field).size); };
  load({field});
  if (first == last) return compare(NFT_CMP_EQ, value(first));
  return compare(NFT_CMP_GTE, value(first)).compare(NFT_CMP_LTE, value(last));
}

Rule& Rule::frame_type(uint16_t type) {
  family_ = type == ETH_P_IP ? NFPROTO_IPV4 : type == ETH_P_IPV6 ? NFPROTO_IPV6 : NFPROTO_UNSPEC;
  return payload(NFT_PAYLOAD_LL_HEADER, 12, 2, NFT_REG_1).compare(NFT_CMP_EQ, bytes_of(htons(type)));
}

Rule& Rule::in_set(const std::string& set, const std::vector<Field>& key, bool not_in) {
  return load(key).add("lookup", attributes()
                                     .text(NFTA_LOOKUP_SET, set)
                                     .be32(NFTA_LOOKUP_SREG, NFT_REG_1)
                                     .be32(NFTA_LOOKUP_FLAGS, not_in ? NFT_LOOKUP_F_INV : 0));
}

Rule& Rule::verdict_from(const std::string& map, const std::vector<Field>& key) {
  return load(key).add("lookup", attributes()
                                     .text(NFTA_LOOKUP_SET, map)
                                     .be32(NFTA_LOOKUP_SREG, NFT_REG_1)
                                     .be32(NFTA_LOOKUP_DREG, NFT_REG_VERDICT));
}

Rule& Rule::remember_source(const std::string& set, uint32_t timeout_s, bool v4) {
  load({source_field(v4)});
  return add("dynset", attributes()
                           .text(NFTA_DYNSET_SET_NAME, set)
                           .be32(NFTA_DYNSET_OP, NFT_DYNSET_OP_UPDATE)
                           .be32(NFTA_DYNSET_SREG_KEY, NFT_REG_1)
                           .be64(NFTA_DYNSET_TIMEOUT, uint64_t{timeout_s} * 1000));
}

Rule& Rule::dnat(const IpAddress& ip, uint16_t port) {
  family(ip.is_v4()).immediate(NFT_REG_1, ip.bytes());
  Message m = attributes();
  m.be32(NFTA_NAT_TYPE, NFT_NAT_DNAT).be32(NFTA_NAT_FAMILY, family_).be32(NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
  if (port != 0) {
    immediate(NFT_REG_2, bytes_of(htons(port)));
    m.be32(NFTA_NAT_REG_PROTO_MIN, NFT_REG_2);
  }
  return add("nat", m);
}

Rule& Rule::dnat_from(const std::string& map, const std::vector<Field>& key) {
  load(key).add(
      "lookup",
      attributes().text(NFTA_LOOKUP_SET, map).be32(NFTA_LOOKUP_SREG, NFT_REG_1).be32(NFTA_LOOKUP_DREG, NFT_REG_1));
  return add("nat", attributes()
                        .be32(NFTA_NAT_TYPE, NFT_NAT_DNAT)
                        .be32(NFTA_NAT_FAMILY, family_)
                        .be32(NFTA_NAT_REG_ADDR_MIN, NFT_REG_1)
                        .be32(NFTA_NAT_REG_PROTO_MIN, NFT_REG32_00 + registers_of(key[0])));
}

Rule& Rule::masquerade() { return add("masq", attributes()); }

Rule& Rule::clamp_mss() {
  constexpr uint8_t kFlagsAt = 13, kSyn = 2, kMssOption = 2;
  protocol(IPPROTO_TCP).payload(NFT_PAYLOAD_TRANSPORT_HEADER, kFlagsAt, 1, NFT_REG_1);
  mask(bytes_of(kSyn)).compare(NFT_CMP_EQ, bytes_of(kSyn));
  add("rt", attributes().be32(NFTA_RT_KEY, NFT_RT_TCPMSS).be32(NFTA_RT_DREG, NFT_REG_1));
  add("byteorder", attributes()
                       .be32(NFTA_BYTEORDER_SREG, NFT_REG_1)
                       .be32(NFTA_BYTEORDER_DREG, NFT_REG_1)
                       .be32(NFTA_BYTEORDER_OP, NFT_BYTEORDER_HTON)
                       .be32(NFTA_BYTEORDER_LEN, 2)
                       .be32(NFTA_BYTEORDER_SIZE, 2));
  // The kernel only ever lowers it.
  return add("exthdr", attributes()
                           .be32(NFTA_EXTHDR_SREG, NFT_REG_1)
                           .u8(NFTA_EXTHDR_TYPE, kMssOption)
                           .be32(NFTA_EXTHDR_OFFSET, 2)
                           .be32(NFTA_EXTHDR_LEN, 2)
                           .be32(NFTA_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT));
}

Rule& Rule::then(const Verdict& verdict) {
  Message m = attributes();
  put_verdict(m.be32(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT), NFTA_IMMEDIATE_DATA, verdict);
  return add("immediate", m);
}

Rule& Rule::reject(uint8_t l4) {
  if (l4 == IPPROTO_TCP) return add("reject", attributes().be32(NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST));
  return add("reject", attributes()
                           .be32(NFTA_REJECT_TYPE, NFT_REJECT_ICMPX_UNREACH)
                           .u8(NFTA_REJECT_ICMP_CODE, NFT_REJECT_ICMPX_PORT_UNREACH));
}

Status update_table(Netlink& netlink, const Table& now, const Table* before) {
  if (before != nullptr) {
    Transaction change(now.name, now.of_bridges);
    if (add_difference(change, *before, now) && change.commit(netlink)) return {};
  }
  Transaction whole(now.name, now.of_bridges);
  whole.remove_table();
  whole.add(NFT_MSG_NEWTABLE, NLM_F_CREATE);
  add_difference(whole, {}, now);
  return whole.commit(netlink);
}

Status change_table(Netlink& netlink, const TableChange& change) {
  Transaction t(change.now.name, change.now.of_bridges);
  for (const Set& set : change.removed) t.remove_elements(set);
  if (!add_difference(t, change.before, change.now, change.added))
    return internal_error("nftables table " + change.now.name + ": a chain or a set has changed its kind");
  return t.commit(netlink);
}

Status replace_table(Netlink& netlink, const std::string& name, const std::vector<Chain>& chains) {
  return update_table(netlink, {name, chains, {}}, nullptr);
}

Status remove_table(Netlink& netlink, const std::string& name, bool of_bridges) {
  Transaction t(name, of_bridges);
  t.remove_table();
  return t.commit(netlink);
}

Result<std::vector<BaseChain>> base_chains(Netlink& netlink) {
  auto number = [](std::string_view value) {
    uint32_t n = 0;
    if (value.size() >= sizeof n) std::memcpy(&n, value.data(), sizeof n);
    return ntohl(n);
  };
  auto text = [](std::string_view value) { return std::string(value.substr(0, value.find('\0'))); };
  std::vector<BaseChain> out;
  TRY(netlink.dump(
      make(nft(NFT_MSG_GETCHAIN), NLM_F_DUMP, NFPROTO_UNSPEC), "list chains", [&](uint16_t, std::string_view payload) {
        if (payload.size() < sizeof(nfgenmsg)) return;
        BaseChain chain;
        chain.family = static_cast<uint8_t>(payload[0]);
        bool base = false;
        each_attr(payload.substr(NLMSG_ALIGN(sizeof(nfgenmsg))), [&](uint16_t type, std::string_view value) {
          if (type == NFTA_CHAIN_TABLE) chain.table = text(value);
          if (type == NFTA_CHAIN_NAME) chain.name = text(value);
          if (type == NFTA_CHAIN_POLICY) chain.drops = number(value) == NF_DROP;
          if (type != NFTA_CHAIN_HOOK) return;
          base = true;
          each_attr(value, [&](uint16_t inner, std::string_view v) {
            if (inner == NFTA_HOOK_HOOKNUM) chain.hook = number(v);
          });
        });
        if (base) out.push_back(std::move(chain));
      }));
  return out;
}

}  // namespace skerry::network
