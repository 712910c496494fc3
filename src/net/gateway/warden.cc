#include "net/gateway/warden.h"

#include <atomic>

#include "kube/api/ingress.h"
#include "kube/client/charter.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "kube/client/machines.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "net/gateway/classes.h"
#include "net/gateway/features.h"
#include "net/gateway/resolve.h"
#include "net/gateway/service_routes.h"
#include "net/gateway/translate.h"
#include "net/ingress/client_tls.h"

namespace skerry::gateway {
namespace {

using api::GatewayCharter;
constexpr char kOwnClass[] = "skerry";
constexpr milliseconds kGather{20};  // changes that come together are resolved together
constexpr seconds kWriteAgain{5};

Status usable_certificate(const Json& secret) {
  TRY(ingress::certificate_of(secret));
  return {};
}

Status remove_if_there(client::Client& client, const api::Gvr& gvr, const std::string& key) {
  const auto [ns, name] = api::split_key(key);
  const Status removed = client.remove(gvr, ns, name);
  return removed || removed.error().is(Reason::kNotFound) ? Status() : removed;
}

// Fronts, plans and the ledger of hosts, but for those to be kept. Slices go with their Services.
Status sweep(client::Client& client, const std::set<std::string>& fronts, const std::set<std::string>& plans) {
  api::Options parts;
  parts.label_selector = api::kGatewayPart;
  const api::List services = TRY(client.list(api::kServices, "", parts));
  for (const api::ObjectPtr& service : services.items)
    if (!fronts.contains(service->key()) && !service->meta().deleting && !gateway_behind(service->json()).empty())
      TRY(remove_if_there(client, api::kServices, service->key()));
  const api::List maps = TRY(client.list(api::kConfigMaps, GatewayCharter::kNamespace, parts));
  for (const api::ObjectPtr& plan : maps.items)
    if (!plans.contains(plan->key())) TRY(remove_if_there(client, api::kConfigMaps, plan->key()));
  return {};
}

std::vector<std::string> installed_features(client::Client& client) {
  return supported_features([&](const std::string& resource) {
    const auto definition = client.get(api::kCustomResourceDefinitions, "", resource + "." + kGroup);
    return definition ? (*definition)->json() : Json();
  });
}

Status write_status(client::Client& client, const Item& item, const Json& status) {
  if (status.is_null() || status == item.status()) return {};
  Json object = item.object;
  object["status"] = status;
  TRY(client.update_status(item.gvr, item.ns, std::move(object)));
  return {};
}

// Somebody was faster, and we will hear of that.
bool is_race(const Error& error) { return error.is(Reason::kConflict) || error.is(Reason::kNotFound); }

class Warden final : public client::AddOn, client::Reconciler {
 public:
  Warden(client::AddOnContext& context, api::IngressSettings settings, bool has_load_balancer)
      : context_(context),
        settings_(std::move(settings)),
        has_load_balancer_(has_load_balancer),
        machines_(context.caches.of(api::kNodes), [this] { look(); }),
        events_(context.client, context.executor, "skerry-gateway"),
        controller_("gateway", *this, context.executor) {
    using Object = const api::ObjectPtr&;
    for (const api::Gvr& kind : context.kinds) context.caches.of(kind).add_handler([this](Object, Object) { look(); });
    for (const api::Gvr* gvr :
         {&api::kNamespaces, &api::kServices, &api::kEndpointSlices, &api::kSecrets, &api::kConfigMaps})
      context.caches.of(*gvr).add_handler([this, gvr](Object before, Object after) {
        if (read_.lock()->contains(gvr->resource + " " + (after ? after : before)->key())) look();
      });
    context.caches.of(api::kCustomResourceDefinitions).add_handler([this](Object before, Object after) {
      if (!(after ? after : before)->meta().name.ends_with(kGroup)) return;
      definitions_changed_ = true;
      look();
    });
  }

  void start() override {
    look();
    controller_.start();
  }
  void stop() override {
    controller_.stop();
    events_.stop();
  }

 private:
  void look() {
    if (!looks_.exchange(true)) controller_.enqueue_after("all", kGather);
  }

  // From now on a change of it is heard.
  void follow(const api::Gvr& gvr, const std::string& key) { read_.lock()->insert(gvr.resource + " " + key); }

  Json find(const api::Gvr& gvr, const std::string& key) {
    follow(gvr, key);
    const api::ObjectPtr object = context_.caches.of(gvr).get(key);
    return object ? object->json() : Json();
  }

  World read_world() {
    std::multimap<std::string, Item> by_age;
    const std::set<std::string> left_out_before = std::exchange(left_out_, {});
    Room routes{SIZE_MAX, 16 << 20};
    for (const api::Gvr& kind : context_.kinds) {
      Room others{SIZE_MAX, 4 << 20};
      for (const api::ObjectPtr& object : context_.caches.of(kind).all()) {
        const std::string& ns = object->meta().ns;
        if (!(kind.resource.ends_with("routes") ? routes : others).take(ns, memory_as_json(*object->bytes()))) {
          if (crowded_.insert(ns).second)
            LOG_WARN("gateway",
                     "the namespace " << ns << " exceeds a limit: some of its " << kind.resource << " are left out");
          left_out_.insert(object->meta().uid);
          if (!left_out_before.contains(object->meta().uid))
            events_.record(client::reference_to(kind, json::str(object->json(), "kind"), *object), "Warning",
                           "NotHonoured", "it is not served: its namespace has too many " + kind.resource);
          continue;
        }
        Item item{kind, object->json()};
        const std::string age = json::str(item.object, {"metadata", "creationTimestamp"}) + item.key();
        by_age.emplace(age, std::move(item));
      }
    }
    if (definitions_changed_.exchange(false)) features_ = installed_features(context_.client);
    World world{.troubles = troubles_,
                .now = format_rfc3339(context_.clock.now()),
                .features = features_,
                .has_load_balancer = has_load_balancer_};
    for (auto& entry : by_age) world.items.push_back(std::move(entry.second));
    world.find = [this](const api::Gvr& gvr, const std::string& key) { return find(gvr, key); };
    world.check_certificate = [this, before = std::exchange(checked_, {})](const Json& secret) {
      const std::string revision = json::str(secret, {"metadata", "resourceVersion"});
      const auto known = before.find(revision);
      return checked_[revision] = known != before.end() ? known->second : usable_certificate(secret);
    };
    return world;
  }

  Result<client::Outcome> reconcile(const client::Key&) override {
    looks_ = false;
    read_.lock()->clear();
    const std::vector<Machine> machines = machines_.all();
    const World world = read_world();
    const Resolution resolution = resolve(world, machines);

    // What cannot be written does not hold up the rest.
    std::string failure;
    bool again = false;
    const auto note = [&](const Status& done) {
      again |= !done;
      if (!done && !is_race(done.error())) failure = done.error().message;
    };
    std::set<std::string> fronts, maps = resolution.charter.plans;
    if (!resolution.hosts.empty()) {
      maps.insert(api::kHostLedgerKey);
      note(put_map(api::kHostLedgerKey, "hosts", api::host_lines(resolution.hosts)));
    }
    for (const auto& [key, plan] : resolution.mesh_plans) note(put_map(key, kPlanField, json::dump(plan)));
    troubles_.clear();
    for (const Served& served : resolution.served) {
      fronts.insert(front_key(*served.gateway));
      const Status done = set_up(served, machines);
      again |= !done;
      if (!done && !is_race(done.error())) troubles_[served.gateway->key()] = done.error().message;
    }
    if (troubles_ != world.troubles) look();
    note(write_charter(resolution.charter));
    note(sweep(context_.client, fronts, maps));
    for (const auto& [item, status] : resolution.statuses) note(write_status(context_.client, *item, status));
    if (std::exchange(failure_, failure) != failure && !failure.empty()) LOG_WARN("gateway", failure);
    return client::Outcome{again ? kWriteAgain : seconds(0)};
  }

  // Makes the object have what `wanted` has at the top and in its metadata.
  Status put(const api::Gvr& gvr, const std::string& key, Json wanted) {
    const auto [ns, name] = api::split_key(key);
    follow(gvr, key);
    // Not from the cache, which may not show yet what was written a moment ago.
    const api::ObjectPtr object = context_.client.get(gvr, ns, name).value_or(nullptr);
    wanted["metadata"]["name"] = name;
    if (!object) {
      TRY(context_.client.create(gvr, ns, std::move(wanted)));
      return {};
    }
    Json there = object->json();
    Json metadata = there["metadata"];
    metadata.update(wanted["metadata"], true);
    wanted["metadata"] = std::move(metadata);
    bool differs = false;
    for (auto& [field, value] : wanted.get_ref<Json::object_t&>())
      if (there[field] != value && !(there[field].empty() && value.empty())) there[field] = value, differs = true;
    if (differs) TRY(context_.client.update(gvr, ns, std::move(there)));
    return {};
  }

  Status put_map(const std::string& key, const char* field, std::string text) {
    Json map;
    map["metadata"]["labels"][api::kGatewayPart] = "true";
    map["data"][field] = std::move(text);
    return put(api::kConfigMaps, key, std::move(map));
  }

  Status set_up(const Served& served, const std::vector<Machine>& machines) {
    const Item& gateway = *served.gateway;
    if (served.plan.is_null()) {
      const auto made = context_.client.create(api::kServices, gateway.ns, served.service);
      if (made || !made.error().is(Reason::kAlreadyExists)) return made ? Status() : made.error();
      const Json there =
          TRY(context_.client.get(api::kServices, gateway.ns, api::split_key(front_key(gateway)).second))->json();
      if (gateway_behind(there) != gateway_behind(served.service)) return made.error();
      return {};  // our cache is behind
    }
    TRY(put_map(plan_key(gateway), kPlanField, json::dump(served.plan)));
    Json service = served.service;
    if (service != find(api::kServices, front_key(gateway)))
      service = TRY(context_.client.update(api::kServices, gateway.ns, service))->json();
    return write_slices(gateway.ns, service, machines);
  }

  Status write_slices(const std::string& ns, const Json& service, const std::vector<Machine>& machines) {
    Status read;
    // Not from the cache, which may not show yet where a node was placed a moment ago.
    const FrontSlices slices = front_slices(service, machines, [&](const std::string& name) {
      const auto slice = context_.client.get(api::kEndpointSlices, ns, name);
      if (!slice && !slice.error().is(Reason::kNotFound)) read = slice.error();
      return slice ? (*slice)->json() : Json();
    });
    TRY(read);
    for (const Json& slice : slices.wanted)
      TRY(put(api::kEndpointSlices, api::make_key(ns, json::str(slice, {"metadata", "name"})), slice));
    for (const std::string& name : slices.unused)
      TRY(remove_if_there(context_.client, api::kEndpointSlices, api::make_key(ns, name)));
    return {};
  }

  Status write_charter(const GatewayCharter& charter) {
    follow(api::kServices, GatewayCharter::kKey);
    if (charter.plans.empty()) return client::remove_charter(context_.client, GatewayCharter::kName);
    Json service = charter.service();
    api::put_ingress_settings(service, settings_);
    TRY(client::put_charter(context_.client, std::move(service)));
    return {};
  }

  client::AddOnContext& context_;
  const api::IngressSettings settings_;
  const bool has_load_balancer_;
  std::atomic<bool> looks_{false}, definitions_changed_{true};
  Guarded<std::set<std::string>> read_;  // "resource key", since the last resolution began
  client::Machines machines_;

  // The reconcile's own.
  std::map<std::string, Status> checked_;  // Secrets, by their revisions
  std::map<std::string, std::string> troubles_;
  std::vector<std::string> features_;
  std::string failure_;
  std::set<std::string> crowded_;  // namespaces of which that has been said

  std::set<std::string> left_out_;  // uids of objects beyond their namespace's limit
  client::EventRecorder events_;
  client::Controller controller_;
};

}  // namespace

std::vector<api::Gvr> kinds() {
  std::vector<api::Gvr> all;
  for (const char* resource : {"gatewayclasses", "gateways", "httproutes", "grpcroutes", "listenersets", "tlsroutes",
                               "tcproutes", "udproutes", "backendtlspolicies"})
    all.push_back({kGroup, "v1", resource});
  all.push_back({kGroup, "v1beta1", "referencegrants"});
  return all;
}

std::unique_ptr<client::AddOn> make_warden(client::AddOnContext& context, const api::IngressSettings& settings,
                                           bool has_load_balancer) {
  return std::make_unique<Warden>(context, settings, has_load_balancer);
}

Status offer_class(client::Client& client, const Clock& clock) {
  const api::Gvr classes = kinds().front();
  auto there = client.get(classes, "", kOwnClass);
  if (!there && there.error().is(Reason::kNotFound)) {
    Json object;
    object["apiVersion"] = classes.api_version();
    object["kind"] = "GatewayClass";
    object["metadata"]["name"] = kOwnClass;
    object["spec"]["controllerName"] = kController;
    there = client.create(classes, "", std::move(object));
  }
  if (!there) return there.error();
  const Item item{classes, (*there)->json()};
  if (!is_own_class(item)) return {};
  const World world{.now = format_rfc3339(clock.now()), .features = installed_features(client)};
  const Status written = write_status(client, item, status_of_class(world, item));
  return written || is_race(written.error()) ? Status() : written;
}

bool needs_warden(const api::Object& object) {
  const api::Meta& meta = object.meta();
  const Json value = object.json();
  if (json::str(value, "kind").ends_with("Route"))
    return std::ranges::any_of(json::list_of(json::find(value, "spec"), "parentRefs"), refers_to_service);
  return !meta.ns.empty() || meta.name != kOwnClass || meta.generation > 1;
}

Status withdraw(client::Client& client) {
  TRY(client::remove_charter(client, GatewayCharter::kName));
  return sweep(client, {}, {});
}

}  // namespace skerry::gateway
