// Nftables: tables, chains and rules written straight to the kernel (nf_tables over netlink; no nft program needed).
//
// A table is described whole and changed in one transaction, so the kernel never shows half of it. Tables are of the
// family `inet`: they see packets of IPv4 and of IPv6. To hear that somebody else changed one: kernel_watch.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "net/podnet/links.h"
#include "net/podnet/netlink.h"

namespace skerry::network {

// What of a packet a set is asked for. A key is one of these, or several in a row (64 bytes at most).
enum class Field : uint8_t {
  kSource4,
  kSource6,
  kDestination4,
  kDestination6,
  kProtocol,
  kSourcePort,
  kDestinationPort,
  kInName,
  kOutName,
  kInIndex,
  kOutIndex,
  // Of the packet's connection, whichever way it goes: who began it, and who answers, wherever it was led.
  kClient4,
  kClient6,
  kServer4,
  kServer6,
  kServerPort,
  kConnectionProtocol,
  // For tables of bridges.
  kSourceMac,
  kArpSenderMac,
  kArpSender,
  kNeighbourTarget,
};
inline Field source_field(bool v4) { return v4 ? Field::kSource4 : Field::kSource6; }
inline Field destination_field(bool v4) { return v4 ? Field::kDestination4 : Field::kDestination6; }

// The values of a key's fields, in their order: Key().address(a).protocol(6).port(80).
class Key {
 public:
  Key& address(const IpAddress& ip);
  Key& protocol(uint8_t l4);
  Key& port(uint16_t port);
  Key& interface(const std::string& name);
  Key& index(int interface_index);
  Key& mac(std::string_view six_bytes);
  const std::string& bytes() const { return bytes_; }
  friend auto operator<=>(const Key&, const Key&) = default;

 private:
  std::string bytes_;  // every field filled up to four bytes, as the kernel's registers are
};

struct Verdict {
  enum Kind : uint8_t { kNone, kAccept, kDrop, kReturn, kJump, kGoto };
  Kind kind = kNone;
  std::string chain{};  // of kJump and kGoto
  friend bool operator==(const Verdict&, const Verdict&) = default;
};

struct Element {
  Key key;
  Key last{};         // in a set of intervals: the last that belongs to it; none: `key` alone
  Verdict verdict{};  // in a map
  Key destination{};  // in a map of destinations: an address and a port
  static Element of(const IpRange& range) { return {Key().address(range.first()), Key().address(range.last())}; }
  friend bool operator==(const Element&, const Element&) = default;
};

struct Set {
  enum Kind : uint8_t {
    kPlain,
    kIntervals,         // of one address or port; they may overlap
    kVerdicts,          // a map
    kRemembered,        // filled by Rule::remember_source; what is in it outlives a change of the table
    kIntervalVerdicts,  // a map of intervals, which are in order and apart
    kDestinations,      // a map for Rule::dnat_from; its key begins with an address of the same family
  };
  std::string name;
  std::vector<Field> key{Field::kSource4};  // source or destination, in or out is the same to a set
  Kind kind = kRemembered;
  std::vector<Element> elements{};
  friend bool operator==(const Set&, const Set&) = default;
};

// One rule: a list of expressions, built left to right as `nft` would print them. What names an address or a field of
// one family matches packets of that family only, also with `not_in`.
class Rule {
 public:
  Rule& family(bool v4);                                       // meta nfproto
  Rule& protocol(uint8_t l4);                                  // meta l4proto tcp
  Rule& source(const IpRange& net, bool not_in = false);       // ip saddr
  Rule& destination(const IpRange& net, bool not_in = false);  // ip daddr
  Rule& source_port(uint16_t port);                            // th sport
  Rule& destination_port(uint16_t port);                       // th dport
  Rule& destination_ports(uint16_t first, uint16_t last);
  Rule& icmp_types(uint8_t first, uint8_t last);  // behind protocol(IPPROTO_ICMP or IPPROTO_ICMPV6)
  Rule& destination_is_local();                   // fib daddr type local
  Rule& in_interface(const std::string& name, bool not_equal = false);  // "name*": all that begin so
  Rule& out_interface(const std::string& name, bool not_equal = false);
  Rule& mark_is(uint32_t mark);               // meta mark & mark == mark
  Rule& set_mark(uint32_t mark);              // meta mark set mark
  Rule& change_mark(uint32_t bits, bool on);  // sets or clears these bits of the mark, and keeps the others
  Rule& connection_mark_is(uint32_t bits);    // ct mark & bits == bits
  Rule& add_connection_mark(uint32_t bits);   // ct mark set ct mark | bits
  Rule& one_in(uint32_t n);                   // numgen random mod n == 0
  Rule& connection_status(uint32_t bits);     // ct status & bits != 0; IPS_... in linux/netfilter/nf_conntrack_common.h
  static constexpr uint32_t kInvalid = 1, kEstablished = 2, kRelated = 4, kNew = 8, kUntracked = 64;
  Rule& connection_state(uint32_t any_of);  // ct state
  Rule& connection_direction(bool reply);   // ct direction
  Rule& between(Field field, const Key& first, const Key& last);
  Rule& frame_type(uint16_t type);  // ether type; in a bridge's table it comes before all that names an address
  Rule& in_set(const std::string& set, const std::vector<Field>& key, bool not_in = false);
  Rule& verdict_from(const std::string& map, const std::vector<Field>& key);  // vmap; not in it: the next rule
  Rule& source_in(const std::string& set, bool v4 = true) { return in_set(set, {source_field(v4)}); }
  Rule& remember_source(const std::string& set, uint32_t timeout_s, bool v4 = true);  // update @set { ip saddr ... }
  Rule& dnat(const IpAddress& ip, uint16_t port);                                     // port 0: kept
  // To what `map` has for `key`. Not in it: the next rule.
  Rule& dnat_from(const std::string& map, const std::vector<Field>& key);
  Rule& masquerade();
  Rule& clamp_mss();  // of a TCP SYN, to what the routes to both ends carry
  Rule& then(const Verdict& verdict);
  Rule& jump(const std::string& chain) { return then({Verdict::kJump, chain}); }
  Rule& go_to(const std::string& chain) { return then({Verdict::kGoto, chain}); }
  Rule& go_back() { return then({Verdict::kReturn}); }  // return
  Rule& accept() { return then({Verdict::kAccept}); }
  Rule& drop() { return then({Verdict::kDrop}); }
  Rule& reject(uint8_t l4);  // TCP reset for TCP, else port unreachable

  const std::string& expressions() const { return expressions_; }
  friend bool operator==(const Rule&, const Rule&) = default;

 private:
  Rule& add(const char* name, const Message& attributes);
  Rule& compare(uint32_t op, std::string_view value);
  Rule& mask(std::string_view bits, std::string_view flipped = {});
  Rule& payload(uint32_t base, uint32_t offset, uint32_t size, uint32_t reg);
  Rule& meta(uint32_t key, uint32_t reg);
  Rule& load(const std::vector<Field>& key);
  Rule& within(Field field, const IpRange& net, bool not_in);
  Rule& named(Field field, const std::string& name, bool not_equal);
  Rule& connection_bits(uint32_t key, uint32_t any_of);
  Rule& immediate(uint32_t reg, std::string_view value);
  std::string expressions_;  // encoded
  uint8_t family_ = 0;       // that was asked for last
};

// The bit of the packet mark, and of the connection mark, that tells the host's firewall to accept Skerry's traffic.
// kube-proxy, the CNI plugin portmap, Calico, Tailscale and wg-quick use other bits.
inline constexpr uint32_t kAdmissionMark = 0x1000;

enum class Hook { kPrerouting, kInput, kForward, kOutput, kPostrouting };

struct Chain {
  std::string name;
  std::optional<Hook> hook;     // none: a chain that is jumped to
  std::string type = "filter";  // "filter", "nat", "route"
  int priority = 0;             // -100 dstnat, 0 filter, 100 srcnat
  std::vector<Rule> rules;
  friend bool operator==(const Chain&, const Chain&) = default;
};

struct Table {
  std::string name;
  std::vector<Chain> chains;
  std::vector<Set> sets;
  bool of_bridges = false;  // it sees their frames
  friend bool operator==(const Table&, const Table&) = default;
};
// Turns `before` (what the last call wrote) into `now` in one transaction, which names only the chains and sets that
// differ. Where `before` is null, or the kernel refuses the difference, whatever it has under that name is replaced.
Status update_table(Netlink& netlink, const Table& now, const Table* before);

// A change to a table that is too large to compare as a whole.
struct TableChange {
  Table before, now;  // only the chains and sets that may differ; a set that is in both keeps unlisted elements
  std::vector<Set> removed{}, added{};  // single elements, of sets without intervals
};
// In one transaction. After an error the kernel has what it had.
Status change_table(Netlink& netlink, const TableChange& change);

// A chain of anybody's that packets meet by themselves.
struct BaseChain {
  uint8_t family = 0;  // NFPROTO_IPV4, NFPROTO_INET, ...
  std::string table, name;
  uint32_t hook = 0;   // NF_INET_FORWARD, ...
  bool drops = false;  // what no rule of it accepts
};
Result<std::vector<BaseChain>> base_chains(Netlink& netlink);

// Replaces table `name` in the namespace of `netlink`.
Status replace_table(Netlink& netlink, const std::string& name, const std::vector<Chain>& chains);
Status remove_table(Netlink& netlink, const std::string& name, bool of_bridges = false);  // absent is fine

}  // namespace skerry::network
