#include <algorithm>

#include "control/scheduler/framework.h"
#include "kube/api/devices.h"
#include "kube/api/pod.h"
#include "kube/api/runtime_classes.h"
#include "lib/base/strings.h"
#include "lib/json/scan.h"

namespace skerry::scheduler {
namespace {

constexpr int64_t kUnaskedMillicores = 100, kUnaskedBytes = 200 << 20;

// True: it has stopped at the greatest number. Whoever names a pod's node himself may ask for any amount.
bool add_up_to_greatest(int64_t& sum, int64_t more) {
  if (!__builtin_add_overflow(sum, more, &sum)) return false;
  sum = INT64_MAX;
  return true;
}

Amounts whole_amounts(const api::ResourceAmounts& quantities) {
  Amounts out;
  for (auto& [resource, quantity] : quantities) {
    const int64_t amount = resource == "cpu" ? quantity.milli_value() : quantity.value();
    if (amount <= 0) continue;
    if (resource == "cpu") out.cpu = amount;
    else if (resource == "memory") out.memory = amount;
    else out.others[resource] = amount;
  }
  return out;
}

// "nginx" and "nginx:latest" are the same image.
size_t hash_of_image(std::string name) {
  const size_t last = name.find_last_of("/:");
  if (last == std::string::npos || name[last] == '/') name += ":latest";
  return std::hash<std::string>()(name);
}

// Of a container or a pod: it counts with the most of what it asks for, was granted and has.
void raise_to_status(Json& spec, const Json& status, bool infeasible) {
  if (!status.contains("resources")) return;
  if (infeasible)
    for (Json& amounts : spec["resources"])
      if (amounts.is_object())
        for (const char* resource : {"cpu", "memory"}) amounts.erase(resource);
  for (const Json* held : {&json::find(status, "allocatedResources"), &json::find(status, {"resources", "requests"})})
    for (auto& [resource, amount] : json::object_or_empty(*held).items())
      if (api::Quantity::from_json(json::find(spec, {"resources", "requests", resource})) <
          api::Quantity::from_json(amount))
        spec["resources"]["requests"][resource] = amount;
}

void count_resize(Json& pod) {
  const bool infeasible = json::str(api::find_condition(pod, "PodResizePending"), "reason") == "Infeasible";
  Json& spec = pod["spec"];
  const Json& status = json::find(pod, "status");
  std::map<std::string, const Json*> statuses;
  for (const char* list : {"containerStatuses", "initContainerStatuses"})
    for (const Json& one : json::list_of(status, list)) statuses[json::str(one, "name")] = &one;
  for (const char* list : {"containers", "initContainers"})
    for (Json& container : spec[list])
      if (auto it = statuses.find(json::str(container, "name")); it != statuses.end())
        raise_to_status(container, *it->second, infeasible);
  if (!json::find(spec, "resources").empty()) raise_to_status(spec, status, infeasible);
}

int64_t amount_for_scoring(const Json& spec, std::string_view resource, int64_t requested, int64_t unasked) {
  const auto asks = [&](const Json& who) { return !json::find(who, {"resources", "requests", resource}).is_null(); };
  if (asks(spec)) return requested;
  for (const Json& container : json::list_of(spec, "containers"))
    if (!asks(container)) add_up_to_greatest(requested, unasked);
  return requested;
}

std::vector<HostPort> host_ports_of(const Json& spec) {
  std::vector<HostPort> ports;
  for (std::string_view list : {"containers", "initContainers"})
    for (const auto& container : json::list_of(spec, list)) {
      if (list == "initContainers" && !api::is_sidecar(container)) continue;
      for (const auto& p : json::list_of(container, "ports"))
        if (int64_t port = json::integer(p, "hostPort"); port > 0)
          ports.push_back({json::str(p, "hostIP"), json::str(p, "protocol", "TCP"), static_cast<int>(port)});
    }
  return ports;
}

// The server has put matchLabelKeys and mismatchLabelKeys into the selector when the pod was made.
AffinityTerm parse_affinity_term(const Json& term, const std::string& ns, int64_t weight) {
  AffinityTerm out;
  out.selector = selector_or_nothing(json::find(term, "labelSelector"));
  out.namespace_selector = selector_or_nothing(json::find(term, "namespaceSelector"));
  for (std::string& name : json::strings(json::find(term, "namespaces"))) out.namespaces.insert(std::move(name));
  if (out.namespaces.empty() && json::find(term, "namespaceSelector").is_null()) out.namespaces.insert(ns);
  out.topology_key = json::str(term, "topologyKey");
  out.weight = weight;
  return out;
}

std::shared_ptr<const Company> parse_company(const Json& affinity, const std::string& ns) {
  static const auto kAny = std::make_shared<const Company>();
  const Json &near = json::find(affinity, "podAffinity"), &far = json::find(affinity, "podAntiAffinity");
  if (near.empty() && far.empty()) return kAny;
  auto out = std::make_shared<Company>();
  const auto read = [&](const Json& side, std::vector<AffinityTerm>& required, int sign) {
    for (const Json& term : json::list_of(side, kRequiredTerms)) required.push_back(parse_affinity_term(term, ns, 0));
    for (const Json& term : json::list_of(side, kPreferredTerms))
      out->preferred.push_back(
          parse_affinity_term(json::find(term, "podAffinityTerm"), ns, sign * json::integer(term, "weight")));
    out->text += json::dump(side);
  };
  read(near, out->wanted, 1);
  read(far, out->refused, -1);
  return out;
}

api::LabelSelector selector_of_services(const std::vector<api::ObjectPtr>& services, const api::Labels& labels) {
  Json all = Json::object();
  for (const api::ObjectPtr& service : services) {
    const Json selector = json::find(service->json(), {"spec", "selector"});
    if (api::LabelSelector::from_map(selector).matches(labels)) all.update(selector);
  }
  return api::LabelSelector::from_map(all);
}

// A machine has the node selector and the overhead of its RuntimeClass.
bool needs_kvm(const Json& pod) {
  namespace classes = api::runtime_classes;
  return !json::find(pod, {"spec", "nodeSelector", classes::kVm.node_label}).is_null() &&
         !json::find(pod, {"spec", "overhead"}).is_null() &&
         json::str(pod, {"metadata", "annotations", "vm.skerry.io/accelerator"}, "kvm") == "kvm";
}

std::shared_ptr<PodView::Wishes> parse_wishes(const Json& pod, const api::Labels& labels) {
  auto out = std::make_shared<PodView::Wishes>();
  const Json& spec = json::find(pod, "spec");
  out->scheduler = json::str(spec, "schedulerName", kDefaultScheduler);
  out->nominated = json::str(pod, {"status", "nominatedNodeName"});
  out->gated = !json::list_of(spec, "schedulingGates").empty() ||
               std::ranges::any_of(api::device_claims_of(pod), [](auto& claim) { return claim.name.empty(); });
  out->preempts = json::str(spec, "preemptionPolicy") != "Never";
  if (const Json& selector = json::find(spec, "nodeSelector"); !selector.empty())
    out->node_selector = api::LabelSelector::from_map(selector);
  out->needs_kvm = needs_kvm(pod);
  out->node_affinity = json::find(spec, {"affinity", "nodeAffinity"});
  out->tolerations = json::find(spec, "tolerations");
  out->spread = json::list_of(spec, "topologySpreadConstraints");
  for (const char* list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(spec, list))
      out->images.push_back(hash_of_image(json::str(container, "image")));
  if (const std::string* size = api::find_label(labels, kGangSizeLabel)) out->gang_size = parse_int(*size).value_or(0);
  return out;
}

void count_on_node(NodeInfo& node, const PodView& pod, int sign) {
  const auto add = [&](int64_t& sum, int64_t amount) { node.overflowed |= add_up_to_greatest(sum, sign * amount); };
  add(node.requested.cpu, pod.shape->requests.cpu);
  add(node.requested.memory, pod.shape->requests.memory);
  add(node.scoring_cpu, pod.shape->scoring_cpu);
  add(node.scoring_memory, pod.shape->scoring_memory);
  for (auto& [resource, amount] : pod.shape->requests.others) {
    int64_t& sum = node.requested.others[resource];
    add(sum, amount);
    if (sum == 0) node.requested.others.erase(resource);
  }
}

}  // namespace

api::LabelSelector selector_or_nothing(const Json& selector) {
  return api::LabelSelector::from_json(selector).value_or(api::LabelSelector::from_map(Json()));
}

int64_t Amounts::other(const std::string& resource) const {
  const auto it = others.find(resource);
  return it == others.end() ? 0 : it->second;
}

bool HostPort::clashes(const HostPort& o) const {
  auto any = [](const std::string& ip) { return ip.empty() || ip == "0.0.0.0"; };
  return port == o.port && protocol == o.protocol && (any(ip) || any(o.ip) || ip == o.ip);
}

std::shared_ptr<PodView> parse_pod(const api::Object& object, const std::vector<api::ObjectPtr>& services) {
  auto out = std::make_shared<PodView>();
  const auto shape = std::make_shared<PodShape>();
  out->shape = shape;
  const api::Meta& meta = object.meta();
  Json pod = object.json();
  count_resize(pod);
  const Json& spec = json::find(pod, "spec");
  out->key = object.key();
  out->uid = meta.uid;
  shape->ns = meta.ns;
  out->node = json::str(spec, "nodeName");
  shape->labels = meta.labels;
  if (const api::OwnerReference* owner = meta.controller()) shape->controller = owner->uid;
  shape->requests = whole_amounts(api::pod_requests(pod));
  shape->scoring_cpu = amount_for_scoring(spec, "cpu", shape->requests.cpu, kUnaskedMillicores);
  shape->scoring_memory = amount_for_scoring(spec, "memory", shape->requests.memory, kUnaskedBytes);
  shape->ports = host_ports_of(spec);
  shape->company = parse_company(json::find(spec, "affinity"), meta.ns);
  shape->priority = json::integer(spec, "priority");
  if (auto started = parse_rfc3339(json::str(pod, {"status", "startTime"}))) out->started = *started;
  out->deleting = meta.deleting;
  out->preempted =
      meta.deleting && json::str(api::find_condition(pod, "DisruptionTarget"), "reason") == kPreemptedReason;
  out->ended = api::is_pod_terminal(pod);
  out->succeeded = json::str(pod, {"status", "phase"}) == "Succeeded";
  if (const std::string* gang = api::find_label(meta.labels, kGangLabel)) shape->gang = api::make_key(meta.ns, *gang);
  if (!out->node.empty()) return out;
  auto wishes = parse_wishes(pod, meta.labels);
  wishes->services = selector_of_services(services, meta.labels);
  out->wishes = std::move(wishes);
  return out;
}

std::shared_ptr<PodView> advance_pod(const PodView& old, const api::Object& before, const api::Object& after) {
  const api::Meta &was = before.meta(), &is = after.meta();
  // A pod of the first generation has never been resized, so its status does not change what it requests.
  if (was.uid != is.uid || was.generation != 1 || is.generation != 1 || was.deleting || is.deleting ||
      is.labels != old.shape->labels || old.shape->controller != (is.controller() ? is.controller()->uid : ""))
    return nullptr;
  std::string node = api::node_of_pod(after);
  if (node.empty()) return nullptr;
  auto out =
      std::make_shared<PodView>(PodView{.key = old.key, .uid = old.uid, .node = std::move(node), .shape = old.shape});
  const std::string phase = api::phase_of_pod(after);
  out->succeeded = phase == "Succeeded";
  out->ended = out->succeeded || phase == "Failed";
  const Bytes bytes = after.bytes();
  const std::string_view text = *bytes;
  if (const size_t status = json::find_value(text, "status"); status != text.npos && text[status] == '{')
    for (json::Members member(text, status); member.next();)
      if (member.key == "startTime" && member.value.starts_with('"'))
        out->started = parse_rfc3339(member.value.substr(1, member.value.size() - 2)).value_or(out->started);
  return out;
}

bool PodShape::operator==(const PodShape& other) const {
  const auto fields = [](const PodShape& s) {
    return std::tie(s.controller, s.ns, s.labels, s.requests, s.scoring_cpu, s.scoring_memory, s.ports, s.company->text,
                    s.priority, s.gang);
  };
  return fields(*this) == fields(other);
}

void RecentShapes::share(PodView& pod) {
  auto& recent = by_controller_[std::hash<std::string>()(pod.shape->controller) % by_controller_.size()];
  if (recent && *recent == *pod.shape) pod.shape = recent;
  else recent = pod.shape;
}

std::shared_ptr<const NodeView> parse_node(const api::Object& object) {
  auto out = std::make_shared<NodeView>();
  Json node = object.json();
  out->name = object.meta().name;
  out->labels = object.meta().labels;
  out->identity = {
      {"metadata", {{"name", out->name}, {"labels", json::object_or_empty(json::find(node, {"metadata", "labels"}))}}}};
  out->allocatable = whole_amounts(api::amounts_from_json(json::find(node, {"status", "allocatable"})));
  out->most_pods = out->allocatable.other("pods");
  out->taints = json::array_or_empty(json::find(node, {"spec", "taints"}));
  out->tainted = !out->taints.empty();
  out->discourages =
      std::ranges::any_of(out->taints, [](const Json& t) { return json::str(t, "effect") == "PreferNoSchedule"; });
  out->taints_text = json::dump(out->taints);
  out->unschedulable = json::boolean(node, {"spec", "unschedulable"});
  for (const auto& image : json::array_or_empty(json::find(node, {"status", "images"})))
    for (std::string& name : json::strings(json::find(image, "names")))
      out->images.emplace_back(hash_of_image(std::move(name)), json::integer(image, "sizeBytes"));
  std::sort(out->images.begin(), out->images.end());
  return out;
}

void NodeInfo::add(const PodPtr& pod) {
  remove(pod->key);
  pods[pod->key] = pod;
  count_on_node(*this, *pod, 1);
}

void NodeInfo::remove(const std::string& pod_key) {
  const auto gone = pods.extract(pod_key);
  if (!gone) return;
  if (!overflowed) return count_on_node(*this, *gone.mapped(), -1);
  overflowed = false;
  requested = {};
  scoring_cpu = scoring_memory = 0;
  for (auto& [key, pod] : pods) count_on_node(*this, *pod, 1);
}

}  // namespace skerry::scheduler
