#include "node/volumes/reclaim.h"

#include <algorithm>

#include "kube/api/local_path.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/volumes/uses.h"

namespace skerry::agent {

Reclaim::Reclaim(Parts parts)
    : parts_(std::move(parts)),
      queue_("reclaim", *this, parts_.work),
      on_return_(parts_.uplink, [this] { enqueue_due(); }) {
  parts_.mirror.source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
    if (after && after->meta().name == parts_.node_name) enqueue_due();
  });
  // Not before the server has shown that it is the one this node knows.
  parts_.mirror.on_fresh([this](const api::Gvr& gvr) {
    if (gvr == api::kNodes) queue_.start();
  });
}

std::vector<std::string> Reclaim::due() const {
  std::vector<std::string> names;
  const api::ObjectPtr self = parts_.mirror.source(api::kNodes).get(parts_.node_name);
  const Json node = self ? self->json() : Json();
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    if (key.starts_with(api::local_path::kReclaim) && value == api::local_path::kDue)
      names.push_back(key.substr(api::local_path::kReclaim.size()));
  return names;
}

void Reclaim::enqueue_due() {
  for (const std::string& name : due()) queue_.enqueue(name);
}

Result<client::Outcome> Reclaim::reconcile(const client::Key& name) {
  if (std::ranges::count(due(), name) == 0) return client::Outcome{};
  const Json volume = TRY(parts_.uplink.get(api::kPersistentVolumes, "", name))->json();
  if (api::local_path::node_of(volume) != parts_.node_name || !api::local_path::is_to_be_deleted(volume))
    return client::Outcome{.requeue_after = seconds(30)};
  const std::string path = clean_path(json::str(volume, {"spec", "local", "path"}));
  // A pod that was deleted by force may still run.
  if (std::ranges::any_of(parts_.volumes.uses("local"),
                          [&](auto& use) { return clean_path(json::str(use.source, "path")) == path; }))
    return client::Outcome{.requeue_after = seconds(1)};
  if (Status erased = parts_.local.erase(volume, path); !erased) {
    parts_.events.record(event_subject("PersistentVolume", volume), "Warning", "VolumeFailedDelete",
                         erased.error().message);
    return erased.error();
  }
  LOG_INFO("agent", "deleted " << path << ": its claim is gone");
  Json answer;
  answer["metadata"]["annotations"][std::string(api::local_path::kReclaim) + name] = api::local_path::kDone;
  TRY(parts_.uplink.patch(api::kNodes, "", parts_.node_name, api::PatchType::kMerge, std::move(answer)));
  return client::Outcome{};
}

}  // namespace skerry::agent
