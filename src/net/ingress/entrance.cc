#include "net/ingress/entrance.h"

#include <algorithm>
#include <atomic>

#include "kube/api/endpoint_slice.h"
#include "kube/api/gateway.h"
#include "kube/api/ingress_references.h"
#include "kube/api/machine.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"
#include "net/certificates/responder.h"
#include "net/ingress/client_tls.h"
#include "net/ingress/entry.h"
#include "net/ingress/external_names.h"
#include "net/ingress/pod_tls.h"
#include "net/ingress/proxy.h"
#include "net/ingress/remarks.h"

namespace skerry::ingress {
namespace {

constexpr seconds kTryPortAgain{2};

bool asks_the_same(const api::Object& a, const api::Object& b) {
  return a.meta().uid == b.meta().uid && a.meta().generation == b.meta().generation &&
         json::find(a.json(), {"metadata", "annotations"}) == json::find(b.json(), {"metadata", "annotations"});
}

class NodeEntrance final : public Entrance, client::Reconciler {
 public:
  explicit NodeEntrance(Parts parts)
      : p_(std::move(parts)),
        ingresses_(p_.mirror.add_source(api::kIngresses, api::IngressCharter::kName, {})),
        services_(p_.mirror.source(api::kServices)),
        slices_(p_.mirror.source(api::kEndpointSlices)),
        remarks_(ingresses_,
                 [this](const client::ObjectReference& ingress, const Remark& remark) {
                   p_.events.record(Remarks::kEventSource, ingress, "Warning", remark.reason, remark.message);
                 }),
        controller_("ingress", *this, p_.executor) {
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
  }

  void start() override {
    using Object = const api::ObjectPtr&;
    services_.add_handler([this](Object before, Object after) {
      const api::Object& service = after ? *after : *before;
      if (api::IngressCharter::stands_in(service) || service.key() == issuer::kChallengesKey ||
          named_services_.lock()->contains(service.key()))
        rules_changed();
      else service_changed(service.key());
    });
    slices_.add_handler([this](Object before, Object after) {
      for (Object slice : {before, after})
        if (slice) service_changed(api::service_of_slice(*slice));
    });
    controller_.start();
  }

  void stop() override {
    controller_.stop();
    external_names_.reset();
    proxy_.reset();
  }

  Json requests(const http::Query& query) const override {
    const seconds window(
        std::clamp<int64_t>(parse_int(query.get("seconds")).value_or(60), 1, api::kLongestRequestWindow.count()));
    auto tallies = tallies_.lock();
    const auto it = tallies->find(query.get("service"));
    return (it == tallies->end() ? api::RequestCounts{} : it->second->since(p_.executor.clock().mono() - window))
        .json();
  }

  Json challenges() const override { return *answered_.lock(); }

 private:
  using Tallies = decltype(Setup::tallies);
  // What was made of a Secret, until it changes.
  struct Opened {
    api::ObjectPtr secret;
    http::SslContext certificate;  // the last that could be used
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
    if (object && api::IngressCharter::of(services_.get(api::IngressCharter::kKey)).serves(ingress))
      for (const std::string& name : api::secrets_of_ingress(ingress))
        secrets.insert({api::kSecrets, object->meta().ns, name});
    p_.mirror.keep("the Ingress " + key, std::move(secrets), [this] { look(); });
  }
  void service_changed(const std::string& key) {
    if (tallies_.lock()->contains(key)) look();
  }

  Result<client::Outcome> reconcile(const client::Key&) override {
    if (rules_changed_.exchange(false)) read_rules();
    std::set<Remark> remarks;
    Setup setup{.table = table_,
                .authorities = authorities_,
                .proofs = answers_.proofs,
                .pages = answers_.pages,
                .settings = settings_};
    add_endpoints(setup, remarks);
    add_secrets(setup, remarks);
    add_pod_tls(setup, remarks);
    client::Outcome outcome;
    std::map<Port, std::string> refused;
    if (served_.empty() && answers_.empty()) {
      proxy_.reset();
    } else {
      if (!proxy_) proxy_ = TRY(Proxy::start(TRY(p_.own_certificate()), p_.access_log_file));
      refused = proxy_->set(std::move(setup));
      for (const auto& [port, why] : refused) {
        outcome.requeue_after = kTryPortAgain;
        const bool of_ingresses =
            !port.udp && (port.number == settings_.http_port || port.number == settings_.https_port);
        for (const Needs& needs : served_)
          if (of_ingresses != needs.ingress.empty())
            remarks.insert({needs.ingress, "PortTaken", "node " + p_.node + " cannot open " + why});
      }
    }
    note_challenges(refused);
    if (p_.serves_on) p_.serves_on(ingress_ports(refused));
    remarks_.set(std::move(remarks));
    return outcome;
  }

  std::set<uint16_t> ingress_ports(const std::map<Port, std::string>& refused) const {
    std::set<uint16_t> ports;
    for (const Door& door : table_->doors)
      if (const uint16_t number = door.port.number; proxy_ && !door.port.udp && !refused.contains(door.port) &&
                                                    (number == settings_.http_port || number == settings_.https_port))
        ports.insert(number);
    return ports;
  }

  // They are answered behind every door of their kind.
  void note_challenges(const std::map<Port, std::string>& refused) {
    bool open[2] = {};
    for (const Door& door : table_->doors) open[door.tls] |= !door.port.udp && !refused.contains(door.port);
    *answered_.lock() = answers_.tokens(open[false], open[true]);
  }

  Translation translate_with_references(const std::vector<Json>& ingresses, const Owners& owners) {
    using Place = api::IngressReferences;
    const client::Reference place{api::kSecrets, Place::kNamespace, Place::kName};
    const api::ObjectPtr secret = p_.mirror.lookup(place).value_or(nullptr);
    const std::string text = secret ? json::str(secret->json(), {"data", Place::kField}) : "";
    named_services_.lock()->clear();
    const auto find_service = [this](const std::string& key) {
      named_services_.lock()->insert(key);
      const api::ObjectPtr service = services_.get(key);
      return service ? service->json() : Json();
    };
    PublishedReferences references(find_service, json::parse_json(base64_decode(text).value_or("")).value_or(Json()));
    Translation made = translate(ingresses, owners, references);
    if (std::exchange(keeps_references_, references.was_needed()) != references.was_needed()) {
      p_.mirror.keep("what Ingresses refer to", keeps_references_ ? std::set{place} : std::set<client::Reference>(),
                     [this] { rules_changed(); });
      rules_changed();  // it may have changed since the lookup
    }
    return made;
  }

  void read_rules() {
    const auto charter = api::IngressCharter::of(services_.get(api::IngressCharter::kKey));
    const std::vector<Json> ingresses = served_ingresses(ingresses_.all(), charter);
    Translation made = translate_with_references(ingresses, charter.owners);
    const api::ObjectPtr gateways = services_.get(api::GatewayCharter::kKey);
    settings_ = ingresses.empty() && gateways ? api::ingress_settings_in(gateways->json()) : charter.settings;
    p_.guest.add_to(made);
    answers_ = issuer::answers_to(issuer::challenges_in(services_.get(issuer::kChallengesKey)));
    if (!ingresses.empty() || !answers_.empty())
      open_to_ingresses(made.table, settings_.http_port, settings_.https_port);
    authorities_ = std::move(made.authorities);
    table_ = std::make_shared<Table>(std::move(made.table));
    served_ = std::move(made.needs);
    auto tallies = tallies_.lock();
    Tallies before = std::exchange(*tallies, {});
    for (const Target& target : table_->targets) {
      const auto& had = before[target.service];
      tallies->emplace(target.service, had ? had : std::make_shared<Tally>());
    }
  }

  bool is_of_cluster(const IpAddress& address) const {
    for (const api::ObjectPtr& node : p_.mirror.source(api::kNodes).all()) {
      if (std::ranges::count(api::Machine::of(*node).addresses, address) > 0) return true;
      for (const std::string& text : json::strings(json::find(node->json(), {"spec", "podCIDRs"})))
        if (const auto range = IpRange::parse(text); range && range->contains(address)) return true;
    }
    const std::string text = address.str();
    return std::ranges::any_of(services_.all(), [&](const api::ObjectPtr& service) {
      return service->bytes()->find(text) != std::string::npos &&
             std::ranges::count(json::strings(json::find(service->json(), {"spec", "clusterIPs"})), text) > 0;
    });
  }

  Result<std::vector<Endpoint>> external_endpoints_of(const Target& target) {
    if (target.allowed_hosts.empty()) return std::vector<Endpoint>();  // the server has not published them yet
    if (!external_names_) external_names_.emplace(p_.executor.clock(), [this] { look(); });
    const auto addresses = external_names_->addresses_of(target.external_host);
    if (!addresses) return std::vector<Endpoint>();
    return external_endpoints(target, *addresses, [this](const IpAddress& one) { return is_of_cluster(one); });
  }

  void add_endpoints(Setup& setup, std::set<Remark>& remarks) {
    std::set<std::string> external_hosts;
    setup.tallies = *tallies_.lock();
    std::map<std::string, std::vector<api::ObjectPtr>> slices_of;
    for (const api::ObjectPtr& slice : slices_.all()) slices_of[api::service_of_slice(*slice)].push_back(slice);
    for (const Target& target : table_->targets) {
      const api::ObjectPtr service = services_.get(target.service);
      std::vector<Json> slices;
      for (const api::ObjectPtr& slice : slices_of[target.service]) slices.push_back(slice->json());
      external_hosts.insert(target.external_host);
      auto found = !target.external_host.empty()
                       ? external_endpoints_of(target)
                       : endpoints_of(service ? service->json() : Json(), slices, target.port, target.udp);
      if (!found) found.error().message = "Service " + target.service + " " + found.error().message;
      // For every other kind than kAuthUrl, only skerry.io/calls-from invites.
      const auto kind = target.guest_for_auth ? client::CallKind::kAuthUrl : client::CallKind::kAnalysis;
      if (found && !target.guest.empty())
        if (Status invited = check_invitation(service->json(), target.guest, kind); !invited) found = invited.error();
      for (const Needs& needs : served_)
        if (!found && needs.targets.contains(setup.endpoints.size()))
          remarks.insert({needs.ingress, "BadBackend", found.error().message});
      setup.endpoints.push_back(found ? std::move(*found) : std::vector<Endpoint>());
    }
    if (external_names_) external_names_->keep_only(external_hosts);
  }

  void add_secrets(Setup& setup, std::set<Remark>& remarks) {
    auto before = std::exchange(opened_, {});
    for (const Needs& needs : served_) {
      const auto complain = [&](const std::string& key, const std::string& why) {
        if (!why.empty()) remarks.insert({needs.ingress, "BadSecret", "Secret " + key + ": " + why});
      };
      const auto fetch = [&](const std::string& key) -> api::ObjectPtr {
        const auto [ns, name] = api::split_key(key);
        const auto secret = p_.mirror.lookup({api::kSecrets, ns, name});
        if (!secret && secret.error().is(Reason::kNotFound)) complain(key, "not found");
        return secret ? *secret : nullptr;
      };
      for (const std::string& key : needs.certificates) {
        const api::ObjectPtr secret = fetch(key);
        if (!secret) continue;
        Opened& opened = opened_.emplace(key, before[key]).first->second;
        if (std::exchange(opened.secret, secret) != secret) {
          const auto context = certificate_of(secret->json());
          if (context) opened.certificate = *context;
          opened.why_not = context ? "" : context.error().message;
        }
        complain(key, opened.why_not);
        if (opened.certificate) setup.certificates[key] = opened.certificate;
      }
      if (const api::ObjectPtr secret = needs.authorities.empty() ? nullptr : fetch(needs.authorities)) {
        if (auto pem = authorities_of(secret->json())) setup.authorities[needs.authorities] = std::move(*pem);
        else complain(needs.authorities, pem.error().message);
      }
      if (const api::ObjectPtr secret = needs.passwords.empty() ? nullptr : fetch(needs.passwords)) {
        auto& passwords = setup.passwords[needs.passwords];
        if (!passwords) passwords = std::make_shared<Passwords>(secret->json());
        if (!passwords->all_understood())
          complain(needs.passwords,
                   std::string("users can log in only if their password hashes are ") + kHashesUnderstood);
      }
    }
  }

  Result<http::SslContext> pod_context_of(const Target& target) {
    if (target.trust.secret.empty()) return pod_tls_.context_for(target.trust, target.http2);
    const auto [ns, name] = api::split_key(target.trust.secret);
    const api::ObjectPtr secret = TRY(p_.mirror.lookup({api::kSecrets, ns, name}));
    if (!secret) return Error(Reason::kNotFound, "not found");
    const Trust trust = TRY(with_secret(target.trust, secret->json()));
    return pod_tls_.context_for(trust, target.http2);
  }

  void add_pod_tls(Setup& setup, std::set<Remark>& remarks) {
    for (const Target& target : table_->targets) {
      const auto context = target.tls ? pod_context_of(target) : http::SslContext();
      const bool is_wrong = !context && !context.error().is(Reason::kServiceUnavailable);  // else it is on its way
      for (const Needs& needs : served_)
        if (is_wrong && needs.targets.contains(setup.pod_tls.size()))
          remarks.insert(
              {needs.ingress, "BadSecret", "Secret " + target.trust.secret + ": " + context.error().message});
      setup.pod_tls.push_back(context ? *context : nullptr);
    }
    pod_tls_.forget_the_unused();
  }

  const Parts p_;
  client::ObjectSource &ingresses_, &services_, &slices_;
  Mutex keeping_;  // an Ingress and the charter may change at once
  std::atomic<bool> rules_changed_{true};
  Guarded<Tallies> tallies_;                       // of the Services in the table
  Guarded<std::set<std::string>> named_services_;  // those that the translation has read
  Guarded<Json> answered_;                         // the tokens of challenges

  // The reconcile's own.
  issuer::Answers answers_;
  std::shared_ptr<const Table> table_;
  api::IngressSettings settings_;
  std::vector<Needs> served_;
  std::map<std::string, std::string> authorities_;
  std::map<std::string, Opened> opened_;
  PodTls pod_tls_;
  bool keeps_references_ = false;
  std::optional<ExternalNames> external_names_;
  std::unique_ptr<Proxy> proxy_;
  Remarks remarks_;

  client::Controller controller_;
};

}  // namespace

std::unique_ptr<Entrance> Entrance::make(Parts parts) { return std::make_unique<NodeEntrance>(std::move(parts)); }

}  // namespace skerry::ingress
