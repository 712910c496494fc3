#include "node/volumes/synchronous_monitor.h"

#include "kube/api/replication.h"
#include "kube/api/view.h"
#include "node/common/files.h"
#include "node/volumes/directories.h"
#include "node/volumes/disk_file.h"

namespace skerry::agent {
namespace {

constexpr seconds kFileSystemCheckInterval{3};

}  // namespace

SynchronousMonitor::SynchronousMonitor(const AgentOptions& options, Mirror& mirror, client::EventRecorder& events,
                                       DrivenVolumes& volumes, Executor& work)
    : node_name_(options.node_name),
      root_(synchronous_directory_of(options)),
      mirror_(mirror),
      events_(events),
      volumes_(volumes),
      queue_("volume-monitor", *this, work) {
  mirror_.source(api::kNodes).add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& node) {
    if (node && node->meta().name == node_name_ &&
        api::annotations_in(*node).has_key_with_prefix(api::replication::kHasCopy))
      queue_.enqueue(node_name_);
  });
  queue_.start();
}

Result<client::Outcome> SynchronousMonitor::reconcile(const client::Key& node_name) {
  const api::ObjectPtr node = mirror_.source(api::kNodes).get(node_name);
  if (!node || !api::annotations_in(*node).has_key_with_prefix(api::replication::kHasCopy)) return client::Outcome{};
  for (const VolumeUse& use : volumes_.uses(kSynchronousKind))
    if (volumes_.path_of(use.pod_uid, use.name) && !file_system_fault(use).empty()) volumes_.try_again(use.pod_uid);
  for (const std::string& name : list_directory(root_))
    if (!exists(label_file(name)))
      if (const auto volume = mirror_.lookup({api::kPersistentVolumes, "", name})) label_copy((*volume)->json());
  return client::Outcome{.requeue_after = kFileSystemCheckInterval};
}

void SynchronousMonitor::label_copy(const Json& volume) const {
  const Json& claim = json::find(volume, {"spec", "claimRef"});
  const std::string name = json::str(volume, {"metadata", "name"});
  const std::string label = json::str(claim, "namespace") + "/" + json::str(claim, "name") + "\n";
  const auto label_of = [&](const std::string& copy) { return read_file(label_file(copy)).value_or(std::string()); };
  const std::string before = label_of(name);
  if (claim.is_null() || before == label || !os::write_file_atomic(label_file(name), label, 0600) || !before.empty())
    return;
  for (const std::string& other : list_directory(root_))
    if (other != name && label_of(other) == label)
      events_.record({"v1", "PersistentVolumeClaim", json::str(claim, "namespace"), json::str(claim, "name"),
                      json::str(claim, "uid"), "", ""},
                     "Warning", "EarlierVolumeExists",
                     "Node " + node_name_ + " also has a copy of an earlier volume of a claim of this name, at " +
                         root_ + "/" + other +
                         "/data.img. To read its files, copy it and mount the copy with `mount -o loop`");
}

}  // namespace skerry::agent
