#include "node/volumes/csi/drivers.h"

#include <algorithm>

#include "kube/api/storage.h"
#include "lib/base/strings.h"
#include "node/plugins/grpc/client.h"
#include "node/volumes/csi/plan.h"

namespace skerry::agent::csi {
namespace {

constexpr seconds kCallTime(120), kInfoTime(30);

bool is_version_1(const std::string& version) { return version.starts_with("1.") || version.starts_with("v1."); }

}  // namespace

Drivers::Drivers(const Surroundings& node)
    : node_(node),
      queue_("csi-drivers", *this, node.uplink_work),
      on_return_(node.uplink, [this] { announce_again(); }) {
  queue_.start();
}

void Drivers::stop() {
  cancel_.cancel();
  queue_.stop();
}

Status Drivers::add(const grpc::Plugin& plugin) {
  if (plugin.name.size() > 63 || !is_dns_subdomain(to_lower(plugin.name)))
    return Error(Reason::kInvalid, in_quotes(plugin.name) + " is not a valid name for a CSI driver");
  if (std::ranges::none_of(plugin.versions, is_version_1))
    return Error(Reason::kInvalid, "none of the versions specified [" + join(plugin.versions, " ") + "] are supported");
  Json info = TRY(grpc::call(plugin.endpoint, kGetInfo, {}, kInfoTime, &cancel_));
  if (json::str(info, "node_id").empty()) return Error(Reason::kInvalid, "driverNodeID must not be empty");
  if (const auto self = node_.mirror.source(api::kNodes).get(node_.options.node_name))
    (void)TRY(node_patch(self->json(), plugin.name, info));
  registered_.lock()->push_back({plugin, std::move(info)});
  queue_.enqueue(plugin.name);
  node_.try_again();
  return {};
}

void Drivers::remove(const grpc::Plugin& plugin) {
  std::erase_if(*registered_.lock(), [&](const Registered& r) { return r.plugin.socket == plugin.socket; });
  queue_.enqueue(plugin.name);
}

void Drivers::announce_again() {
  auto all = registered_.lock();
  for (const Registered& r : *all) queue_.enqueue(r.plugin.name);
}

std::optional<Drivers::Registered> Drivers::newest(const std::string& driver) const {
  auto all = registered_.lock();
  const auto it = std::find_if(all->rbegin(), all->rend(), [&](auto& r) { return r.plugin.name == driver; });
  return it == all->rend() ? std::nullopt : std::optional(*it);
}

Result<Json> Drivers::call(const std::string& driver, const grpc::Method& method, const Json& request) const {
  if (const auto found = newest(driver))
    return grpc::call(found->plugin.endpoint, method, request, kCallTime, &cancel_);
  return Error(Reason::kServiceUnavailable,
               "driver name " + driver + " not found in the list of registered CSI drivers");
}

Result<client::Outcome> Drivers::reconcile(const client::Key& driver) {
  const auto found = newest(driver);
  return outcome_of(announce(driver, found ? found->info : Json()));
}

// The labels first: who finds a topology key in the CSINode looks for it on the Node.
Status Drivers::announce(const std::string& driver, const Json& info) {
  const api::ObjectPtr self = TRY(node_.uplink.get(api::kNodes, "", node_.options.node_name));
  if (const Json patch = TRY(node_patch(self->json(), driver, info)); !patch.is_null())
    (void)TRY(node_.uplink.patch(api::kNodes, "", self->meta().name, api::PatchType::kMerge, patch));
  return write_csi_node(self->meta(), driver, csi_node_entry(driver, info));
}

Status Drivers::write_csi_node(const api::Meta& node, const std::string& driver, const Json& entry) {
  const api::Gvr& kind = api::storage::kCsiNodes;
  const Json owners = Json::array({{{"apiVersion", "v1"}, {"kind", "Node"}, {"name", node.name}, {"uid", node.uid}}});
  auto found = node_.uplink.get(kind, "", node.name);
  if (!found && found.error().is(Reason::kNotFound))
    found = node_.uplink.create(kind, "", {{"metadata", {{"name", node.name}, {"ownerReferences", owners}}}});
  Json object = TRY(found)->json(), others = Json::array(), had;
  for (const Json& listed : json::list_of(object["spec"], "drivers")) {
    if (json::str(listed, "name") == driver) had = listed;
    else others.push_back(listed);
  }
  if (had.is_object() && had["topologyKeys"].empty()) had.erase("topologyKeys");
  if (std::exchange(object["metadata"]["ownerReferences"], owners) == owners && had == entry) return {};
  // An entry cannot be changed, only taken out and put in.
  object["spec"]["drivers"] = others;
  if (!had.is_null()) object = TRY(node_.uplink.update(kind, "", object))->json();
  if (entry.is_null()) return {};
  object["spec"]["drivers"].push_back(entry);
  (void)TRY(node_.uplink.update(kind, "", object));
  return {};
}

}  // namespace skerry::agent::csi
