#include "control/registry/claims.h"

namespace skerry::registry {
namespace {

std::string store_key_of(const std::string& claim) { return std::string(Claims::kPrefix) + claim; }

store::Operation take(const std::string& claim, const std::string& holder, int64_t expected) {
  return {store::Operation::Kind::kPut, store_key_of(claim), make_bytes(holder), expected};
}
store::Operation give_up(const std::string& claim) {
  return {store::Operation::Kind::kDelete, store_key_of(claim), nullptr, store::Operation::kAny};
}

void add_service(const Json& spec, std::set<std::string>& claims) {
  auto add_port = [&](const Json& object, std::string_view field) {
    if (int64_t port = json::integer(object, field); port != 0) claims.insert(Claims::of_port(static_cast<int>(port)));
  };
  for (const Json& port : json::list_of(spec, "ports")) add_port(port, "nodePort");
  add_port(spec, "healthCheckNodePort");
  if (json::str(spec, "type") == "ExternalName") return;
  auto add_address = [&](const std::string& text) {
    if (auto ip = IpAddress::parse(text)) claims.insert(Claims::of_address(*ip));
  };
  add_address(json::str(spec, "clusterIP"));
  for (const Json& ip : json::list_of(spec, "clusterIPs"))
    if (ip.is_string()) add_address(ip.get<std::string>());
}

}  // namespace

std::string Claims::of_address(const IpAddress& address) { return "address/" + address.str(); }
std::string Claims::of_port(int port) { return "node-port/" + std::to_string(port); }

std::set<std::string> Claims::made_by(std::string_view collection, const Json& object) {
  std::set<std::string> claims;
  const Json& spec = json::find(object, "spec");
  if (collection == "services") add_service(spec, claims);
  if (collection != "nodes") return claims;
  std::vector<std::string> ranges = json::strings(json::find(spec, "podCIDRs"));
  ranges.push_back(json::str(spec, "podCIDR"));
  for (const std::string& text : ranges)
    if (auto range = IpRange::parse(text))
      claims.insert("pod-range/" + range->first().str() + "-" + std::to_string(range->bits));
  return claims;
}

std::string Claims::owner(std::string_view collection, std::string_view key) {
  return std::string(collection).append("/").append(key);
}

std::string Claims::holder(const std::string& claim) const {
  auto tables = tables_.lock();
  auto it = tables->holders.find(claim);
  return it == tables->holders.end() ? "" : it->second;
}

Status Claims::add_to(store::Transaction& transaction, const ObjectWrite& write) const {
  const auto& [collection, key, after, before] = write;
  if (collection != "services" && collection != "nodes") return {};
  const std::string owner = Claims::owner(collection, key);
  std::set<std::string> wanted, held;
  if (after != nullptr) wanted = made_by(collection, *after);
  {
    auto tables = tables_.lock();
    if (auto it = tables->held.find(owner); it != tables->held.end()) held = it->second;
  }
  if (wanted == held) return {};
  // Of before there were claims, two may have the same: the second goes on without.
  const std::set<std::string> had = before ? made_by(collection, before->json()) : std::set<std::string>();
  for (const std::string& claim : wanted)
    if (!held.contains(claim) && !had.contains(claim)) transaction.operations.push_back(take(claim, owner, 0));
  for (const std::string& claim : held)
    if (!wanted.contains(claim)) transaction.operations.push_back(give_up(claim));
  if (transaction.operations.size() > store::Transaction::kMaxOperations)
    return Error(Reason::kInvalid, "too many node ports: one write can allocate or release about " +
                                       std::to_string(store::Transaction::kMaxOperations - 6));
  // What a Service takes was just chosen, and can be chosen again.
  return collection == "services" ? Status() : check_free(transaction);
}

Status Claims::check_free(const store::Transaction& transaction) const {
  for (const store::Operation& op : transaction.operations) {
    if (op.kind != store::Operation::Kind::kPut || !op.key.starts_with(kPrefix)) continue;
    const std::string claim = op.key.substr(kPrefix.size()), has = holder(claim);
    if (!has.empty() && has != *op.value) return Error(Reason::kInvalid, claim + " is already allocated to " + has);
  }
  return {};
}

void Claims::follow(std::string_view store_key, const Bytes& value) {
  if (!store_key.starts_with(kPrefix)) return;
  const std::string claim(store_key.substr(kPrefix.size()));
  auto tables = tables_.lock();
  if (auto it = tables->holders.find(claim); it != tables->holders.end()) {
    auto held = tables->held.find(it->second);
    held->second.erase(claim);
    if (held->second.empty()) tables->held.erase(held);
    tables->holders.erase(it);
  }
  if (!value) return;
  tables->holders[claim] = *value;
  tables->held[*value].insert(claim);
}

std::vector<store::Operation> Claims::differences(const std::vector<store::Value>& there,
                                                  std::map<std::string, std::string> wanted) {
  std::vector<store::Operation> operations;
  for (const store::Value& value : there) {
    auto it = wanted.find(value.key.substr(kPrefix.size()));
    if (it == wanted.end()) {
      operations.push_back({store::Operation::Kind::kDelete, value.key, nullptr, value.revision});
      continue;
    }
    if (!value.value || *value.value != it->second) operations.push_back(take(it->first, it->second, value.revision));
    wanted.erase(it);
  }
  for (const auto& [claim, owner] : wanted) operations.push_back(take(claim, owner, 0));
  return operations;
}

}  // namespace skerry::registry
