#include "control/apiserver/control_plane.h"

#include <mutex>
#include <utility>

#include "control/admission/drain_protection.h"
#include "control/admission/plugins.h"
#include "control/admission/rollout_rights.h"
#include "control/admission/tenant_mark.h"
#include "control/admission/translated_rights.h"
#include "control/apiserver/aggregation.h"
#include "control/apiserver/availability.h"
#include "control/apiserver/custom_kinds.h"
#include "control/apiserver/defaults.h"
#include "control/apiserver/hub_access.h"
#include "control/apiserver/kept_tokens.h"
#include "control/apiserver/left_over.h"
#include "control/apiserver/service_endpoints.h"
#include "control/apiserver/usage/metrics_api.h"
#include "control/apiserver/usage/node_inquiry.h"
#include "kube/api/gateway.h"
#include "kube/api/ingress.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/rbacv1.h"
#include "kube/api/storage.h"
#include "kube/auth/default_roles.h"
#include "kube/auth/node_authorizer.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"

namespace skerry::apiserver {
namespace {

// Fills cluster roles that collect others' rules. One key: all of them.
class Aggregator final : public client::Reconciler {
 public:
  Aggregator(registry::Registry& registry, client::Client& client) : registry_(registry), client_(client) {}

  Result<client::Outcome> reconcile(const client::Key&) override {
    const auto all = registry_.objects(api::kClusterRoles);
    for (const auto& object : all) {
      if (!api::rbacv1::ClusterRole(*object).aggregation_rule()) continue;
      Json role = object->json();
      auto rules = auth::aggregate(role, all);
      if (!rules) continue;
      role["rules"] = std::move(*rules);
      TRY(client_.update(api::kClusterRoles, "", std::move(role)));
    }
    return client::Outcome{};
  }

 private:
  registry::Registry& registry_;
  client::Client& client_;
};

// What observers use: may outlive the control plane, as the registry keeps its observers.
struct Indexes {
  auth::Rbac rbac;
  auth::NodeAuthorizer nodes;
  HubAccessAuthorizer hub_access;
  RemoteApis remote_apis;
  FlowControl flow_control;
  Guarded<std::function<void()>> cluster_roles_changed;
  Guarded<std::function<void(const std::string&name)>> definition_changed, api_service_changed;
};

constexpr size_t kWebhookThreads = 16;
constexpr size_t kAskedAtOnce = 4;  // servers behind APIServices

const api::Gvr kRbacKinds[] = {api::kRoles, api::kRoleBindings, api::kClusterRoles, api::kClusterRoleBindings};

// What is there, or comes within `time`; else null.
api::ObjectPtr await_object(registry::Registry& registry, const api::ResourcePtr& row, const std::string& ns,
                            const std::string& name, std::chrono::nanoseconds time) {
  if (auto object = registry.find(row->gvr(), ns, name)) return object;
  api::Request request;
  request.ns = ns;
  request.name = name;
  Mutex mutex;
  ConditionVariable rung;
  bool rings = false;
  auto stream = registry.watch(row, request, [&] {
    std::lock_guard lock(mutex);
    rings = true;
    rung.notify_all();
  });
  const MonoTime due = SystemClock().mono() + time;
  while (stream) {
    auto events = (*stream)->next();
    if (!events) return nullptr;
    if (!events->empty()) return events->back().type == api::EventType::kDeleted ? nullptr : events->back().object;
    std::unique_lock lock(mutex);
    if (!rung.wait_until(lock, due, [&] { return std::exchange(rings, false); })) return nullptr;
  }
  return nullptr;
}

admission::Reader make_reader(registry::Registry& registry, const api::Catalog& catalog) {
  return {[&registry](const api::Gvr& gvr, const std::string& ns, const std::string& name) {
            return registry.find(gvr, ns, name);
          },
          [&registry](const api::Gvr& gvr, const std::string& ns) { return registry.objects(gvr, ns); },
          [&registry, &catalog](const api::Gvr& gvr, const std::string& ns, const std::string& name, auto time) {
            return await_object(registry, catalog.find(gvr), ns, name, time);
          }};
}

// In the words that Kubernetes has for webhooks.
client::WebhookClient::Resolve make_resolve(const ServiceEndpoints& endpoints) {
  return [&endpoints](const std::string& ns, const std::string& service,
                      int port) -> Result<client::WebhookClient::Endpoint> {
    const auto found = endpoints.follow(ns, service, port);
    if (found) return {{found->host, found->port, found->detour}};
    if (found.error().is(Reason::kNotFound)) return Error(Reason::kNotFound, "service \"" + service + "\" not found");
    return found.error();
  };
}

http::ClientTls among_servers(const auth::Pki& pki) {
  const auth::KeyPair own = pki.admin();
  http::ClientTls tls;
  tls.ca_pem = pki.trusted(pki.server_ca());
  tls.cert_pem = own.cert_pem;
  tls.key_pem = own.key_pem;
  return tls;
}

auth::ObjectLookup make_lookup(registry::Registry& registry) {
  return [&registry](const api::Gvr& gvr, const std::string& ns, const std::string& name) -> Result<api::ObjectPtr> {
    auto object = registry.find(gvr, ns, name);
    if (!object) return Error(Reason::kNotFound, gvr.resource + " \"" + name + "\" not found");
    return object;
  };
}

}  // namespace

struct ControlPlane::State {
  State(ControlPlaneOptions o, registry::Registry& r, api::Catalog& c, const auth::Pki& p, Executor& e,
        const Clock& clock, Random& random, auth::TokenSigner s)
      : options(std::move(o)),
        registry(r),
        pki(p),
        executor(e),
        signer(std::move(s)),
        tokens(
            signer, clock, make_lookup(r), options.static_tokens, options.providers,
            [this](const auth::ServiceAccountClaims& claims) { kept_tokens.used(claims); }, options.token_webhook),
        indexes(std::make_shared<Indexes>()),
        user_authorizers(options.authorizers, indexes->rbac, clock),
        authorizer({&indexes->hub_access, &indexes->nodes, &user_authorizers}),
        admission(admission::make_default_chain(make_reader(r, c), random, authorizer, options.cluster_ranges,
                                                options.pod_security, options.tolerations)),
        tunnels([&p] { return among_servers(p); }, random),
        aggregation(r, tunnels, p, random, indexes->remote_apis),
        metrics(r, tunnels, p, clock),
        pipeline({r, c, authorizer, indexes->rbac, admission, signer, tokens, aggregation, metrics, tunnels,
                  indexes->flow_control, clock, random, p.earliest(), options.auditor,
                  [this] { custom_kinds.settle(); }, user_authorizers.has_webhook()}),
        own_client(pipeline, e, component_identity("system:apiserver")),
        kept_tokens(r, own_client, e),
        aggregator(r, own_client),
        custom_kinds(r, c),
        kinds_controller("custom-kinds", custom_kinds, e),
        asking(kAskedAtOnce, clock, "apiservices"),
        availability(r, aggregation, own_client, clock),
        availability_controller("apiservices", availability, asking, kAskedAtOnce),
        endpoints(r, tunnels, random),
        node_probes(r, tunnels, pki, clock),
        webhooks(make_resolve(endpoints)),
        webhook_calls(kWebhookThreads, clock, "webhooks") {
    const admission::Reader reader = make_reader(r, c);
    auto call = [this](const Json& config, const Json& body, std::chrono::seconds timeout) {
      return webhooks.call(config, body, timeout);
    };
    auto convert = [&r](const Json& object, const api::Resource& from, const api::Resource& to) {
      return r.convert(object, from, to);
    };
    r.convert_by([this](const Json& config, const Json& body, std::chrono::seconds timeout, size_t max_bytes) {
      return webhooks.call(config, body, timeout, max_bytes);
    });
    const admission::PolicyParts policies{
        reader, c, authorizer, convert,
        [&r](const api::Resource& row, api::ObjectPtr stored) { return r.show(row, std::move(stored)); }};
    const admission::WebhookParts parts{c, authorizer, webhook_calls, random, call, convert};
    admission.add(admission::make_policy_rights(policies));
    admission.add(admission::make_rollout_rights(authorizer));
    admission.add(admission::make_mutating_policies(policies));
    admission.add(admission::make_mutating_webhooks(reader, parts));
    if (options.pod_sizing) admission.add(options.pod_sizing(reader));
    admission.add(admission::make_tenant_mark(authorizer));
    admission.add(admission::make_translated_rights(authorizer));
    const auto responds = [this](const std::string& node) { return node_probes.responds(node); };
    admission.add(admission::make_drain_protection(reader, {options.members, responds}, clock));
    admission.add(admission::make_validating_policies(policies));
    admission.add(admission::make_validating_webhooks(reader, parts));
    admission.add(admission::make_namespace_recheck(reader));
  }

  const ControlPlaneOptions options;
  registry::Registry& registry;
  const auth::Pki& pki;
  Executor& executor;
  auth::TokenSigner signer;
  BearerTokens tokens;
  std::shared_ptr<Indexes> indexes;
  UserAuthorizers user_authorizers;
  auth::AuthorizerChain authorizer;
  admission::Chain admission;
  tunnel::ServerEnd tunnels;
  Aggregation aggregation;
  MetricsApi metrics;
  Pipeline pipeline;
  LocalClient own_client;
  KeptTokens kept_tokens;
  Aggregator aggregator;
  std::unique_ptr<client::Controller> role_aggregation;  // while this server leads
  CustomKinds custom_kinds;
  client::Controller kinds_controller;
  Executor asking;  // waits for other servers
  Availability availability;
  client::Controller availability_controller;
  ServiceEndpoints endpoints;
  NodeInquiry node_probes;
  client::WebhookClient webhooks;
  Executor webhook_calls;
};

ControlPlane::ControlPlane(std::unique_ptr<State> state) : state_(std::move(state)) {}

ControlPlane::~ControlPlane() {
  follow();
  *state_->indexes->definition_changed.lock() = nullptr;
  state_->kinds_controller.stop();
  *state_->indexes->api_service_changed.lock() = nullptr;
  state_->availability_controller.stop();
  state_->asking.stop();
  state_->registry.convert_by(nullptr);
}

Result<std::unique_ptr<ControlPlane>> ControlPlane::create(ControlPlaneOptions options, registry::Registry& registry,
                                                           api::Catalog& catalog, const auth::Pki& pki,
                                                           Executor& executor, const Clock& clock, Random& random) {
  auth::TokenSigner signer = TRY(auth::TokenSigner::create(pki.token_key_pem(), options.issuer, options.trust));
  auto state =
      std::make_unique<State>(std::move(options), registry, catalog, pki, executor, clock, random, std::move(signer));
  return std::unique_ptr<ControlPlane>(new ControlPlane(std::move(state)));
}

void ControlPlane::start() {
  using Moment = registry::Registry::Moment;
  State& s = *state_;
  auto still = s.registry.hold_still();  // other servers go on writing
  for (const auto& gvr : kRbacKinds) {
    s.registry.observe(gvr, Moment::kFirst, [indexes = s.indexes, gvr](const registry::Event& event, auto& after) {
      if (after) indexes->rbac.set(gvr, after);
      else indexes->rbac.erase(gvr, event.object().key());
    });
    if (gvr == api::kClusterRoles)
      s.registry.observe(gvr, Moment::kAfter, [indexes = s.indexes](const registry::Event&, auto&) {
        if (auto changed = indexes->cluster_roles_changed.lock(); *changed) (*changed)();
      });
    for (const auto& object : s.registry.objects(gvr)) s.indexes->rbac.set(gvr, object);
  }
  s.registry.observe(api::kPods, Moment::kFirst, [indexes = s.indexes](const registry::Event& event, auto& after) {
    if (after) indexes->nodes.set_pod(after, event.before);
    else indexes->nodes.erase_pod(event.object().key());
  });
  for (const auto& pod : s.registry.objects(api::kPods)) s.indexes->nodes.set_pod(pod);
  s.registry.observe(api::kPersistentVolumes, Moment::kFirst,
                     [indexes = s.indexes](const registry::Event& event, auto& after) {
                       indexes->nodes.set_volume(event.object().key(), after);
                     });
  for (const auto& volume : s.registry.objects(api::kPersistentVolumes))
    s.indexes->nodes.set_volume(volume->key(), volume);
  s.registry.observe(api::storage::kAttachments, Moment::kFirst,
                     [indexes = s.indexes](const registry::Event& event, auto& after) {
                       indexes->nodes.set_attachment(event.object().key(), after);
                     });
  for (const auto& attachment : s.registry.objects(api::storage::kAttachments))
    s.indexes->nodes.set_attachment(attachment->key(), attachment);
  s.registry.observe(api::pod_certificates::kRequests, Moment::kFirst,
                     [indexes = s.indexes](const registry::Event& event, auto& after) {
                       indexes->nodes.set_certificate_request(event.object().key(), after);
                     });
  for (const auto& request : s.registry.objects(api::pod_certificates::kRequests))
    s.indexes->nodes.set_certificate_request(request->key(), request);
  s.registry.observe(api::kIngresses, Moment::kFirst, [indexes = s.indexes](const registry::Event& event, auto& after) {
    indexes->nodes.set_ingress(event.object().key(), after);
  });
  for (const auto& ingress : s.registry.objects(api::kIngresses)) s.indexes->nodes.set_ingress(ingress->key(), ingress);
  using Charter = api::IngressCharter;
  using Gateways = api::GatewayCharter;
  s.registry.observe(api::kServices, Moment::kFirst, [indexes = s.indexes](const registry::Event& event, auto&) {
    if (Charter::stands_in(event.object())) indexes->nodes.set_ingress_charter(event.after);
    if (Gateways::stands_in(event.object())) indexes->nodes.set_gateway_charter(event.after);
  });
  s.indexes->nodes.set_ingress_charter(s.registry.find(api::kServices, Charter::kNamespace, Charter::kName));
  s.indexes->nodes.set_gateway_charter(s.registry.find(api::kServices, Gateways::kNamespace, Gateways::kName));

  *s.indexes->definition_changed.lock() = [&s](const std::string& name) {
    s.custom_kinds.expect(name);
    s.kinds_controller.enqueue(name);
  };
  s.registry.observe(api::kCustomResourceDefinitions, Moment::kAfter,
                     [indexes = s.indexes](const registry::Event& e, auto&) {
                       if (auto changed = indexes->definition_changed.lock(); *changed)
                         (*changed)(e.object().meta().name);
                     });
  follow_api_services();
  s.registry.observe(api::kFlowSchemas, Moment::kFirst,
                     [indexes = s.indexes](const registry::Event& event, auto& after) {
                       indexes->flow_control.set_schema(event.object().meta().name, after);
                     });
  s.registry.observe(api::kPriorityLevels, Moment::kFirst,
                     [indexes = s.indexes](const registry::Event& event, auto& after) {
                       indexes->flow_control.set_level(event.object().meta().name, after);
                     });
  for (const auto& object : s.registry.objects(api::kFlowSchemas))
    s.indexes->flow_control.set_schema(object->meta().name, object);
  for (const auto& object : s.registry.objects(api::kPriorityLevels))
    s.indexes->flow_control.set_level(object->meta().name, object);
  still.unlock();
  s.custom_kinds.load();
  s.kinds_controller.start();
}

// APIServices, and the Services and pods behind them.
void ControlPlane::follow_api_services() {
  using Moment = registry::Registry::Moment;
  State& s = *state_;
  auto look_at = [indexes = s.indexes](const std::string& name) {
    if (auto changed = indexes->api_service_changed.lock(); *changed) (*changed)(name);
  };
  auto look_behind = [indexes = s.indexes, look_at](const std::string& ns, const std::string& service) {
    for (const auto& name : indexes->remote_apis.behind(ns, service)) look_at(name);
  };
  *s.indexes->api_service_changed.lock() = [&controller = s.availability_controller](const std::string& name) {
    controller.enqueue(name);
  };
  s.registry.observe(api::kApiServices, Moment::kFirst, [indexes = s.indexes](const registry::Event& e, auto& after) {
    indexes->remote_apis.set(e.object().meta().name, after);
  });
  s.registry.observe(api::kApiServices, Moment::kAfter, [look_at](const registry::Event& e, auto&) {
    if (leads_elsewhere(e.before, e.after)) look_at(e.object().meta().name);
  });
  s.registry.observe(api::kServices, Moment::kAfter, [look_behind](const registry::Event& e, auto&) {
    look_behind(e.object().meta().ns, e.object().meta().name);
  });
  s.registry.observe(api::kEndpointSlices, Moment::kAfter, [look_behind](const registry::Event& e, auto&) {
    const api::Meta& meta = e.object().meta();
    if (const std::string* service = api::find_label(meta.labels, "kubernetes.io/service-name"))
      look_behind(meta.ns, *service);
  });
  for (const auto& object : s.registry.objects(api::kApiServices)) {
    s.indexes->remote_apis.set(object->meta().name, object);
    if (leads_elsewhere(nullptr, object)) s.availability_controller.enqueue(object->meta().name);
  }
  s.availability_controller.start();
}

Status ControlPlane::lead() {
  State& s = *state_;
  if (s.role_aggregation) return {};
  if (Status mended = s.registry.mend_claims(); !mended)
    LOG_WARN("apiserver",
             "cannot repair the allocations of addresses and ports until the next start: " << mended.error().message);
  TRY(ensure_defaults(s.own_client, s.pki.trusted(s.pki.client_ca()), s.pki.trusted(s.pki.front_proxy_ca())));
  tell_left_over(s.registry);
  s.role_aggregation = std::make_unique<client::Controller>("clusterrole-aggregation", s.aggregator, s.executor);
  *s.indexes->cluster_roles_changed.lock() = [all = s.role_aggregation.get()] { all->enqueue("all"); };
  s.role_aggregation->enqueue("all");
  s.role_aggregation->start();
  return {};
}

void ControlPlane::follow() {
  *state_->indexes->cluster_roles_changed.lock() = nullptr;
  state_->role_aggregation.reset();
}

void ControlPlane::stop_webhooks() { state_->webhooks.stop(); }

Pipeline& ControlPlane::pipeline() { return state_->pipeline; }
const auth::TokenSigner& ControlPlane::signer() const { return state_->signer; }
const BearerTokens& ControlPlane::tokens() const { return state_->tokens; }

std::unique_ptr<LocalClient> ControlPlane::client(const std::string& name) {
  return std::make_unique<LocalClient>(state_->pipeline, state_->executor, component_identity(name));
}

}  // namespace skerry::apiserver
