#include "control/controllers/endpoints_controllers.h"

#include "control/controllers/endpoint_plan.h"
#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"
#include "control/controllers/slice_writer.h"
#include "control/controllers/topology_hints.h"
#include "kube/api/pod_view.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char* kServiceNameLabel = "kubernetes.io/service-name";
constexpr const char* kManagedBy = "endpointslice.kubernetes.io/managed-by";
constexpr const char* kSliceController = "endpointslice-controller.k8s.io";
constexpr const char* kMirrorController = "endpointslicemirroring-controller.k8s.io";
constexpr const char* kHeadless = "service.kubernetes.io/headless";
constexpr const char* kEndpointsManagedBy = "endpoints.kubernetes.io/managed-by";
constexpr const char* kOverCapacity = "endpoints.kubernetes.io/over-capacity";
constexpr size_t kMostAddresses = 1000;

bool has_selector(const Json& service) {
  return !json::object_or_empty(json::find(service, {"spec", "selector"})).empty();
}
api::LabelSelector selector_of_service(const Json& service) {
  return api::LabelSelector::from_map(json::find(service, {"spec", "selector"}));
}
// A pod without one is no endpoint.
bool may_have_address(const api::ObjectPtr& pod) {
  if (!pod) return false;
  const auto status = api::corev1::Pod(*pod).status();
  return !status.pod_ip().empty() || !status.pod_ips().empty();
}

bool has_only_become_ready(const api::Object& before, const api::Object& after) {
  return !after.meta().deleting && before.meta().labels == after.meta().labels &&
         api::is_pod_ready(api::corev1::Pod(after)) && !api::is_pod_ready(api::corev1::Pod(before));
}

bool is_headless(const Json& service) { return json::str(service, {"spec", "clusterIP"}) == "None"; }

Json labels_of(const Json& object) { return json::object_or_empty(json::find(object, {"metadata", "labels"})); }

std::vector<std::string> families(const Json& service) {
  std::vector<std::string> found = json::strings(json::find(service, {"spec", "ipFamilies"}));
  if (found.empty()) found.push_back("IPv4");
  return found;
}

// By service and manager, as EndpointSlices are found.
std::vector<std::string> slice_index(const api::Object& slice) {
  const std::string* service = api::find_label(slice.meta().labels, kServiceNameLabel);
  const std::string* manager = api::find_label(slice.meta().labels, kManagedBy);
  if (!service || !manager) return {};
  return {*manager + "|" + slice.meta().ns + "/" + *service};
}

void watch_slices(client::Cache& slices, client::Controller& queue, const char* manager) {
  slices.add_index("service", slice_index);
  slices.add_handler([&queue, manager](auto& before, auto& after) {
    for (auto* slice : {&before, &after}) {
      if (!*slice) continue;
      const std::string* by = api::find_label((*slice)->meta().labels, kManagedBy);
      const std::string* service = api::find_label((*slice)->meta().labels, kServiceNameLabel);
      if (by && service && *by == manager) queue.enqueue(api::make_key((*slice)->meta().ns, *service));
    }
  });
}

std::vector<Json> decode(const std::vector<api::ObjectPtr>& objects, std::string_view family) {
  std::vector<Json> found;
  for (auto& o : objects) {
    Json value = o->json();
    if (json::str(value, "addressType") == family) found.push_back(std::move(value));
  }
  return found;
}

}  // namespace

ServicePart::ServicePart(Context& context, std::string name)
    : Part(context, std::move(name), 2), selectors_(selector_of_service) {
  cache(api::kServices).add_handler([this](auto& before, auto& after) {
    selectors_.on_object(before, after);
    if (before) on_service_change(before->key());
    queue_.enqueue((after ? after : before)->key());
  });
  index_by_label(cache(api::kPods));
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    const auto keys = selectors_.matching(before, after);
    if (keys.empty()) return;
    const bool had_address = may_have_address(before);
    if (!had_address && !may_have_address(after)) return;
    for (auto& key : keys) {
      if (had_address) on_endpoint_change(key, *before, after);
      queue_.enqueue(key);
    }
  });
}

std::vector<api::corev1::Pod> ServicePart::pods_of(const api::ObjectPtr& service, const Json& value) {
  std::vector<api::corev1::Pod> pods;
  for (auto& pod : selectors_.selected(cache(api::kPods), service->key(), selector_of_service(value)))
    pods.emplace_back(*pod);
  return pods;
}

EndpointSliceController::EndpointSliceController(Context& context) : ServicePart(context, "endpointslice-controller") {
  watch_slices(cache(api::kEndpointSlices), queue_, kSliceController);
  cache(api::kNodes).add_handler([this](auto& before, auto& after) {
    if (!before || !after) pace_.count_node(after ? 1 : -1);
    if (!after || zone_of_node(*after) == (before ? zone_of_node(*before) : "")) return;
    for (auto& service : cache(api::kServices).all()) queue_.enqueue(service->key());
  });
}

void EndpointSliceController::on_endpoint_change(const Key& service, const api::Object& before,
                                                 const api::ObjectPtr& after) {
  if (!after || !has_only_become_ready(before, *after)) pace_.note_urgent(service);
}

Result<Outcome> EndpointSliceController::reconcile(const Key& key) {
  if (const milliseconds wait = pace_.wait_for(key, clock().mono()); wait.count() > 0) return Outcome{wait};
  api::ObjectPtr service = cache(api::kServices).get(key);
  if (!service || service->meta().deleting) return Outcome{};  // its slices go with it: they are owned
  Json value = service->json();
  if (!has_selector(value) || json::str(value, {"spec", "type"}) == "ExternalName") return Outcome{};
  const auto pods = pods_of(service, value);
  const auto slices = cache(api::kEndpointSlices).by_index("service", std::string(kSliceController) + "|" + key);

  Json labels = labels_of(value);
  labels.erase(kHeadless);
  if (is_headless(value)) labels[kHeadless] = "";
  labels[kServiceNameLabel] = service->meta().name;
  labels[kManagedBy] = kSliceController;
  Json base = {{"apiVersion", "discovery.k8s.io/v1"},
               {"kind", "EndpointSlice"},
               {"metadata",
                {{"namespace", service->meta().ns},
                 {"labels", labels},
                 {"ownerReferences", Json::array({controller_reference("v1", "Service", service->meta())})}}}};
  auto zone_of = [this](const std::string& node) -> std::string {
    api::ObjectPtr n = cache(api::kNodes).get(node);
    return n ? zone_of_node(*n) : "";
  };
  const bool by_shares = wants_shares_of_zones(value);
  const ZoneShares shares = by_shares ? shares_of_zones(cache(api::kNodes).all()) : ZoneShares();
  for (auto& family : families(value)) {
    base["addressType"] = family;
    const auto existing = decode(slices, family);
    auto endpoints = service_endpoints(api::corev1::Service(*service), pods, family, zone_of);
    add_hints(value, shares, endpoints);
    auto plan = plan_slices(endpoints, existing, base);
    if (!plan.create.empty() || !plan.update.empty() || !plan.remove.empty())
      if (const milliseconds pause = pace_.note_write(key, clock().mono()); pause.count() > 0)
        queue_.enqueue_after(key, pause);
    const api::Meta& meta = service->meta();
    const Status written = write_slices(client(), meta.ns, meta.name, meta.uid, existing, std::move(plan));
    if (!written) pace_.note_urgent(key);  // It may have been a removal.
    TRY(written);
  }
  return Outcome{by_shares ? seconds(30) : seconds(0)};  // nodes come, go and fail
}

EndpointsController::EndpointsController(Context& context) : ServicePart(context, "endpoints-controller") {
  // Ours that somebody changed or removed, or that were left behind.
  cache(api::kEndpoints).add_handler([this](auto& before, auto& after) {
    const api::Meta& meta = (after ? after : before)->meta();
    if (api::find_label(meta.labels, kEndpointsManagedBy)) queue_.enqueue(api::make_key(meta.ns, meta.name));
  });
}

Result<Outcome> EndpointsController::reconcile(const Key& key) {
  auto [ns, name] = api::split_key(key);
  api::ObjectPtr service = cache(api::kServices).get(key);
  api::ObjectPtr existing = cache(api::kEndpoints).get(key);
  if (!service) {
    if (existing) TRY(ignore_not_found(client().remove(api::kEndpoints, ns, name)));
    return Outcome{};
  }
  Json value = service->json();
  if (service->meta().deleting || !has_selector(value) || json::str(value, {"spec", "type"}) == "ExternalName")
    return Outcome{};
  Json subsets = endpoint_subsets(api::corev1::Service(*service), pods_of(service, value));
  // More than Endpoints may hold: the first thousand, and it says so.
  bool truncated = false;
  size_t room = kMostAddresses;
  for (auto field : {"addresses", "notReadyAddresses"})
    for (Json& s : subsets) {
      auto it = s.find(field);
      if (it == s.end()) continue;
      if (it->size() > room) {
        truncated = true;
        it->erase(it->begin() + static_cast<std::ptrdiff_t>(room), it->end());
      }
      room -= it->size();
    }
  Json labels = labels_of(value);
  labels.erase(kHeadless);
  if (is_headless(value)) labels[kHeadless] = "";
  labels[kEndpointsManagedBy] = "endpoint-controller";

  Json wanted =
      existing ? existing->json()
               : Json{{"apiVersion", "v1"}, {"kind", "Endpoints"}, {"metadata", {{"name", name}, {"namespace", ns}}}};
  const bool same = existing && labels_of(wanted) == labels &&
                    json::array_or_empty(json::find(wanted, "subsets")) == subsets &&
                    (annotation(wanted, kOverCapacity) == "truncated") == truncated;
  if (same) return Outcome{};
  wanted["metadata"]["labels"] = std::move(labels);
  wanted["subsets"] = std::move(subsets);
  if (truncated) wanted["metadata"]["annotations"][kOverCapacity] = "truncated";
  else if (!annotation(wanted, kOverCapacity).empty()) wanted["metadata"]["annotations"].erase(kOverCapacity);
  auto written = existing ? client().update(api::kEndpoints, ns, std::move(wanted))
                          : client().create(api::kEndpoints, ns, std::move(wanted));
  if (!written && !is_namespace_terminating(written.error())) return written.error();
  return Outcome{};
}

EndpointMirrorController::EndpointMirrorController(Context& context)
    : Part(context, "endpointslice-mirroring-controller") {
  enqueue_all_of(api::kEndpoints);
  enqueue_all_of(api::kServices);
  watch_slices(cache(api::kEndpointSlices), queue_, kMirrorController);
}

Result<Outcome> EndpointMirrorController::reconcile(const Key& key) {
  auto [ns, name] = api::split_key(key);
  api::ObjectPtr endpoints = cache(api::kEndpoints).get(key);
  api::ObjectPtr service = cache(api::kServices).get(key);
  const auto slices = cache(api::kEndpointSlices).by_index("service", std::string(kMirrorController) + "|" + key);
  Json value = endpoints ? endpoints->json() : Json();
  const bool mirrored = endpoints && service && !endpoints->meta().deleting &&
                        !api::find_label(endpoints->meta().labels, kEndpointsManagedBy) &&
                        json::str(value, {"metadata", "labels", "endpointslice.kubernetes.io/skip-mirror"}) != "true" &&
                        annotation(value, "control-plane.alpha.kubernetes.io/leader").empty() &&
                        !has_selector(service->json());
  if (!mirrored) {
    for (auto& slice : slices) TRY(ignore_not_found(client().remove(api::kEndpointSlices, ns, slice->meta().name)));
    return Outcome{};
  }
  Json labels = labels_of(value);
  labels[kServiceNameLabel] = name;
  labels[kManagedBy] = kMirrorController;
  Json base = {{"apiVersion", "discovery.k8s.io/v1"},
               {"kind", "EndpointSlice"},
               {"metadata",
                {{"namespace", ns},
                 {"labels", labels},
                 {"ownerReferences", Json::array({controller_reference("v1", "Endpoints", endpoints->meta())})}}}};
  for (std::string family : {"IPv4", "IPv6"}) {
    std::vector<ServiceEndpoint> all;
    for (auto& subset : json::array_or_empty(json::find(value, "subsets"))) {
      Json ports = Json::array();
      for (auto& p : json::array_or_empty(json::find(subset, "ports"))) {
        Json port = {{"name", json::str(p, "name")},
                     {"port", json::integer(p, "port")},
                     {"protocol", json::str(p, "protocol", "TCP")}};
        if (std::string app = json::str(p, "appProtocol"); !app.empty()) port["appProtocol"] = app;
        ports.push_back(std::move(port));
      }
      for (bool ready : {true, false})
        for (auto& a : json::array_or_empty(json::find(subset, ready ? "addresses" : "notReadyAddresses"))) {
          // Slices take an address only in its one proper spelling.
          const std::string ip = IpAddress::parse(json::str(a, "ip")).value_or(IpAddress()).unmapped().str();
          if ((ip.find(':') != std::string::npos) != (family == "IPv6") || all.size() >= kMostAddresses) continue;
          Json e = {{"addresses", Json::array({ip})}, {"conditions", {{"ready", ready}}}};
          for (auto field : {"hostname", "nodeName", "targetRef"})
            if (const Json& v = json::find(a, field); !v.is_null()) e[field] = v;
          all.push_back({std::move(e), ports, ip, json::str(a, {"targetRef", "uid"})});
        }
    }
    const auto existing = decode(slices, family);
    if (all.empty()) {
      for (auto& slice : existing)
        TRY(ignore_not_found(client().remove(api::kEndpointSlices, ns, json::str(slice, {"metadata", "name"}))));
      continue;
    }
    base["addressType"] = family;
    TRY(write_slices(client(), ns, name, endpoints->meta().uid, existing, plan_slices(all, existing, base)));
  }
  return Outcome{};
}

}  // namespace skerry::controllers
