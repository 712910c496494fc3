#include "net/ingress/entrance.h"

#include <algorithm>
#include <atomic>

#include "kube/api/corev1.h"
#include "kube/api/gateway.h"
#include "kube/api/ingress_references.h"
#include "kube/api/machine.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "net/certificates/responder.h"
#include "net/ingress/client_tls.h"
#include "net/ingress/endpoint_tracker.h"
#include "net/ingress/external_names.h"
#include "net/ingress/pod_tls.h"
#include "net/ingress/remarks.h"
#include "net/ingress/setup_builder.h"
#include "net/ingress/supervisor.h"
#include "net/proxy/mesh_services.h"

namespace skerry::ingress {
namespace {

constexpr seconds kTryPortAgain{2}, kTryProxyAgain{1};
// After a restart, the running proxy may know more than the mirror on disk. It keeps its setup until the node is up to
// date, or for this long if the server cannot be reached.
constexpr seconds kCatchUpTimeout{10};
constexpr milliseconds kCatchUpPoll{100};
constexpr char kEndpointsKey[] = "endpoints";  // only EndpointSlices or the state of the mesh have changed

bool asks_the_same(const api::Object& a, const api::Object& b) {
  return a.meta().uid == b.meta().uid && a.meta().generation == b.meta().generation &&
         json::find(a.json(), {"metadata", "annotations"}) == json::find(b.json(), {"metadata", "annotations"});
}

// Without the fields that change when the object's meaning for the proxy does not.
Json without_history(Json object) {
  object.erase("status");
  for (const char* field : {"managedFields", "resourceVersion"}) object["metadata"].erase(field);
  return object;
}

Json secret_data(const api::Object& secret) {
  const Json whole = secret.json();
  return {{"data", json::object_or_empty(json::find(whole, "data"))}};
}

class NodeEntrance final : public Entrance, client::Reconciler {
 public:
  explicit NodeEntrance(Parts parts)
      : p_(std::move(parts)),
        ingresses_(p_.mirror.add_source(api::kIngresses, api::IngressCharter::kName, {})),
        services_(p_.mirror.source(api::kServices)),
        slices_(p_.mirror.source(api::kEndpointSlices)),
        endpoints_(services_, slices_),
        remarks_(ingresses_,
                 [this](const client::ObjectReference& ingress, const Remark& remark) {
                   p_.events.record(Remarks::kEventSource, ingress, "Warning", remark.reason, remark.message);
                 }),
        controller_("ingress", *this, p_.executor),
        supervisor_(p_.process, p_.own_certificate, [this] { look(); }) {
    // Before the pod network starts, which would otherwise close these ports in the host's firewall.
    if (const auto ports = supervisor_.inherited_ports(); ports && p_.serves_on) p_.serves_on(*ports);
    using Object = const api::ObjectPtr&;
    ingresses_.add_handler([this](Object before, Object after) {
      if (before && after && asks_the_same(*before, *after)) return;
      keep_secrets((after ? after : before)->key());
      rules_changed();
    });
    services_.add_handler([this](Object before, Object after) {
      if (!api::IngressCharter::stands_in(after ? *after : *before)) return;
      if (api::IngressCharter::of(before).classes == api::IngressCharter::of(after).classes) return;
      for (Object ingress : ingresses_.all()) keep_secrets(ingress->key());
    });
    p_.guest.follow([this] { rules_changed(); });
    if (p_.mesh != nullptr) p_.mesh->on_mesh_change([this] { controller_.enqueue(kEndpointsKey); });
  }

  void start() override {
    using Object = const api::ObjectPtr&;
    services_.add_handler([this](Object before, Object after) {
      const api::Object& service = after ? *after : *before;
      const bool in_rules = api::IngressCharter::stands_in(service) || service.key() == issuer::kChallengesKey ||
                            (has_mesh_ && proxy::changes_mesh_services(before, after)) ||
                            named_services_.lock()->contains(service.key());
      if (!in_rules && !endpoints_.is_backend(service.key())) return;
      if (before && after && without_history(before->json()) == without_history(after->json())) return;
      if (in_rules) rules_changed();
      else look();
    });
    slices_.add_handler([this](Object before, Object after) {
      if (endpoints_.note_slice(before, after)) controller_.enqueue(kEndpointsKey);
    });
    catch_up_deadline_ = p_.executor.clock().mono() + kCatchUpTimeout;
    if (supervisor_.has_processes()) look();
    controller_.start();
  }

  void stop() override {
    controller_.stop();
    external_names_.reset();
    supervisor_.detach();
  }

  Json requests(const http::Query& query) override {
    const seconds window(
        std::clamp<int64_t>(parse_int(query.get("seconds")).value_or(60), 1, api::kLongestRequestWindow.count()));
    return supervisor_.requests(query.get("service"), window).json();
  }

  Json challenges() const override { return *answered_.lock(); }

 private:
  // What was made of a Secret, until it changes.
  struct Opened {
    api::ObjectPtr secret;
    api::ObjectPtr usable;  // the last version whose certificate could be used
    std::string why_not;
  };

  void look() { controller_.enqueue("all"); }
  void rules_changed() {
    rules_changed_ = true;
    look();
  }
  void keep_secrets(const std::string& key) {
    std::lock_guard l(keeping_);
    const api::ObjectPtr object = ingresses_.get(key);
    const Json ingress = object ? object->json() : Json();
    std::set<client::Reference> secrets;
    if (const api::ObjectPtr charter = services_.get(api::IngressCharter::kKey); charter != charter_) {
      charter_ = charter;
      served_classes_ = api::IngressCharter::of(charter).classes;
    }
    if (object && served_classes_.contains(api::ingress_class_of(ingress)))
      for (const std::string& name : api::secrets_of_ingress(ingress))
        secrets.insert({api::kSecrets, object->meta().ns, name});
    p_.mirror.keep("the Ingress " + key, std::move(secrets), [this] { look(); });
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (key != kEndpointsKey) return update_all();
    if (!proxy_is_current_ || !update_endpoints()) look();
    return client::Outcome{};
  }

  bool update_endpoints() {
    const policy::MeshFeed::Snapshot mesh = read_mesh();
    if (mesh.state.empty() == has_mesh_) return false;
    const Result<std::string> message = mesh.state == sent_mesh_ ? std::string() : mesh_message(mesh);
    if (!message) return false;
    const Json changes = endpoints_.take_changes();
    if (!changes.empty() || !message->empty())
      proxy_is_current_ = supervisor_.set_endpoints(json::dump(changes), *message).has_value();
    if (proxy_is_current_) note_mesh_sent(mesh);
    return proxy_is_current_;
  }

  policy::MeshFeed::Snapshot read_mesh() const { return p_.mesh ? p_.mesh->mesh() : policy::MeshFeed::Snapshot(); }

  Result<std::string> mesh_message(const policy::MeshFeed::Snapshot& mesh) const {
    if (mesh.state.empty()) return std::string("null");
    const http::ServerTls own = TRY(p_.mesh_key.get());
    return R"({"certificate":)" + json::dump(own.cert_pem) + R"(,"key":)" + json::dump(own.key_pem) + R"(,"state":)" +
           mesh.state + "}";
  }

  void note_mesh_sent(const policy::MeshFeed::Snapshot& mesh) {
    sent_mesh_ = mesh.state;
    if (!has_mesh_) return;
    p_.mesh->set_mesh_fault(mesh_port_fault_);
    p_.mesh->note_mesh_applied(mesh);
    p_.mesh_key.publish(mesh_port_fault_.empty());
  }

  Result<Supervisor::Refused> serve(const Json& secrets, const std::string& endpoints,
                                    const policy::MeshFeed::Snapshot& mesh) {
    const std::string message = TRY(mesh_message(mesh));
    Supervisor::Refused refused =
        TRY(supervisor_.serve({rules_, json::dump(secrets), endpoints, table_.doors, message}));
    mesh_port_fault_.clear();
    for (const Door& door : table_.doors)
      if (door.of_mesh && refused.contains(door.port)) mesh_port_fault_ = "cannot open " + refused[door.port];
    note_mesh_sent(mesh);
    return refused;
  }

  Result<client::Outcome> update_all() {
    proxy_is_current_ = false;
    const bool was_current = is_mirror_current();
    waits_for_lookup_ = false;
    if (catching_up_ && should_wait(was_current)) return client::Outcome{kCatchUpPoll};
    const policy::MeshFeed::Snapshot mesh = read_mesh();
    // The running proxy still carries the mesh, whose first plan is on its way.
    if (catching_up_ && mesh.is_expected && mesh.state.empty() && supervisor_.inherited_ports())
      return client::Outcome{kCatchUpPoll};
    if (has_mesh_.exchange(!mesh.state.empty()) == mesh.state.empty()) {
      rules_changed_ = true;
      if (!has_mesh_) p_.mesh_key.publish(/*is_serving=*/false);
    }
    if (rules_changed_.exchange(false) || catching_up_) read_rules();
    std::set<Remark> remarks;
    const std::string endpoints = json::dump(gather_endpoints(remarks));
    Json secrets = gather_secrets(remarks);
    secrets["podTls"] = gather_pod_secrets(remarks);
    catching_up_ = catching_up_ && should_wait(was_current);
    if (catching_up_) return client::Outcome{kCatchUpPoll};

    client::Outcome outcome;
    Supervisor::Refused refused;
    const bool serves = !served_.empty() || !answers_.empty() || has_mesh_;
    if (!serves) {
      supervisor_.stop_serving();
    } else if (const MonoTime now = p_.executor.clock().mono(); now < retry_at_) {
      return client::Outcome{std::chrono::ceil<milliseconds>(retry_at_ - now)};
    } else if (auto served = serve(secrets, endpoints, mesh)) {
      refused = std::move(*served);
      proxy_is_current_ = true;
    } else {
      LOG_WARN("ingress", "cannot update the proxy: " << served.error().message);
      retry_at_ = now + kTryProxyAgain;
      if (has_mesh_) p_.mesh->set_mesh_fault(served.error().message);
      if (has_mesh_) p_.mesh_key.publish(/*is_serving=*/false);
      p_.report_fitness(balancer::Fitness::kImpaired);  // An earlier proxy may still be serving.
      return client::Outcome{kTryProxyAgain};
    }
    for (const auto& [port, why] : refused) {
      outcome.requeue_after = kTryPortAgain;
      for (const Needs& needs : served_)
        if (is_ingress_port(settings_, port) != needs.ingress.empty())
          remarks.insert({needs.ingress, "PortTaken", "node " + p_.node + " cannot open " + why});
    }
    if (has_mesh_ && !mesh_port_fault_.empty()) remarks.insert({"", "PortTaken", "the mesh " + mesh_port_fault_});
    note_challenges(refused);
    p_.report_fitness(fitness_without(refused));
    if (p_.serves_on) p_.serves_on(serves ? ingress_ports(refused) : std::set<uint16_t>());
    remarks_.set(std::move(remarks));
    return outcome;
  }

  bool is_mirror_current() const {
    return p_.mirror.fresh(api::kServices) && p_.mirror.fresh(api::kEndpointSlices) &&
           (p_.mirror.fresh(api::kIngresses) || !services_.get(api::IngressCharter::kKey));
  }

  // Whether a proxy that an earlier Skerry left is better off with the setup that it has.
  bool should_wait(bool mirror_is_current) {
    if (!supervisor_.inherited_ports()) return false;
    if (!services_.synced() || !slices_.synced()) return true;
    return (!mirror_is_current || waits_for_lookup_) && p_.executor.clock().mono() < catch_up_deadline_;
  }

  Result<api::ObjectPtr> lookup(const client::Reference& reference) {
    auto found = p_.mirror.lookup(reference);
    if (!found && found.error().is(Reason::kServiceUnavailable)) waits_for_lookup_ = true;
    return found;
  }

  std::set<uint16_t> ingress_ports(const Supervisor::Refused& refused) const {
    std::set<uint16_t> ports;
    for (const Door& door : table_.doors)
      if (is_ingress_port(settings_, door.port) && !refused.contains(door.port)) ports.insert(door.port.number);
    return ports;
  }

  balancer::Fitness fitness_without(const Supervisor::Refused& refused) const {
    const std::set<uint16_t> open = ingress_ports(refused);
    if (open == ingress_ports({})) return balancer::Fitness::kFit;
    return open.empty() ? balancer::Fitness::kUnfit : balancer::Fitness::kImpaired;
  }

  // They are answered behind every door of their kind.
  void note_challenges(const Supervisor::Refused& refused) {
    bool open[2] = {};
    for (const Door& door : table_.doors)
      open[door.tls] |= !door.port.udp && !door.of_mesh && !refused.contains(door.port);
    *answered_.lock() = answers_.tokens(open[false], open[true]);
  }

  // Adds what the translation has read to `rules`.
  Translation translate_with_references(Rules& rules) {
    using Place = api::IngressReferences;
    const client::Reference place{api::kSecrets, Place::kNamespace, Place::kName};
    const auto secret = p_.mirror.lookup(place);
    const std::string text = secret && *secret ? json::str((*secret)->json(), {"data", Place::kField}) : "";
    rules.references = json::parse_json(base64_decode(text).value_or("")).value_or(Json());
    named_services_.lock()->clear();
    // The first answer stands, so that the proxy makes the same table of it.
    const auto find_service = [&](const std::string& key) -> Json {
      if (!named_services_.lock()->insert(key).second) return rules.services[key];
      const api::ObjectPtr service = services_.get(key);
      return rules.services[key] = service ? without_history(service->json()) : Json();
    };
    PublishedReferences references(find_service, rules.references);
    Translation made = translate_rules(rules, references, p_.guest.translate);
    if (references.was_needed() && !secret && !secret.error().is(Reason::kNotFound)) waits_for_lookup_ = true;
    if (std::exchange(keeps_references_, references.was_needed()) != references.was_needed()) {
      p_.mirror.keep("what Ingresses refer to", keeps_references_ ? std::set{place} : std::set<client::Reference>(),
                     [this] { rules_changed(); });
      rules_changed();  // it may have changed since the lookup
    }
    return made;
  }

  void read_rules() {
    const auto charter = api::IngressCharter::of(services_.get(api::IngressCharter::kKey));
    const auto find = [this](const client::Reference& reference) { return lookup(reference).value_or(nullptr); };
    Rules rules{.ingresses = served_ingresses(ingresses_.all(), charter),
                .owners = charter.owners,
                .guest = p_.guest.rules(find),
                .challenges = issuer::challenges_in(services_.get(issuer::kChallengesKey))};
    for (Json& ingress : rules.ingresses) ingress = without_history(std::move(ingress));
    const api::ObjectPtr gateways = services_.get(api::GatewayCharter::kKey);
    settings_ = rules.settings =
        rules.ingresses.empty() && gateways ? api::ingress_settings_in(gateways->json()) : charter.settings;
    if (has_mesh_) rules.mesh_services = proxy::list_mesh_services(services_.all());
    Translation made = translate_with_references(rules);
    rules_ = json::dump(rules.json());
    answers_ = issuer::answers_to(rules.challenges);
    table_.doors = std::move(made.table.doors);
    table_.targets = std::move(made.table.targets);
    served_ = std::move(made.needs);
  }

  bool is_of_cluster(const IpAddress& address) const {
    for (const api::ObjectPtr& node : p_.mirror.source(api::kNodes).all()) {
      if (std::ranges::count(api::Machine::of(*node).addresses, address) > 0) return true;
      for (const std::string& text : json::strings(json::find(node->json(), {"spec", "podCIDRs"})))
        if (const auto range = IpRange::parse(text); range && range->contains(address)) return true;
    }
    const std::string text = address.str();
    return std::ranges::any_of(services_.all(), [&](const api::ObjectPtr& service) {
      return api::corev1::Service(*service).spec().cluster_ips().contains(text);
    });
  }

  Result<std::vector<Endpoint>> external_endpoints_of(const Target& target) {
    if (target.allowed_hosts.empty()) return std::vector<Endpoint>();  // the server has not published them yet
    if (!external_names_) external_names_.emplace(p_.executor.clock(), [this] { look(); });
    const auto addresses = external_names_->addresses_of(target.external_host);
    waits_for_lookup_ |= !addresses;
    if (!addresses) return std::vector<Endpoint>();
    return external_endpoints(target, *addresses, [this](const IpAddress& one) { return is_of_cluster(one); });
  }

  Json gather_endpoints(std::set<Remark>& remarks) {
    std::set<std::string> external_hosts;
    EndpointTracker::All all = endpoints_.resolve_all(table_.targets, [&](const Target& target) {
      external_hosts.insert(target.external_host);
      return external_endpoints_of(target);
    });
    if (external_names_) external_names_->keep_only(external_hosts);
    add_remarks("BadBackend", all.errors, remarks);
    return std::move(all.endpoints);
  }

  // For each Ingress that needs one of these targets.
  void add_remarks(const char* reason, const std::map<TargetId, std::string>& errors, std::set<Remark>& remarks) const {
    for (const Needs& needs : served_)
      for (const TargetId id : needs.targets)
        if (const auto error = errors.find(id); error != errors.end())
          remarks.insert({needs.ingress, reason, error->second});
  }

  Json gather_secrets(std::set<Remark>& remarks) {
    Json secrets = Json::object();
    auto before = std::exchange(opened_, {});
    for (const Needs& needs : served_) {
      const auto complain = [&](const std::string& key, const std::string& why) {
        if (!why.empty()) remarks.insert({needs.ingress, "BadSecret", "Secret " + key + ": " + why});
      };
      const auto fetch = [&](const std::string& key) -> api::ObjectPtr {
        const auto [ns, name] = api::split_key(key);
        const auto secret = lookup({api::kSecrets, ns, name});
        if (!secret && secret.error().is(Reason::kNotFound)) complain(key, "not found");
        return secret ? *secret : nullptr;
      };
      for (const std::string& key : needs.certificates) {
        const api::ObjectPtr secret = fetch(key);
        if (!secret) continue;
        Opened& opened = opened_.emplace(key, before[key]).first->second;
        if (std::exchange(opened.secret, secret) != secret) {
          const auto context = certificate_of(secret->json());
          if (context) opened.usable = secret;
          opened.why_not = context ? "" : context.error().message;
        }
        complain(key, opened.why_not);
        if (opened.usable) secrets["certificates"][key] = secret_data(*opened.usable);
      }
      if (const api::ObjectPtr secret = needs.authorities.empty() ? nullptr : fetch(needs.authorities)) {
        if (auto pem = authorities_of(secret->json())) secrets["authorities"][needs.authorities] = std::move(*pem);
        else complain(needs.authorities, pem.error().message);
      }
      if (const api::ObjectPtr secret = needs.passwords.empty() ? nullptr : fetch(needs.passwords)) {
        const Json& data = secrets["passwords"][needs.passwords] = secret_data(*secret);
        if (!Passwords(data).all_understood())
          complain(needs.passwords,
                   std::string("users can log in only if their password hashes are ") + kHashesUnderstood);
      }
    }
    return secrets;
  }

  // Adds the target's Secret to `secrets`.
  Result<http::SslContext> pod_context_of(const Target& target, Json& secrets) {
    if (target.trust.secret.empty()) return pod_tls_.context_of(target, Json());
    const auto [ns, name] = api::split_key(target.trust.secret);
    const api::ObjectPtr secret = TRY(lookup({api::kSecrets, ns, name}));
    if (secret) secrets[target.trust.secret] = secret_data(*secret);
    return pod_tls_.context_of(target, json::find(secrets, target.trust.secret));
  }

  Json gather_pod_secrets(std::set<Remark>& remarks) {
    Json secrets = Json::object();
    std::vector<http::SslContext> in_use;  // so that they stay cached
    std::map<TargetId, std::string> errors;
    for (TargetId id = 0; id < table_.targets.size(); id++) {
      const Target& target = table_.targets[id];
      if (!target.tls) continue;
      const auto context = pod_context_of(target, secrets);
      if (context) in_use.push_back(*context);
      else if (!context.error().is(Reason::kServiceUnavailable))  // else it is on its way
        errors[id] = "Secret " + target.trust.secret + ": " + context.error().message;
    }
    add_remarks("BadSecret", errors, remarks);
    pod_tls_.forget_the_unused();
    return secrets;
  }

  const Parts p_;
  client::ObjectSource &ingresses_, &services_, &slices_;
  EndpointTracker endpoints_;
  Mutex keeping_;           // an Ingress and the charter may change at once; guards the next two
  api::ObjectPtr charter_;  // It lists all hosts, so it is parsed only when it has changed.
  std::set<std::string> served_classes_;
  std::atomic<bool> rules_changed_{true}, has_mesh_{false};
  Guarded<std::set<std::string>> named_services_;  // those that the translation has read
  Guarded<Json> answered_;                         // the tokens of challenges

  // The reconcile's own.
  issuer::Answers answers_;
  std::string rules_;  // as JSON
  Table table_;        // only its doors and targets
  api::IngressSettings settings_;
  std::vector<Needs> served_;
  std::map<std::string, Opened> opened_;
  PodTls pod_tls_;
  std::string sent_mesh_, mesh_port_fault_;
  bool keeps_references_ = false;
  std::optional<ExternalNames> external_names_;
  bool catching_up_ = true;
  bool proxy_is_current_ = false;  // it has the table and all that endpoints_ has returned
  bool waits_for_lookup_ = false;  // an object or a host's address is not known yet
  MonoTime catch_up_deadline_{}, retry_at_{};
  Remarks remarks_;

  client::Controller controller_;
  Supervisor supervisor_;  // after the controller, which its threads call
};

}  // namespace

std::unique_ptr<Entrance> Entrance::make(Parts parts) { return std::make_unique<NodeEntrance>(std::move(parts)); }

}  // namespace skerry::ingress
