// Topology spread constraints: a pod's own, or else those of its profile.
#include <algorithm>
#include <cmath>

#include "control/scheduler/plugins.h"

namespace skerry::scheduler {
namespace {

struct SpreadRule {
  Tally pods;
  int64_t max_skew = 1, min_domains = 0;
  bool honours_affinity = false, honours_taints = false;
  api::LabelSelector selector{};
  std::string controller{};  // "": any

  bool counts(const PodView& pod) const {
    return !pod.deleting && (controller.empty() || pod.shape->controller == controller) &&
           selector.matches(pod.shape->labels);
  }
};

const Json& usual_spread() {
  static const Json kUsual = {{{"topologyKey", "kubernetes.io/hostname"}, {"maxSkew", 3}},
                              {{"topologyKey", "topology.kubernetes.io/zone"}, {"maxSkew", 5}}};
  return kUsual;
}

api::LabelSelector selector_of_constraint(const Json& constraint, const PodView& pod) {
  Json selector = json::find(constraint, "labelSelector");
  for (const std::string& key : json::strings(json::find(constraint, "matchLabelKeys")))
    if (const std::string* value = api::find_label(pod.shape->labels, key)) selector["matchLabels"][key] = *value;
  // As in Kubernetes, an empty one counts no pod.
  return selector_or_nothing(selector.empty() ? Json() : selector);
}

// The constraints that insist, or those that do not, with their pods counted.
struct SpreadRules {
  SpreadRules(const Attempt& attempt, bool insisting)
      : pod(attempt.pod), usual(pod.wishes->spread.empty() && attempt.profile.default_spread.is_null()) {
    const bool own = !pod.wishes->spread.empty();
    if (!own && pod.shape->controller.empty() && pod.wishes->services.matches_nothing()) return;
    const Json& defaults = usual ? usual_spread() : attempt.profile.default_spread;
    for (const Json& constraint : own ? pod.wishes->spread : defaults) {
      if ((json::str(constraint, "whenUnsatisfiable") == "DoNotSchedule") != insisting) continue;
      SpreadRule rule{
          .pods = Tally(attempt.books, json::str(constraint, "topologyKey")),
          .max_skew = json::integer(constraint, "maxSkew", 1),
          .min_domains = json::integer(constraint, "minDomains"),
          .honours_affinity = pod.wishes->chooses_nodes() && json::str(constraint, "nodeAffinityPolicy") != "Ignore",
          .honours_taints = json::str(constraint, "nodeTaintsPolicy") == "Honor"};
      if (own) rule.selector = selector_of_constraint(constraint, pod);
      else if (pod.shape->controller.empty()) rule.selector = pod.wishes->services;
      else rule.controller = pod.shape->controller;
      all.push_back(std::move(rule));
    }
    for (SpreadRule& rule : all)
      attempt.books.cohorts_in(pod.shape->ns, rule.controller,
                               [&](const PodView& sample, const Presences& where) { count(rule, sample, where); });
  }

  void count(SpreadRule& rule, const PodView& sample, const Presences& where) const {
    if (sample.shape->ns != pod.shape->ns || !rule.counts(sample)) return;
    if (usual && !rule.honours_affinity) return rule.pods.add(where);
    Presences counted = where;
    std::erase_if(counted, [&](const Presence& presence) { return !takes_part(rule, *presence.node); });
    rule.pods.add(counted);
  }
  // The usual constraints also hold where there are no zones.
  bool has_labels(const NodeInfo& info) const {
    if (usual) return true;
    for (const SpreadRule& rule : all)
      if (!rule.pods.covers(info)) return false;
    return true;
  }
  bool takes_part(const SpreadRule& rule, const NodeInfo& info) const {
    return info.node && has_labels(info) && (!rule.honours_affinity || suits_node_affinity(pod, *info.node)) &&
           (!rule.honours_taints || bears_taints(pod, *info.node));
  }
  // One node of each domain that takes part.
  Nodes domains_among(const SpreadRule& rule, const Nodes& nodes) const {
    const Topology& topology = rule.pods.topology();
    std::vector<char> seen(topology.domains);
    Nodes found;
    found.reserve(topology.domains);
    for (const NodeInfo* info : nodes) {
      if (found.size() == topology.domains) break;
      const int domain = topology.domain_of(*info);
      if (domain == Topology::kNone || seen[domain] || !takes_part(rule, *info)) continue;
      seen[domain] = true;
      found.push_back(info);
    }
    return found;
  }

  const PodView& pod;
  const bool usual;
  std::vector<SpreadRule> all;
};

class SpreadFilter final : public Filter {
 public:
  SpreadFilter(SpreadRules rules, const Nodes& nodes) : rules_(std::move(rules)) {
    for (const SpreadRule& rule : rules_.all) domains_.push_back(rules_.domains_among(rule, nodes));
  }

  Fit check(const NodeInfo& info, Objections* why) override {
    for (size_t i = 0; i < rules_.all.size(); ++i) {
      const SpreadRule& rule = rules_.all[i];
      if (i == limits_.size()) limits_.push_back(limit_of(rule, domains_[i]));
      if (!rule.pods.covers(info))
        return objection(Fit::kNever, why,
                         "node(s) didn't match pod topology spread constraints (missing required label)");
      if (rule.pods.at(info) > limits_[i])
        return objection(Fit::kNotNow, why, "node(s) didn't match pod topology spread constraints");
    }
    return Fit::kYes;
  }

  void suppose(const PodView& pod, const NodeInfo& info, int change) override {
    for (SpreadRule& rule : rules_.all) rules_.count(rule, pod, {{&info, change}});
    limits_.clear();
  }

 private:
  // The most pods that a domain may have and still get this one.
  int64_t limit_of(const SpreadRule& rule, const Nodes& domains) const {
    int64_t least = domains.empty() || std::ssize(domains) < rule.min_domains ? 0 : INT64_MAX;
    for (const NodeInfo* info : domains) least = std::min(least, rule.pods.at(*info));
    return least + rule.max_skew - (rule.counts(rules_.pod) ? 1 : 0);
  }

  SpreadRules rules_;
  std::vector<Nodes> domains_;   // for each rule
  std::vector<int64_t> limits_;  // for the first rules, as far as they were needed
};

}  // namespace

FilterPtr spread_filter(const Attempt& attempt) {
  SpreadRules rules(attempt, true);
  if (rules.all.empty()) return nullptr;
  return std::make_unique<SpreadFilter>(std::move(rules), attempt.books.snapshot().nodes);
}

// A pod in the same domain weighs the more, the more domains there are; a great maxSkew waters differences down.
Scores spread_scores(const Attempt& attempt, const Nodes& nodes) {
  const SpreadRules rules(attempt, false);
  if (rules.all.empty()) return {};
  Scores crowd(nodes.size());
  for (const SpreadRule& rule : rules.all) {
    const double weight = std::log(static_cast<double>(rules.domains_among(rule, nodes).size() + 2));
    for (size_t i = 0; i < nodes.size(); ++i)
      if (rule.pods.covers(*nodes[i]))
        crowd[i] += static_cast<double>(rule.pods.at(*nodes[i])) * weight + static_cast<double>(rule.max_skew - 1);
  }
  double least = HUGE_VAL, most = 0;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (rules.has_labels(*nodes[i])) {
      least = std::min(least, crowd[i]);
      most = std::max(most, crowd[i]);
    }
  const double step = most > 0 ? 100 / most : 0;
  Scores scores(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i)
    if (rules.has_labels(*nodes[i])) scores[i] = 100 - (crowd[i] - least) * step;
  return scores;
}

}  // namespace skerry::scheduler
