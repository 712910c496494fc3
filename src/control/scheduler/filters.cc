// The filters that look at one node alone. Reasons are worded as Kubernetes words them.
#include <algorithm>

#include "control/scheduler/plugins.h"
#include "kube/api/node_affinity.h"
#include "kube/api/runtime_classes.h"
#include "kube/api/toleration.h"

namespace skerry::scheduler {
namespace {

template <class Check>
FilterPtr filter_by(Check check) {
  struct Made final : Filter {
    explicit Made(Check c) : function(std::move(c)) {}
    Fit check(const NodeInfo& node, Objections* why) override { return function(node, why); }
    Check function;
  };
  return std::make_unique<Made>(std::move(check));
}

bool ignores_resource(const Profile& profile, const std::string& resource) {
  const size_t slash = resource.find('/');
  const auto among = [](auto& names, const std::string& name) {
    return std::count(names.begin(), names.end(), name) > 0;
  };
  return slash != std::string::npos &&
         (among(profile.ignored_resources, resource) || among(profile.ignored_groups, resource.substr(0, slash)));
}

Fit insufficient(std::string_view resource, bool even_alone, Objections* why) {
  if (why != nullptr) ++(*why)["Insufficient " + std::string(resource)];
  return even_alone ? Fit::kNever : Fit::kNotNow;
}

}  // namespace

bool suits_node_affinity(const PodView& pod, const NodeView& node) {
  return pod.wishes->node_selector.matches(node.labels) &&
         api::matches_node_selector(json::find(pod.wishes->node_affinity, kRequiredTerms), node.identity);
}

bool bears_taints(const PodView& pod, const NodeView& node) {
  return !node.tainted ||
         api::untolerated_taint(node.taints, pod.wishes->tolerations, {"NoSchedule", "NoExecute"}) == nullptr;
}

FilterPtr cordon_filter(const Attempt& attempt) {
  static const Json kTaint = {{"key", "node.kubernetes.io/unschedulable"}, {"effect", "NoSchedule"}};
  if (api::any_tolerates(attempt.pod.wishes->tolerations, kTaint)) return nullptr;
  return filter_by([](const NodeInfo& info, Objections* why) {
    return info.node->unschedulable ? objection(Fit::kNever, why, "node(s) were unschedulable") : Fit::kYes;
  });
}

// The taint is not named: who reads a pod need not be allowed to read nodes.
FilterPtr taint_filter(const Attempt& attempt) {
  // The nodes of a pool have the same taints, so the last answer is kept.
  return filter_by(
      [&pod = attempt.pod, last = std::string(), bears = true](const NodeInfo& info, Objections* why) mutable {
        if (!info.node->tainted) return Fit::kYes;
        if (last != info.node->taints_text) {
          last = info.node->taints_text;
          bears = bears_taints(pod, *info.node);
        }
        return bears ? Fit::kYes : objection(Fit::kNever, why, "node(s) had untolerated taint(s)");
      });
}

FilterPtr node_affinity_filter(const Attempt& attempt) {
  const PodView& pod = attempt.pod;
  const Json& enforced = json::find(attempt.profile.added_affinity, kRequiredTerms);
  if (enforced.is_null() && !pod.wishes->chooses_nodes()) return nullptr;
  return filter_by([&pod, &enforced](const NodeInfo& info, Objections* why) {
    if (!api::matches_node_selector(enforced, info.node->identity))
      return objection(Fit::kNever, why, "node(s) didn't match scheduler-enforced node affinity");
    if (!suits_node_affinity(pod, *info.node))
      return objection(Fit::kNever, why, "node(s) didn't match Pod's node affinity/selector");
    if (pod.wishes->needs_kvm && api::find_label(info.node->labels, api::runtime_classes::kKvmLabel) == nullptr)
      return objection(Fit::kNever, why, "node(s) had no KVM (vm.skerry.io/accelerator: any allows emulation)");
    return Fit::kYes;
  });
}

FilterPtr port_filter(const Attempt& attempt) {
  if (attempt.pod.shape->ports.empty()) return nullptr;
  std::multimap<int, const HostPort*> wanted;
  for (const HostPort& port : attempt.pod.shape->ports) wanted.emplace(port.port, &port);
  return filter_by([wanted = std::move(wanted)](const NodeInfo& info, Objections* why) {
    for (auto& [key, pod] : info.pods)
      for (const HostPort& taken : pod->shape->ports)
        for (auto [it, end] = wanted.equal_range(taken.port); it != end; ++it)
          if (it->second->clashes(taken))
            return objection(Fit::kNotNow, why, "node(s) didn't have free ports for the requested pod ports");
    return Fit::kYes;
  });
}

FilterPtr resource_filter(const Attempt& attempt) {
  Amounts wanted = attempt.pod.shape->requests;
  std::erase_if(wanted.others, [&](auto& entry) { return ignores_resource(attempt.profile, entry.first); });
  return filter_by([wanted = std::move(wanted), provided = attempt.provided](const NodeInfo& info, Objections* why) {
    Fit fit = Fit::kYes;
    if (std::ssize(info.pods) >= info.node->most_pods) fit = objection(Fit::kNotNow, why, "Too many pods");
    const auto need = [&](const char* resource, int64_t want, int64_t all, int64_t used) {
      if (want > 0 && want > all - used) fit = std::max(fit, insufficient(resource, want > all, why));
    };
    const Amounts &all = info.node->allocatable, &used = info.requested;
    need("cpu", wanted.cpu, all.cpu, used.cpu);
    need("memory", wanted.memory, all.memory, used.memory);
    for (auto& [resource, want] : wanted.others)
      if (all.other(resource) > 0 || std::ranges::count(provided, resource) == 0)
        need(resource.c_str(), want, all.other(resource), used.other(resource));
    return fit;
  });
}

}  // namespace skerry::scheduler
