#include "control/registry/ip_addresses.h"

#include "control/registry/encoding.h"
#include "lib/base/ip_families.h"

namespace skerry::registry {
namespace {

std::string parent_in(const Json& address) {
  const Json& parent = json::find(address, {"spec", "parentRef"});
  return Claims::owner(json::str(parent, "resource") + json::str(parent, "group"),
                       api::make_key(json::str(parent, "namespace"), json::str(parent, "name")));
}

std::set<IpAddress> cluster_ips_of(const Json& service) {
  std::set<IpAddress> all;
  for (const std::string& text : json::strings(json::find(service, {"spec", "clusterIPs"})))
    if (auto ip = IpAddress::parse(text)) all.insert(*ip);
  return all;
}

}  // namespace

std::string IpAddresses::parent(const std::string& address) const {
  const api::ObjectPtr object = find_(address);
  return object ? parent_in(object->json()) : "";
}

Status IpAddresses::add_to(store::Transaction& transaction, const ObjectWrite& write) const {
  if (write.collection == kCollection) {
    const std::string holder = claims_.holder(Claims::of_address(IpAddress::parse(write.key).value_or(IpAddress())));
    const bool fits = write.after != nullptr ? write.before || parent_in(*write.after) == holder
                                             : !write.before || parent_in(write.before->json()) != holder;
    if (holder.empty() || fits) return {};
    return Error(Reason::kForbidden, std::string(write.key) + " is the address of " + holder + ", and goes with it");
  }
  if (write.collection != "services") return {};
  const std::string owner = Claims::owner("services", write.key),
                    prefix = "/registry/" + std::string(kCollection) + "/";
  const std::set<IpAddress> wanted = write.after != nullptr ? cluster_ips_of(*write.after) : std::set<IpAddress>();
  if (write.before)
    for (const IpAddress& ip : cluster_ips_of(write.before->json()))
      if (!wanted.contains(ip) && parent(ip.str()) == owner)
        transaction.operations.push_back(
            {store::Operation::Kind::kDelete, prefix + ip.str(), nullptr, store::Operation::kAny});
  for (const IpAddress& ip : wanted) {
    if (find_(ip.str())) continue;
    Json object = *json::parse_json(R"({"apiVersion":"networking.k8s.io/v1","kind":"IPAddress","metadata":{"labels":
        {"ipaddress.kubernetes.io/managed-by":"ipallocator.k8s.io"}},"spec":{"parentRef":{"group":"","resource":"services"}}})");
    Json &meta = object["metadata"], &parent = object["spec"]["parentRef"];
    meta["name"] = ip.str();
    meta["uid"] = random_.uuid();
    meta["creationTimestamp"] = format_rfc3339(clock_.now());
    meta["labels"]["ipaddress.kubernetes.io/ip-family"] = family_name(ip);
    const auto [ns, name] = api::split_key(write.key);
    parent["namespace"] = ns;
    parent["name"] = name;
    const auto encoded = TRY(encode(object, "", {}));
    transaction.operations.push_back({store::Operation::Kind::kPut, prefix + ip.str(), encoded.bytes, 0});
  }
  return {};
}

}  // namespace skerry::registry
