#include "node/volumes/csi/attachments.h"

#include <algorithm>
#include <cstring>

#include "kube/api/storage.h"

namespace skerry::agent::csi {
namespace {
constexpr const char* kReport = "volumesInUse";
}  // namespace

Attachments::Attachments(const Surroundings& node)
    : node_(node), queue_("csi-attachments", *this, node.uplink_work), on_return_(node.uplink, [this] { doubt(); }) {
  for (auto& [key, context] : node_.state.list(state_keys::kAttachments))
    (*in_use_.lock())[key.substr(std::strlen(state_keys::kAttachments))].context =
        json::parse_json(context).value_or(Json());
  queue_.start();
}

Result<Json> Attachments::take(const api::CsiVolume& volume) {
  auto all = in_use_.lock();
  const auto [it, added] = all->try_emplace(volume.name());
  if (added) save(it->first, it->second);
  if (!it->second.context.is_null()) return it->second.context;
  queue_.enqueue(kReport);
  return Error(Reason::kServiceUnavailable, "volume is not attached to this node yet: waiting for VolumeAttachment " +
                                                volume.attachment(node_.options.node_name));
}

void Attachments::release(const api::CsiVolume& volume) {
  auto all = in_use_.lock();
  if (all->erase(volume.name()) == 0) return;
  node_.state.erase(state_keys::kAttachments + volume.name());
  queue_.enqueue(kReport);
}

bool Attachments::has(const api::CsiVolume& volume) const {
  auto all = in_use_.lock();
  return all->contains(volume.name()) && !all->at(volume.name()).context.is_null();
}

void Attachments::node_changed(const api::NodeVolumes& before, const api::NodeVolumes& after) {
  auto all = in_use_.lock();
  for (auto& [name, volume] : *all)
    if (before.attached.contains(name) && !after.attached.contains(name)) save(name, volume = {});
  if (!all->empty() || !after.in_use.empty()) queue_.enqueue(kReport);
}

// While the server was away a volume may have been taken from this node and given back.
void Attachments::doubt() {
  auto all = in_use_.lock();
  for (auto& [name, volume] : *all) volume.fresh = false;
  if (!all->empty()) queue_.enqueue(kReport);
}

void Attachments::save(const std::string& name, const InUse& volume) {
  node_.state.put(state_keys::kAttachments + name, json::dump(volume.context));
}

Result<client::Outcome> Attachments::reconcile(const client::Key&) { return outcome_of(report()); }

Status Attachments::report() {
  const auto all = *in_use_.lock();
  std::set<std::string> names;
  for (auto& [name, volume] : all) names.insert(name);
  api::ObjectPtr self = TRY(node_.uplink.get(api::kNodes, "", node_.options.node_name));
  if (const auto told = api::volumes_of_node(self.get()).in_use; told != names) {
    // After a power cut this node must not take for its own what it has given up.
    if (!std::includes(names.begin(), names.end(), told.begin(), told.end())) TRY(node_.state.sync());
    self = TRY(node_.uplink.patch(api::kNodes, "", node_.options.node_name, api::PatchType::kMerge,
                                  {{"status", {{"volumesInUse", names}}}}, "status"));
  }
  const auto attached = api::volumes_of_node(self.get()).attached;
  Status outcome;
  for (auto& [name, volume] : all)
    if (!volume.fresh && attached.contains(name))
      if (Status fetched = fetch_context(name); !fetched) outcome = fetched;
  return outcome;
}

Status Attachments::fetch_context(const std::string& name) {
  const api::ObjectPtr attachment = TRY(node_.uplink.get(
      api::storage::kAttachments, "", api::CsiVolume::named(name).attachment(node_.options.node_name)));
  const Json status = json::find(attachment->json(), "status");
  if (attachment->meta().deleting || !json::boolean(status, "attached")) return {};
  const InUse now{json::object_or_empty(json::find(status, "attachmentMetadata")), true};
  in_use_.with([&](auto& all) {
    if (all.contains(name) && std::exchange(all[name], now).context != now.context) save(name, now);
  });
  node_.try_again();
  return {};
}

}  // namespace skerry::agent::csi
