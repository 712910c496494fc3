#include "net/dns/zone.h"

#include <algorithm>
#include <mutex>
#include <set>

#include "kube/api/ingress.h"
#include "lib/base/strings.h"

namespace skerry::dns {
namespace {

constexpr uint32_t kTtl = 5;
constexpr const char* kDnsServiceKey = "kube-system/kube-dns";
constexpr size_t kMostAliases = 8;  // external names that stand for external names

std::string dashed(std::string ip) {
  for (char& c : ip)
    if (c == '.' || c == ':') c = '-';
  return ip.ends_with('-') ? ip + "0" : ip;  // a host name's label cannot end with a dash
}

// An address of IPv6 has many spellings.
std::string one_spelling(const std::string& ip) {
  const auto parsed = IpAddress::parse(ip);
  return parsed ? parsed->str() : ip;
}

// An endpoint of both families, or one that moves between slices, is in two of them.
void drop_repeated(std::vector<Record>& records) {
  if (records.size() < 2) return;
  std::set<std::string> seen;
  std::erase_if(records, [&](const Record& r) { return !seen.insert(r.name + "/" + r.data).second; });
}

bool wants(const Question& q, uint16_t type) { return q.type == type || q.type == kAny; }

void add_wanted_addresses(const Question& q, const std::vector<std::string>& ips, Answer& answer) {
  for (const std::string& ip : ips)
    if (Record r = a_record(q.name, ip, kTtl); wants(q, r.type)) answer.answers.push_back(std::move(r));
}

Answer alias_answer(const Question& q, const std::string& target) {
  Answer a;
  a.answers.push_back(name_record(q.name, kCname, target, kTtl));
  if (!wants(q, kCname)) a.goes_on_with = target.ends_with('.') ? target.substr(0, target.size() - 1) : target;
  return a;
}

// As in CoreDNS, the underscore may be missing, and an underscore alone matches every port or protocol.
bool port_label_matches(std::string_view label, const std::string& value) {
  if (label.starts_with('_')) label.remove_prefix(1);
  return label.empty() || label == "*" || label == value;
}

}  // namespace

IpAddress reversed_address(std::string_view name) {
  const bool v4 = name.ends_with(".in-addr.arpa");
  if (!v4 && !name.ends_with(".ip6.arpa")) return {};
  const auto labels = split(name, '.');
  if (labels.size() != (v4 ? 4u : 32u) + 2) return {};
  std::string text;
  for (size_t i = labels.size() - 2; i-- > 0;) {
    if (!v4 && labels[i].size() != 1) return {};
    text += labels[i];
    if (i > 0 && (v4 || i % 4 == 0)) text += v4 ? '.' : ':';
  }
  const IpAddress ip = IpAddress::parse(text).value_or(IpAddress());
  return ip.is_v4() == v4 ? ip : IpAddress();
}

Zone::Zone(std::string domain, std::vector<std::string> own_addresses, std::vector<std::string> ingress_addresses)
    : domain_(std::move(domain)),
      own_addresses_(std::move(own_addresses)),
      dns_service_{own_addresses_, "", false, false, {{"dns", "udp", 53}, {"dns-tcp", "tcp", 53}}},
      ingress_service_{std::move(ingress_addresses), "", false, false, {}} {}

// Users' files name kube-dns (nginx's `resolver`) and traefik (rewrites, tunnels). Services of these names come first.
const Zone::Service* Zone::service_named(const std::string& key) const {
  if (const auto found = services_.find(key); found != services_.end()) return &found->second;
  if (key == kDnsServiceKey) return &dns_service_;
  if (key == "kube-system/traefik" && services_.contains(api::IngressCharter::kKey)) return &ingress_service_;
  return nullptr;
}

void Zone::set_node(const std::string& name, std::vector<std::string> addresses) {
  std::unique_lock l(mutex_);
  if (addresses.empty() || name == "localhost") nodes_.erase(name);
  else std::ranges::transform(addresses, (nodes_[name] = addresses).begin(), one_spelling);
}

void Zone::follow(client::ObjectSource& services, client::ObjectSource& endpoint_slices) {
  services.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    Json value = after ? after->json() : Json();
    set_service((after ? after : before)->key(), after ? &value : nullptr);
  });
  endpoint_slices.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    Json value = after ? after->json() : Json();
    set_slice((after ? after : before)->key(), after ? &value : nullptr);
  });
}

void Zone::set_service(const std::string& key, const Json* object) {
  std::unique_lock l(mutex_);
  if (object == nullptr) {
    services_.erase(key);
    return;
  }
  const Json& spec = json::find(*object, "spec");
  Service s;
  if (json::str(spec, "type") == "ExternalName") {
    s.external_name = to_lower(json::str(spec, "externalName"));
  } else {
    for (const auto& ip : json::array_or_empty(json::find(spec, "clusterIPs")))
      if (ip.is_string() && ip != "None" && ip != "") s.ips.push_back(one_spelling(ip));
    std::string ip = json::str(spec, "clusterIP");
    if (s.ips.empty() && !ip.empty() && ip != "None") s.ips.push_back(ip);
    // The DNS answers in every family, although its Service has only the first.
    if (key == kDnsServiceKey && std::ranges::count(own_addresses_, one_spelling(ip)) != 0) s.ips = own_addresses_;
    s.headless = ip == "None";
    s.publish_not_ready = json::boolean(spec, "publishNotReadyAddresses");
  }
  for (const auto& p : json::array_or_empty(json::find(spec, "ports")))
    s.ports.push_back({to_lower(json::str(p, "name")), to_lower(json::str(p, "protocol", "TCP")),
                       static_cast<uint16_t>(json::integer(p, "port"))});
  services_[key] = std::move(s);
}

void Zone::set_slice(const std::string& key, const Json* object) {
  std::unique_lock l(mutex_);
  if (auto it = slices_.find(key); it != slices_.end()) {
    auto [from, to] = slices_of_.equal_range(it->second.service);
    for (auto i = from; i != to; ++i)
      if (i->second == key) {
        slices_of_.erase(i);
        break;
      }
    slices_.erase(it);
  }
  if (object == nullptr) return;
  std::string service = json::str(*object, {"metadata", "labels", "kubernetes.io/service-name"});
  if (service.empty()) return;
  Slice s;
  s.service = json::str(*object, {"metadata", "namespace"}) + "/" + service;
  for (const auto& e : json::array_or_empty(json::find(*object, "endpoints"))) {
    bool ready = json::boolean(e, {"conditions", "ready"}, true);
    for (const auto& a : json::array_or_empty(json::find(e, "addresses")))
      if (a.is_string()) s.endpoints.push_back({one_spelling(a), to_lower(json::str(e, "hostname")), ready});
  }
  for (const auto& p : json::array_or_empty(json::find(*object, "ports")))
    s.ports.push_back({to_lower(json::str(p, "name")), to_lower(json::str(p, "protocol", "TCP")),
                       static_cast<uint16_t>(json::integer(p, "port"))});
  slices_of_.emplace(s.service, key);
  slices_[key] = std::move(s);
}

std::string Zone::endpoint_label(const Endpoint& e) const { return e.hostname.empty() ? dashed(e.ip) : e.hostname; }

std::string Zone::name_of(const std::string& key) const {
  const size_t slash = key.find('/');
  return key.substr(slash + 1) + "." + key.substr(0, slash) + ".svc." + domain_;
}

// The cluster IPs, or the endpoints of a headless Service; with `endpoint`, the endpoints of any Service with that
// label.
std::vector<Zone::Target> Zone::targets_of(const std::string& key, const Service& service,
                                           std::string_view endpoint) const {
  const std::string base = name_of(key);
  std::vector<Target> targets;
  if (!service.headless && endpoint.empty()) {
    for (const std::string& ip : service.ips) targets.push_back({base, ip, &service.ports});
    return targets;
  }
  const auto [from, to] = slices_of_.equal_range(key);
  for (auto i = from; i != to; ++i) {
    const Slice& slice = slices_.at(i->second);
    for (const Endpoint& e : slice.endpoints) {
      const std::string label = endpoint_label(e);
      if ((e.ready || service.publish_not_ready) && (endpoint.empty() || endpoint == label))
        targets.push_back({label + "." + base, e.ip, &slice.ports});
    }
  }
  return targets;
}

Answer Zone::nothing() const {
  Answer a;
  a.authority.push_back(soa_record(domain_, 1, kTtl));
  return a;
}

Answer Zone::no_such_name() const {
  Answer a = nothing();
  a.rcode = kNxDomain;
  return a;
}

// `left`: the labels before "<ns>.svc.<zone>", in order: [<endpoint> | _<port> _<protocol>] <service>.
Answer Zone::service_answer(const Question& q, const std::string& ns, const std::vector<std::string_view>& left) const {
  const std::string key = ns + "/" + std::string(left.back());
  const Service* service = service_named(key);
  if (service == nullptr || left.size() > 3) return no_such_name();
  if (!service->external_name.empty())
    return left.size() == 1 ? alias_answer(q, service->external_name) : no_such_name();

  const bool names_port = left.size() == 3;
  const auto matches = [&](const Port& p) {
    return !names_port || (port_label_matches(left[0], p.name) && port_label_matches(left[1], p.protocol));
  };
  std::vector<Target> targets = targets_of(key, *service, left.size() == 2 ? left[0] : "");
  if (names_port) std::erase_if(targets, [&](const Target& t) { return std::ranges::none_of(*t.ports, matches); });
  if (targets.empty()) return no_such_name();
  const auto is_name = [](const Target& t) { return !IpAddress::parse(t.ip); };
  if (std::ranges::all_of(targets, is_name)) return alias_answer(q, to_lower(targets[0].ip));
  std::erase_if(targets, is_name);

  Answer a;
  std::vector<std::pair<const Target*, uint16_t>> ports;
  for (const Target& target : targets) {
    add_wanted_addresses(q, {target.ip}, a);
    if (q.type != kSrv && !(names_port && q.type == kAny)) continue;
    for (const Port& p : *target.ports)
      if (p.number != 0 && matches(p)) ports.emplace_back(&target, p.number);
  }
  for (const auto& [target, port] : ports) {
    const auto weight = static_cast<uint16_t>(std::max<size_t>(1, 100 / ports.size()));
    a.answers.push_back(srv_record(q.name, 0, weight, port, target->name, kTtl));
    a.additional.push_back(a_record(target->name, target->ip, kTtl));
  }
  return a.answers.empty() ? nothing() : a;
}

// In CoreDNS' order: a Service, else endpoints, else nodes.
std::vector<std::string> Zone::names_of(const std::string& ip) const {
  for (const auto& [key, service] : services_)
    if (std::ranges::count(service.ips, ip) != 0) return {name_of(key)};
  if (std::ranges::count(own_addresses_, ip) != 0) return {name_of(kDnsServiceKey)};
  std::vector<std::string> names;
  for (const auto& [key, slice] : slices_)
    for (const Endpoint& e : slice.endpoints) {
      if (e.ip != ip) continue;
      const auto service = services_.find(slice.service);
      if (service == services_.end() || !(e.ready || service->second.publish_not_ready)) continue;
      // Most clients take the first name, and members of a StatefulSet know each other by their hostnames.
      names.insert(e.hostname.empty() ? names.end() : names.begin(), endpoint_label(e) + "." + name_of(slice.service));
    }
  if (!names.empty()) return names;
  for (const auto& [name, addresses] : nodes_)
    if (std::ranges::count(addresses, ip) != 0) names.push_back(name);
  return names;
}

std::optional<Answer> Zone::resolve_node(const Question& q) const {
  const std::shared_lock l(mutex_);
  return find_node(q);
}

std::optional<Answer> Zone::find_node(const Question& q) const {
  const auto node = nodes_.find(q.name);
  if (node == nodes_.end() || !(wants(q, kA) || wants(q, kAaaa))) return std::nullopt;
  Answer a;
  add_wanted_addresses(q, node->second, a);
  return a;
}

std::optional<Answer> Zone::resolve(const Question& q) const {
  std::shared_lock l(mutex_);
  auto answer = find(q);
  if (answer) {
    drop_repeated(answer->answers);
    drop_repeated(answer->additional);
  }
  Question next = q;
  while (answer && !answer->goes_on_with.empty() && answer->answers.size() < kMostAliases) {
    next.name = answer->goes_on_with;
    auto rest = find(next);
    if (!rest) return answer;
    answer->rcode = rest->rcode;
    answer->goes_on_with = rest->goes_on_with;
    answer->answers.insert(answer->answers.end(), rest->answers.begin(), rest->answers.end());
    answer->authority = std::move(rest->authority);
  }
  if (answer) answer->goes_on_with.clear();
  return answer;
}

std::optional<Answer> Zone::find(const Question& q) const {
  if (q.cls != 1) return std::nullopt;
  if (const IpAddress ip = reversed_address(q.name)) {
    const std::vector<std::string> names = names_of(ip.str());
    if (names.empty()) return std::nullopt;
    Answer a;
    if (wants(q, kPtr))
      for (const std::string& name : names) a.answers.push_back(name_record(q.name, kPtr, name, kTtl));
    return a;
  }
  if (q.name == domain_) {
    Answer a = nothing();
    if (wants(q, kSoa)) a.answers = std::move(a.authority), a.authority.clear();
    if (q.type == kNs) {
      a.authority.clear();
      a.answers.push_back(name_record(domain_, kNs, name_of(kDnsServiceKey), kTtl));
      for (const std::string& ip : service_named(kDnsServiceKey)->ips)
        a.additional.push_back(a_record(name_of(kDnsServiceKey), ip, kTtl));
    }
    return a;
  }
  if (q.name.find('.') == std::string::npos) return find_node(q);
  if (!ends_with(q.name, "." + domain_)) return std::nullopt;
  auto labels = split(std::string_view(q.name).substr(0, q.name.size() - domain_.size() - 1), '.');
  if (labels.size() == 1) {
    if (labels[0] == "dns-version") {
      Answer a;
      if (wants(q, kTxt)) a.answers.push_back(txt_record(q.name, "1.1.0", kTtl));
      return a.answers.empty() ? nothing() : a;
    }
    return labels[0] == "svc" || labels[0] == "pod" || labels[0] == "dns" ? nothing() : no_such_name();
  }
  if (labels.back() == "svc") {
    std::string ns(labels[labels.size() - 2]);
    if (labels.size() == 2) {
      auto it = services_.lower_bound(ns + "/");
      return it != services_.end() && it->first.starts_with(ns + "/") ? nothing() : no_such_name();
    }
    return service_answer(q, ns, {labels.begin(), labels.end() - 2});
  }
  if (labels.size() == 2 && labels[0] == "ns" && labels[1] == "dns") {
    Answer a;
    add_wanted_addresses(q, own_addresses_, a);
    return a.answers.empty() ? nothing() : a;
  }
  if (labels.back() == "pod" && labels.size() == 2) return nothing();
  if (labels.back() == "pod" && labels.size() == 3) {
    std::string ip(labels[0]);
    std::replace(ip.begin(), ip.end(), '-', '.');
    if (!IpAddress::parse(ip)) std::replace(ip.begin(), ip.end(), '.', ':');
    Record r = a_record(q.name, ip, kTtl);
    if (r.type == 0) return no_such_name();
    Answer a;
    if (wants(q, r.type)) a.answers.push_back(std::move(r));
    return a.answers.empty() ? nothing() : a;
  }
  return no_such_name();
}

}  // namespace skerry::dns
