#include <algorithm>

#include "control/scheduler/framework.h"
#include "control/scheduler/pod_demand.h"
#include "kube/api/devices.h"
#include "kube/api/pod.h"
#include "kube/api/pod_view.h"
#include "kube/api/runtime_classes.h"
#include "lib/base/strings.h"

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

std::vector<HostPort> host_ports_of(const api::corev1::PodSpec& spec) {
  std::vector<HostPort> ports;
  for (const auto& container : api::long_running_containers(spec))
    for (const auto& port : container.ports())
      if (port.host_port() > 0)
        ports.push_back({port.host_ip(), port.protocol("TCP"), static_cast<int>(port.host_port())});
  return ports;
}

// The server has put matchLabelKeys and mismatchLabelKeys into the selector when the pod was made.
AffinityTerm parse_affinity_term(const api::corev1::PodAffinityTerm& term, const std::string& ns, int64_t weight) {
  AffinityTerm out;
  out.selector = selector_or_nothing(term.label_selector().to_json());
  out.namespace_selector = selector_or_nothing(term.namespace_selector().to_json());
  for (const std::string& name : term.namespaces()) out.namespaces.insert(name);
  if (out.namespaces.empty() && !term.namespace_selector()) out.namespaces.insert(ns);
  out.topology_key = term.topology_key();
  out.weight = weight;
  return out;
}

std::shared_ptr<const Company> parse_company(const api::corev1::Affinity& affinity, const std::string& ns) {
  static const auto kAny = std::make_shared<const Company>();
  if (affinity.pod_affinity().empty() && affinity.pod_anti_affinity().empty()) return kAny;
  auto out = std::make_shared<Company>();
  const auto read = [&](const auto& side, std::vector<AffinityTerm>& required, int sign) {
    for (const auto& term : side.required_during_scheduling_ignored_during_execution())
      required.push_back(parse_affinity_term(term, ns, 0));
    for (const auto& term : side.preferred_during_scheduling_ignored_during_execution())
      out->preferred.push_back(parse_affinity_term(term.pod_affinity_term(), ns, sign * term.weight()));
    out->text += json::dump(side.to_json());
  };
  read(affinity.pod_affinity(), out->wanted, 1);
  read(affinity.pod_anti_affinity(), out->refused, -1);
  return out;
}

api::LabelSelector selector_of_services(const std::vector<api::ObjectPtr>& services, const api::Labels& labels) {
  Json all = Json::object();
  for (const api::ObjectPtr& service : services) {
    const Json selector = api::corev1::Service(*service).spec().selector().to_json();
    if (api::LabelSelector::from_map(selector).matches(labels)) all.update(selector);
  }
  return api::LabelSelector::from_map(all);
}

// A machine has the node selector and the overhead of its RuntimeClass.
bool needs_kvm(const api::corev1::Pod& pod) {
  constexpr std::string_view kAccelerator = "vm.skerry.io/accelerator";
  if (!pod.spec().node_selector().contains(api::runtime_classes::kVm.node_label) || !pod.spec().overhead())
    return false;
  const auto annotations = pod.metadata().annotations();
  return !annotations.contains(kAccelerator) || annotations[kAccelerator] == "kvm";
}

bool awaits_device_claim(const api::corev1::Pod& pod) {
  return pod.spec().resource_claims() &&
         std::ranges::any_of(api::device_claims_of(pod.to_json()), [](auto& claim) { return claim.name.empty(); });
}

void read_progress(const api::corev1::Pod& pod, PodView& out) {
  out.started = parse_rfc3339(pod.status().start_time()).value_or(out.started);
  out.ended = api::is_pod_terminal(pod);
  out.succeeded = pod.status().phase() == "Succeeded";
}

std::shared_ptr<PodView::Wishes> parse_wishes(const api::corev1::Pod& pod, const api::Labels& labels) {
  auto out = std::make_shared<PodView::Wishes>();
  const auto spec = pod.spec();
  out->scheduler = spec.scheduler_name(kDefaultScheduler);
  out->nominated = pod.status().nominated_node_name();
  out->gated = !spec.scheduling_gates().empty() || awaits_device_claim(pod);
  out->preempts = spec.preemption_policy() != "Never";
  if (const auto selector = spec.node_selector(); !selector.empty())
    out->node_selector = api::LabelSelector::from_map(selector.to_json());
  out->needs_kvm = needs_kvm(pod);
  out->node_affinity = spec.affinity().node_affinity().to_json();
  out->tolerations = spec.tolerations().to_json();
  out->spread = json::array_or_empty(spec.topology_spread_constraints().to_json());
  for (const auto& list : {spec.containers(), spec.init_containers()})
    for (const auto& container : list) out->images.push_back(hash_of_image(container.image()));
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
  const api::corev1::Pod pod(object);
  const auto spec = pod.spec();
  out->key = object.key();
  out->uid = meta.uid;
  shape->ns = meta.ns;
  out->node = spec.node_name();
  shape->labels = meta.labels;
  if (const api::OwnerReference* owner = meta.controller()) shape->controller = owner->uid;
  const PodDemand demand = demand_of(pod);
  shape->requests = whole_amounts(demand.requests);
  shape->scoring_cpu = demand.containers_without_cpu * kUnaskedMillicores;
  shape->scoring_memory = demand.containers_without_memory * kUnaskedBytes;
  add_up_to_greatest(shape->scoring_cpu, shape->requests.cpu);
  add_up_to_greatest(shape->scoring_memory, shape->requests.memory);
  shape->ports = host_ports_of(spec);
  shape->company = parse_company(spec.affinity(), meta.ns);
  shape->priority = spec.priority();
  out->deleting = meta.deleting;
  out->preempted = meta.deleting && api::condition_in(pod, "DisruptionTarget").reason() == kPreemptedReason;
  read_progress(pod, *out);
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
  read_progress(api::corev1::Pod(after), *out);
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
  const api::corev1::Node node(object);
  out->name = object.meta().name;
  out->labels = object.meta().labels;
  out->identity = {
      {"metadata", {{"name", out->name}, {"labels", json::object_or_empty(node.metadata().labels().to_json())}}}};
  out->allocatable = whole_amounts(amounts_in(node.status().allocatable()));
  out->most_pods = out->allocatable.other("pods");
  out->taints = json::array_or_empty(node.spec().taints().to_json());
  out->tainted = !out->taints.empty();
  out->discourages =
      std::ranges::any_of(node.spec().taints(), [](const auto& taint) { return taint.effect() == "PreferNoSchedule"; });
  out->taints_text = json::dump(out->taints);
  out->unschedulable = node.spec().unschedulable();
  for (const auto& image : node.status().images())
    for (std::string name : image.names()) out->images.emplace_back(hash_of_image(std::move(name)), image.size_bytes());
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
