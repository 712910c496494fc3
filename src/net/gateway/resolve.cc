#include "net/gateway/resolve.h"

#include <list>
#include <set>

#include "kube/api/ingress.h"
#include "kube/api/mesh.h"
#include "net/gateway/classes.h"
#include "net/gateway/conditions.h"
#include "net/gateway/post.h"
#include "net/gateway/service_routes.h"

namespace skerry::gateway {
namespace {

std::string what_is_left_out(const Rules& rules) {
  if (rules.ignored.empty()) return rules.dropped.message;
  return (rules.dropped ? rules.dropped.message + ". " : "") + "Not served as written: " + rules.ignored.message();
}

class Resolver {
 public:
  explicit Resolver(const World& world) : world_(world), keys_(world), policies_(world), service_routes_(world) {}

  Resolution run(const std::vector<Machine>& machines) {
    for (const Item& item : world_.items)
      if (is_own_class(item)) add_class(item);
      else if (item.kind == "GatewayClass") other_classes_.insert(item.name);
    for (const Item& item : world_.items)
      if (item.kind == "Gateway") add_gateway(item);
    for (const Item& item : world_.items)
      if (item.kind == "ListenerSet") add_set(item);
    for (const Item& item : world_.items)
      if (item.kind.ends_with("Route")) add_route(item);
    policies_.add_statuses(out_.statuses);
    for (Post& post : posts_) {
      if (post.has_ports()) serve(post, machines);
      post.add_statuses(out_.statuses);
    }
    if (!out_.charter.plans.empty()) out_.charter.secrets = keys_.all();
    out_.mesh_plans = service_routes_.plans();
    for (const auto& entry : out_.mesh_plans) out_.charter.plans.insert(entry.first);
    out_.charter.routed = service_routes_.services();
    if (!out_.served.empty()) out_.hosts = settle_hosts();
    return std::move(out_);
  }

 private:
  struct Parent {
    Post* post;
    const Item* item;
  };

  void add_class(const Item& item) {
    classes_[item.name] = fault_of_class(item);
    out_.statuses[&item] = status_of_class(world_, item);
  }

  // Null unless Skerry has created a Service for it.
  Json front_of(const Item& gateway) const {
    Json front = world_.find(api::kServices, front_key(gateway));
    return gateway_behind(front) == json::str(gateway.object, {"metadata", "uid"}) ? front : Json();
  }

  bool was_served(const Item& gateway) const {
    const Json& accepted = json::entry_with(json::find(gateway.status(), "conditions"), "type", "Accepted");
    return json::str(accepted, "message").ends_with(kAcceptedBySkerry) || !front_of(gateway).is_null();
  }

  void add_gateway(const Item& gateway) {
    const std::string name = json::str(gateway.object, {"spec", "gatewayClassName"});
    const auto of_class = classes_.find(name);
    // A Gateway that Skerry serves outlives its class, as it does where a finalizer keeps the class.
    if (of_class == classes_.end() && (other_classes_.contains(name) || !was_served(gateway))) return;
    Fault refused = of_class == classes_.end() ? Fault() : of_class->second;
    if (!gateways_.take(gateway.ns, 1)) refused.note({"Invalid", "there are too many Gateways"});
    parents_["Gateway " + gateway.key()] = {&posts_.emplace_back(world_, gateway, refused, keys_), &gateway};
  }

  // Null: it is not Skerry's, or not there.
  const Parent* parent_of(const Item& child, const Json& reference) const {
    const std::string key = api::make_key(json::str(reference, "namespace", child.ns), json::str(reference, "name"));
    const auto it = parents_.find(json::str(reference, "kind", "Gateway") + " " + key);
    return it == parents_.end() || json::str(reference, "group", kGroup) != kGroup ? nullptr : &it->second;
  }

  void add_set(const Item& set) {
    const Parent* parent = parent_of(set, set.spec("parentRef"));
    if (parent == nullptr || parent->item->kind != "Gateway") return;
    parent->post->add_set(set, keys_);
    parents_["ListenerSet " + set.key()] = {parent->post, &set};
  }

  void add_route(const Item& route) {
    Relatives parents(route, "parents", "parentRef");
    std::optional<Rules> rules;
    const auto report = [&](const Json& reference, const Rules& read, const Fault& refused) {
      Conditions conditions(world_, route, parents.before(reference));
      conditions.unless("Accepted", refused);
      conditions.unless("ResolvedRefs", read.unresolved);
      if (!refused && (read.dropped || !read.ignored.empty()))
        conditions.set("PartiallyInvalid", true, "UnsupportedValue", what_is_left_out(read));
      parents.add(reference, conditions);
    };
    for (const Json& reference : json::array_or_empty(route.spec("parentRefs"))) {
      // Without Skerry's mesh, such a route is another mesh's.
      if (refers_to_service(reference) && !world_.find(api::kServices, api::mesh::kMarkerKey).is_null()) {
        const auto [read, refused] = service_routes_.attach(route, reference, memory_);
        report(reference, read, refused);
      }
      const Parent* parent = parent_of(route, reference);
      if (parent == nullptr) continue;
      if (!rules) rules = read_rules(world_, policies_, route);
      const Fault refused = parent->post->attach(route, *rules, *parent->item, reference, memory_);
      report(reference, *rules, refused);
      for (const std::string& service : rules->services)
        if (!refused) policies_.note_use(service, parent->post->gateway());
    }
    out_.statuses[&route] = parents.status();
  }

  void serve(Post& post, const std::vector<Machine>& machines) {
    const Item& gateway = post.gateway();
    const Json front = front_of(gateway);
    const bool ingresses = !world_.find(api::kServices, api::IngressCharter::kKey).is_null();
    post.find_addresses(front, machines, ingresses, shared_ports_);
    post.add_hosts(out_.charter.owners, hosts_);
    out_.served.push_back(
        {&gateway, front_service(gateway, post.listeners(), front), front.is_null() ? Json() : post.plan(front)});
    if (!front.is_null()) out_.charter.plans.insert(plan_key(gateway));
  }

  api::HostOwners settle_hosts() const {
    api::HostClaims claims;
    Room room{600'000, 24'000};
    for (const Post& post : posts_)
      if (post.has_ports()) post.add_claims(claims, room);
    if (claims.empty()) return {};
    const Json ingresses = world_.find(api::kServices, api::IngressCharter::kKey);
    return api::settle_hosts(
        api::IngressCharter::of(ingresses.is_null() ? nullptr : api::Object::from_json(ingresses)).owners, claims,
        api::hosts_in(world_.find(api::kConfigMaps, api::kHostLedgerKey)));
  }

  const World& world_;
  Keys keys_;
  Policies policies_;
  ServiceRoutes service_routes_;
  std::map<std::string, Fault> classes_;
  std::set<std::string> other_classes_;
  std::list<Post> posts_;
  std::map<std::string, Parent> parents_;  // by "Kind namespace/name"
  Room gateways_{500, 50}, memory_{32 << 20, 8 << 20}, hosts_{90'000, 18'000};
  std::set<int64_t> shared_ports_;
  Resolution out_;
};

}  // namespace

Resolution resolve(const World& world, const std::vector<Machine>& machines) { return Resolver(world).run(machines); }

std::string plan_key(const Item& gateway) {
  return api::make_key(api::GatewayCharter::kNamespace,
                       "skerry-gateway-" + json::str(gateway.object, {"metadata", "uid"}));
}

}  // namespace skerry::gateway
