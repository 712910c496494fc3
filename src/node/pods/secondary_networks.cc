#include "node/pods/secondary_networks.h"

#include "kube/api/network_attachments.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "net/cni/attachments.h"
#include "net/cni/secondary.h"

namespace skerry::agent {
namespace {

namespace networks = api::network_attachments;

constexpr seconds kNetworkStatusRetry{30}, kInterfaceCheckPeriod{10};

cni::Attachments secondary_attachments(const AgentOptions& options) {
  return {options.instance, options.data_dir + "/network" + cni::kSecondaryRecords, options.cni_bin_dirs};
}

bool may_configure_network(const Json& container) {
  const Json& context = json::find(container, "securityContext");
  for (const std::string& name : json::strings(json::find(context, {"capabilities", "add"})))
    if (const std::string lower = to_lower(name); lower == "all" || lower.ends_with("net_admin")) return true;
  return json::boolean(context, "privileged");
}

Result<Json> attach_secondary(const PodSync& sync, const networks::Selection& network) {
  bool is_new = !has_containers_in_sandbox(sync);
  const auto plan = [&]() -> Result<Json> {
    is_new = true;
    TRY(cni::keep_ranges_on_eth0(sync.seen.sandbox->netns_path, sync.deps.options.cluster_ranges));
    const api::ObjectPtr definition = TRY(sync.deps.mirror.lookup({networks::gvr(), network.ns, network.name}));
    return cni::plan_secondary(definition->json(), network.options,
                               cni::pod_arguments(sync.model.ns, sync.model.name, sync.uid()));
  };
  const std::string& netns = sync.seen.sandbox->netns_path;
  const Json result =
      TRY(secondary_attachments(sync.deps.options).attach({sync.uid(), network.interface}, netns, plan));
  const Status routed = is_new ? cni::set_default_routes(netns, network.interface, network.options) : Status();
  if (!routed) {
    (void)secondary_attachments(sync.deps.options).detach({sync.uid(), network.interface});
    return routed.error();
  }
  return cni::secondary_status(network.ns + "/" + network.name, network.interface, result);
}

}  // namespace

void note_requested_networks(const Json& pod, runtime::SandboxConfig& config) {
  if (std::string names = json::str(pod, {"metadata", "annotations", networks::kNetworks}); !names.empty())
    config.labels[networks::kNetworks] = std::move(names);
}

bool manages_own_network(const PodSync& sync) {
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"})
    for (const Json& container : json::list_of(json::find(sync.pod, "spec"), list))
      if (may_configure_network(container)) return true;
  return sync.seen.sandbox->config.labels.contains(networks::kNetworks);
}

AttachedNetworks attach_secondary_networks(const PodSync& sync, const std::vector<std::string>& pod_ips) {
  const auto& labels = sync.seen.sandbox->config.labels;
  if (!labels.contains(networks::kNetworks)) return {};
  const auto selected = networks::parse(labels.at(networks::kNetworks), sync.model.ns);
  if (!selected) return {"", selected.error()};
  Json status = Json::array();
  status.push_back({{"name", "skerry"}, {"interface", "eth0"}, {"ips", pod_ips}, {"default", true}});
  Status result;  // One missing adapter does not hold up the other networks.
  for (const networks::Selection& network : *selected) {
    Result<Json> attached = attach_secondary(sync, network);
    if (attached) status.push_back(std::move(*attached));
    else if (result)
      result = Error(attached.error().reason,
                     "cannot attach the network " + network.ns + "/" + network.name + ": " + attached.error().message);
  }
  return {json::dump(status), std::move(result)};
}

bool has_lost_interface(PodSync& sync) {
  if (!sync.seen.sandbox->config.labels.contains(networks::kNetworks)) return false;
  sync.requeue_after(kInterfaceCheckPeriod);
  const cni::Attachments attachments = secondary_attachments(sync.deps.options);
  for (const cni::PodInterface& interface : attachments.all()) {
    if (interface.pod_uid != sync.uid() || !attachments.has_vanished(interface)) continue;
    sync.record_event("Warning", "NetworkNotReady",
                      "The interface " + interface.name + " has vanished; trying to attach it again");
    return true;
  }
  return false;
}

Status detach_secondary_networks(const AgentOptions& options, const std::function<bool(const std::string&)>& is_gone) {
  const cni::Attachments attachments = secondary_attachments(options);
  Status result;
  for (const cni::PodInterface& interface : attachments.all())
    if (is_gone(interface.pod_uid))
      if (Status detached = attachments.detach(interface); !detached) result = std::move(detached);
  return result;
}

void NetworkStatus::publish(PodSync& sync) {
  if (status_.empty() || sync.local || json::str(sync.pod, {"metadata", "annotations", networks::kStatus}) == status_)
    return;
  sync.requeue_after(kNetworkStatusRetry);
  if (sync.deps.clock.mono() < next_attempt_) return;
  next_attempt_ = sync.deps.clock.mono() + kNetworkStatusRetry;
  Json patch;
  patch["metadata"]["uid"] = sync.uid();
  patch["metadata"]["annotations"][networks::kStatus] = status_;
  sync.deps.uplink_work.post([&uplink = sync.deps.uplink, ns = sync.model.ns, name = sync.model.name, patch] {
    if (const auto sent = uplink.patch(api::kPods, ns, name, api::PatchType::kMerge, patch, "status"); !sent)
      LOG_DEBUG("agent", "cannot publish the network status of pod " << name << ": " << sent.error().message);
  });
}

}  // namespace skerry::agent
