#include "net/loadbalancer/registrar.h"

#include <algorithm>

#include "kube/api/endpoint_slice.h"
#include "kube/api/finalizers.h"
#include "kube/api/ingress.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "kube/client/machines.h"
#include "lib/base/backoff.h"

namespace skerry::balancer {
namespace {

constexpr const char* kCleanupFinalizer = "service.kubernetes.io/load-balancer-cleanup";
constexpr const char* kBalancedIndex = "balanced";  // also its only value

// Without parsing: it is asked at each change of an endpoint.
bool may_follow_pods(const api::Object& service) {
  return may_be_balanced(service) && api::corev1::Service(service).spec().external_traffic_policy() == "Local";
}

std::set<std::string> nodes_with_ready_pods(const api::ObjectPtr& slice) {
  std::set<std::string> nodes;
  const Json object = slice ? slice->json() : Json();
  for (const Json& endpoint : json::list_of(object, "endpoints"))
    if (json::boolean(endpoint, {"conditions", "ready"}, true)) nodes.insert(json::str(endpoint, "nodeName"));
  return nodes;
}

class Registrar final : public client::AddOn, client::Reconciler {
 public:
  Registrar(client::AddOnContext& context, RegistrarOptions options)
      : options_(std::move(options)),
        client_(context.client),
        clock_(context.clock),
        services_(context.caches.of(api::kServices)),
        slices_(context.caches.of(api::kEndpointSlices)),
        pools_(client_, context.prompt, api::kConfigMaps,
               {kPoolsNamespace, "", std::string("metadata.name=") + kPoolsName}),
        machines_(context.caches.of(api::kNodes), [this] { look(); }),
        events_(client_, context.executor, "service-controller"),
        controller_("load balancers", *this, context.executor) {
    using Object = const api::ObjectPtr&;
    services_.add_handler([this](Object before, Object after) {
      for (const api::ObjectPtr& service : {before, after})
        if (service && (may_be_balanced(*service) || api::IngressCharter::stands_in(*service))) look();
    });
    services_.add_index(kBalancedIndex, [](const api::Object& service) {
      const bool matters = may_be_balanced(service) || api::IngressCharter::stands_in(service);
      return matters ? std::vector<std::string>{kBalancedIndex} : std::vector<std::string>();
    });
    slices_.add_index("service", [](const api::Object& slice) { return std::vector{api::service_of_slice(slice)}; });
    slices_.add_handler([this](Object before, Object after) {
      const api::ObjectPtr service = services_.get(api::service_of_slice(after ? *after : *before));
      if (!service || !may_follow_pods(*service)) return;
      const bool same_service = before && after && api::service_of_slice(*before) == service->key();
      if (!same_service || nodes_with_ready_pods(before) != nodes_with_ready_pods(after)) look();
    });
    pools_.add_handler([this](Object, Object) { look(); });
  }

  void start() override {
    pools_.on_synced([this] { controller_.start(); });
    pools_.start();
  }
  void stop() override {
    pools_.stop();
    controller_.stop();
    events_.stop();
  }

 private:
  void look() { controller_.enqueue("all"); }

  Pools read_pools() {
    const api::ObjectPtr map = pools_.get(api::make_key(kPoolsNamespace, kPoolsName));
    if (!map) return {};
    Pools pools = parse_pools(json::find(map->json(), "data"), options_.internal);
    if (std::exchange(pools_revision_, map->meta().revision) != map->meta().revision)
      for (const auto& [name, pool] : pools)
        if (!pool.problem.empty())
          events_.record(client::reference_to(api::kConfigMaps, "ConfigMap", *map), "Warning", "PoolNotValid",
                         pool.problem);
    return pools;
  }

  Candidate candidate_of(const api::Object& service) const {
    Candidate candidate{service.json()};
    if (json::str(candidate.service, {"spec", "externalTrafficPolicy"}) != "Local") return candidate;
    for (const api::ObjectPtr& slice : slices_.by_index("service", service.key()))
      candidate.nodes_with_pods.merge(nodes_with_ready_pods(slice));
    return candidate;
  }

  // The cache only names them: its copies may lack what was given a moment ago, which would then be given twice.
  Result<std::vector<api::ObjectPtr>> read_balanced() {
    std::vector<api::ObjectPtr> services;
    for (const api::ObjectPtr& cached : services_.by_index(kBalancedIndex, kBalancedIndex)) {
      auto service = client_.get(api::kServices, cached->meta().ns, cached->meta().name);
      if (service) services.push_back(std::move(*service));
      else if (!service.error().is(Reason::kNotFound)) return service.error();
    }
    std::ranges::sort(services, {}, &api::Object::key);
    return services;
  }

  Result<client::Outcome> reconcile(const client::Key&) override {
    const std::vector<api::ObjectPtr> all = TRY(read_balanced());
    std::vector<api::ObjectPtr> objects;
    std::vector<Candidate> candidates;
    std::vector<ReservedPorts> reserved = options_.reserved;
    for (const api::ObjectPtr& service : all) {
      if (api::IngressCharter::stands_in(*service))
        for (int64_t port : options_.ingress_ports) reserved.push_back({"TCP", port, port, "Ingresses"});
      if (!may_be_balanced(*service)) continue;
      objects.push_back(service);
      candidates.push_back(candidate_of(*service));
    }
    const auto assignments = options_.enabled
                                 ? assign(candidates, machines_.all(), read_pools(), reserved, options_.floating)
                                 : std::vector<Assignment>(candidates.size());
    next_attempt_ = {};
    Status result;  // one that cannot be written does not hold up the others
    for (size_t i = 0; i < objects.size(); ++i)
      if (Status done = write(*objects[i], std::move(candidates[i].service), assignments[i]); !done) result = done;
    TRY(result);
    return client::Outcome{next_attempt_};
  }

  // Adds or removes the finalizer. Returns the Service as it is afterwards.
  Result<Json> set_finalizer(const std::string& ns, Json service, bool wanted) {
    const auto finalizers = api::changed_finalizers(service, kCleanupFinalizer, wanted);
    if (!finalizers) return service;
    service["metadata"]["finalizers"] = *finalizers;
    return TRY(client_.update(api::kServices, ns, std::move(service)))->json();
  }

  // Another implementation may remove the addresses as fast as they are written.
  bool postpones_rewrite(const api::Object& service) {
    const MonoTime now = clock_.mono();
    if (const milliseconds left = rewrites_.left(service.meta().uid, now); left.count() > 0) {
      if (next_attempt_.count() == 0 || left < next_attempt_) next_attempt_ = left;
      return true;
    }
    if (rewrites_.delay(service.meta().uid, now) > seconds(1))
      events_.record(client::reference_to(api::kServices, "Service", service), "Warning", "LoadBalancerConflict",
                     "Another controller keeps removing the addresses. To use a load balancer such as MetalLB, start "
                     "the servers with --disable servicelb");
    rewrites_.next(service.meta().uid, now);
    return false;
  }

  // The finalizer belongs to whoever serves the Service: it comes with our condition, and goes before it.
  Status write(const api::Object& object, Json service, const Assignment& assignment) {
    const api::Meta& meta = object.meta();
    const bool ours = !assignment.reason.empty();
    if (ours || !api::find_condition(service, kCondition).is_null()) {
      auto updated = set_finalizer(meta.ns, std::move(service), ours && !meta.deleting);
      if (!updated) return updated.error().is(Reason::kNotFound) ? Status() : updated.error();
      service = std::move(*updated);
    }
    Json status = status_with(service, assignment, format_rfc3339(clock_.now()));
    if (status == json::find(service, "status")) return {};
    const bool was_cleared = !assignment.addresses.empty() &&
                             json::find(service, {"status", "loadBalancer", "ingress"}).empty() &&
                             json::find(service, {"status", "conditions"}) == json::find(status, "conditions");
    if (was_cleared && postpones_rewrite(object)) return {};
    service["status"] = std::move(status);
    if (const auto done = client_.update_status(api::kServices, object.meta().ns, std::move(service)); !done)
      return done.error().is(Reason::kNotFound) ? Status() : done.error();
    const auto about = client::reference_to(api::kServices, "Service", object);
    if (!assignment.addresses.empty())
      events_.record(about, "Normal", "EnsuredLoadBalancer", "The load balancer is reachable at " + assignment.message);
    else if (!assignment.granted() && !assignment.reason.empty())
      events_.record(about, "Warning", assignment.reason, assignment.message);
    return {};
  }

  const RegistrarOptions options_;
  client::Client& client_;
  const Clock& clock_;
  client::Cache &services_, &slices_;
  client::Cache pools_;
  int64_t pools_revision_ = 0;  // whose problems have been told
  Backoffs rewrites_{seconds(1), seconds(300)};
  milliseconds next_attempt_{0};
  client::Machines machines_;
  client::EventRecorder events_;
  client::Controller controller_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_registrar(client::AddOnContext& context, RegistrarOptions options) {
  return std::make_unique<Registrar>(context, std::move(options));
}

}  // namespace skerry::balancer
