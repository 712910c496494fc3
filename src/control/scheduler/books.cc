#include "control/scheduler/books.h"

#include <algorithm>
#include <tuple>

namespace skerry::scheduler {
namespace {

constexpr size_t kMostTopologies = 32;  // pods may name any label

}  // namespace

bool Books::ByLikeness::operator()(const PodPtr& a, const PodPtr& b) const {
  if (a->shape == b->shape) return a->deleting < b->deleting;
  const auto traits = [](const PodView& pod) {
    return std::tuple<const std::string&, const std::string&, const api::Labels&, bool, std::string_view>(
        pod.shape->ns, pod.shape->controller, pod.shape->labels, pod.deleting,
        pod.shape->company ? pod.shape->company->text : std::string_view());
  };
  return traits(*a) < traits(*b);
}

void Books::set_node(const std::string& name, std::shared_ptr<const NodeView> node) {
  const auto it = infos_.try_emplace(name).first;
  NodeInfo& info = it->second;
  Nodes& listed = snapshot_.nodes;
  if (!node || !info.node || node->labels != info.node->labels) topologies_.clear();
  if (node && !info.node) {
    info.index = listed.size();
    listed.push_back(&info);
  } else if (!node && info.node) {
    infos_.at(listed.back()->node->name).index = info.index;
    listed[info.index] = listed.back();
    listed.pop_back();
    info.index = NodeInfo::kUnlisted;
  }
  info.node = std::move(node);
  drop_if_unused(it);
}

void Books::drop_if_unused(Infos::iterator info) {
  if (!info->second.node && info->second.pods.empty() && info->second.nominated.empty()) infos_.erase(info);
}

void Books::set_namespace(const std::string& name, const api::Labels* labels) {
  if (labels != nullptr) namespaces_[name] = *labels;
  else namespaces_.erase(name);
}

void Books::count(const PodPtr& pod, const NodeInfo& node, int change) {
  const auto count_in = [&](Cohorts& cohorts) {
    const auto cohort = cohorts.try_emplace(pod).first;
    Presences& where = cohort->second;
    auto here = std::partition_point(where.begin(), where.end(), [&](auto& p) { return std::less()(p.node, &node); });
    if (here == where.end() || here->node != &node) here = where.insert(here, {&node, 0});
    here->pods += change;
    if (here->pods == 0) where.erase(here);
    if (where.empty()) cohorts.erase(cohort);
  };
  count_in(cohorts_);
  if (!pod->shape->company->text.empty()) count_in(minding_);
}

void Books::place(const PodPtr& pod, const std::string& node) {
  remove(pod->key);
  const auto info = infos_.try_emplace(node).first;
  info->second.add(pod);
  places_.emplace(pod->key, info);
  count(pod, info->second, 1);
}

void Books::remove(const std::string& pod_key) {
  const auto place = places_.extract(pod_key);
  if (!place) return;
  NodeInfo& info = place.mapped()->second;
  count(info.pods.at(pod_key), info, -1);
  info.remove(pod_key);
  drop_if_unused(place.mapped());
}

void Books::move_nomination(const PodPtr& pod, const std::string& from, const std::string& to) {
  if (const auto info = infos_.find(from); info != infos_.end()) {
    std::erase_if(info->second.nominated, [&](const PodPtr& other) { return other->key == pod->key; });
    drop_if_unused(info);
  }
  if (!to.empty()) infos_[to].nominated.push_back(pod);
}

const NodeInfo* Books::find_node(const std::string& name) const {
  const auto it = infos_.find(name);
  return it != infos_.end() && it->second.node ? &it->second : nullptr;
}

PodPtr Books::find_pod(const std::string& key) const {
  const auto it = places_.find(key);
  return it == places_.end() ? nullptr : it->second->second.pods.at(key);
}

std::shared_ptr<const Topology> Books::topology(const std::string& label) const {
  if (const auto known = topologies_.find(label); known != topologies_.end()) return known->second;
  auto made = std::make_shared<Topology>();
  std::map<std::string_view, int> numbers;
  for (const NodeInfo* info : snapshot_.nodes)
    if (const std::string* value = api::find_label(info->node->labels, label)) {
      made->by_node.resize(snapshot_.nodes.size(), Topology::kNone);
      made->by_node[info->index] = numbers.emplace(*value, static_cast<int>(numbers.size())).first->second;
    }
  made->domains = numbers.size();
  if (topologies_.size() >= kMostTopologies) topologies_.clear();
  return topologies_[label] = made;
}

bool Books::selects(const AffinityTerm& term, const PodView& pod) const {
  if (!term.selector.matches(pod.shape->labels)) return false;
  if (term.namespaces.contains(pod.shape->ns) || term.namespace_selector.empty()) return true;
  const auto ns = namespaces_.find(pod.shape->ns);
  return ns != namespaces_.end() && term.namespace_selector.matches(ns->second);
}

void Books::cohorts_in(const std::string& ns, const std::string& controller, const Visitor& visit) const {
  const auto shape = std::make_shared<PodShape>();
  shape->ns = ns;
  shape->controller = controller;
  const auto least = std::make_shared<PodView>();
  least->shape = shape;
  for (auto it = cohorts_.lower_bound(least); it != cohorts_.end() && it->first->shape->ns == ns; ++it) {
    if (!controller.empty() && it->first->shape->controller != controller) break;
    visit(*it->first, it->second);
  }
}

void Books::cohorts_selected_by(const AffinityTerm& term, const Visitor& visit) const {
  const Visitor if_selected = [&](const PodView& sample, const Presences& where) {
    if (selects(term, sample)) visit(sample, where);
  };
  if (term.namespace_selector.matches_nothing()) {
    for (const std::string& ns : term.namespaces) cohorts_in(ns, "", if_selected);
  } else {
    for (auto& [sample, where] : cohorts_) if_selected(*sample, where);
  }
}

void Books::cohorts_minding_company(const Visitor& visit) const {
  for (auto& [sample, where] : minding_) visit(*sample, where);
}

void Tally::add(const Presences& where, int64_t for_each_pod) {
  for (const Presence& presence : where)
    if (const int domain = topology_->domain_of(*presence.node); domain != Topology::kNone) {
      sums_[domain] += presence.pods * for_each_pod;
      total_ += presence.pods * for_each_pod;
    }
}

}  // namespace skerry::scheduler
