#include "net/gateway/world.h"

#include <algorithm>

#include "kube/api/selector.h"
#include "lib/http/tls.h"

namespace skerry::gateway {
namespace {

constexpr size_t kLongerThanAnyKey = 400;

bool grants(const Item& grant, const Item& from, const char* kind, const std::string& name) {
  bool comes = false, goes = false;
  for (const Json& f : json::array_or_empty(grant.spec("from")))
    comes |=
        json::str(f, "group") == kGroup && json::str(f, "kind") == from.kind && json::str(f, "namespace") == from.ns;
  for (const Json& t : json::array_or_empty(grant.spec("to")))
    goes |= json::str(t, "group").empty() && json::str(t, "kind") == kind && json::str(t, "name", name) == name;
  return comes && goes;
}

// Only the certificates: whatever else somebody has put beside them is not for the nodes.
std::string certificates_in(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----", kEnd = "-----END CERTIFICATE-----";
  std::string pem;
  for (size_t at = 0, end; (at = text.find(kBegin, at)) != text.npos && (end = text.find(kEnd, at)) != text.npos;
       at = end)
    pem.append(text.substr(at, end - at)).append(kEnd).append("\n");
  return http::authorities_in(pem).empty() ? "" : pem;
}

}  // namespace

Found World::follow(const Item& from, const Json& reference, const Referent& referent) const {
  const std::string ns = json::str(reference, "namespace", from.ns), name = json::str(reference, "name");
  Found found{api::make_key(ns, name).substr(0, kLongerThanAnyKey)};
  const std::string what = referent.kind + (" " + found.key);
  const bool permitted =
      ns == from.ns || !referent.needs_grant || std::ranges::any_of(items, [&](const Item& item) {
        return item.ns == ns && item.kind == "ReferenceGrant" && grants(item, from, referent.kind, name);
      });
  if (!json::str(reference, "group").empty() || json::str(reference, "kind", referent.kind) != referent.kind)
    found.fault = {referent.wrong_kind, found.key + " has to be a " + referent.kind};
  else if (!permitted) found.fault = {"RefNotPermitted", "no ReferenceGrant allows the use of " + what};
  else if (found.object = find(referent.gvr, found.key); found.object.is_null())
    found.fault = {referent.missing, what + " does not exist"};
  return found;
}

std::string World::authorities(const Item& from, const Json& references, const char* wrong_kind, Fault& fault,
                               Room& room, const std::string& payer) const {
  constexpr char kInvalid[] = "InvalidCACertificateRef";
  std::string all;
  for (const Json& reference : json::array_or_empty(references)) {
    const Found found = follow(from, reference, {"ConfigMap", api::kConfigMaps, wrong_kind, kInvalid});
    const std::string text = json::str(found.object, {"data", "ca.crt"});
    if (!room.take(payer, text.size())) {
      fault.note({kInvalid, "the size limit is exceeded by the CA certificates in ConfigMap " + found.key});
      break;
    }
    const std::string pem = certificates_in(text);
    fault.note(found.fault);
    if (pem.empty()) fault.note({kInvalid, "ConfigMap " + found.key + " has no certificate in ca.crt"});
    all += pem;
  }
  return all;
}

bool World::admits(const Json& namespaces, const char* by_default, const std::string& home,
                   const std::string& ns) const {
  const std::string from = json::str(namespaces, "from", by_default);
  if (from != "Selector") return from == "All" || (from == "Same" && ns == home);
  const auto selector = api::LabelSelector::from_json(json::find(namespaces, "selector"));
  return selector && selector->matches_json(json::find(find(api::kNamespaces, ns), {"metadata", "labels"}));
}

bool Room::take(const std::string& ns, size_t amount) {
  size_t& taken = taken_[ns];
  if (amount > left_ || taken + amount > for_each_) return false;
  left_ -= amount;
  taken += amount;
  return true;
}

size_t memory_as_json(std::string_view text) {
  constexpr size_t kBytesOfValue = 64;
  size_t bytes = text.size();
  for (const char c : text) bytes += c == ',' || c == '{' || c == '[' ? kBytesOfValue : 0;
  return bytes;
}

bool hosts_meet(std::string_view a, std::string_view b) {
  const auto covers = [](std::string_view wide, std::string_view name) {
    return wide.empty() || (wide.starts_with("*.") && name.ends_with(wide.substr(1)));
  };
  return a == b || covers(a, b) || covers(b, a);
}

}  // namespace skerry::gateway
