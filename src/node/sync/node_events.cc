#include "node/sync/node_events.h"

#include <utility>
#include <vector>

namespace skerry::agent {
namespace {

constexpr const char* kKubeletEventSource = "kubelet";

}  // namespace

NodeEvents::NodeEvents(client::Client& uplink, Executor& uplink_work, std::string node_name,
                       client::EventRecorder::Keeper storage)
    : uplink_(uplink),
      uplink_work_(uplink_work),
      node_name_(std::move(node_name)),
      save_only_{.load = nullptr, .save = storage.save},
      kubelet_(uplink, uplink_work, kKubeletEventSource, node_name_, std::move(storage)) {}

void NodeEvents::stop() {
  std::vector<client::EventRecorder*> queues{&kubelet_};
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
    for (auto& [component, queue] : others_) queues.push_back(&queue);
  }
  for (client::EventRecorder* queue : queues) queue->stop();  // This waits for a request in flight.
}

client::EventRecorder* NodeEvents::queue_of(std::string_view component) {
  const MutexLock lock(mutex_);
  if (stopped_) return nullptr;
  if (component == kKubeletEventSource) return &kubelet_;
  const std::string name(component);
  return &others_.try_emplace(name, uplink_, uplink_work_, name, node_name_, save_only_).first->second;
}

void NodeEvents::record(std::string_view component, const client::ObjectReference& about, std::string_view type,
                        std::string_view reason, std::string_view message) {
  if (client::EventRecorder* queue = queue_of(component)) queue->record(about, type, reason, message);
}

void NodeEvents::record_for_node(std::string_view type, std::string_view reason, std::string_view message,
                                 milliseconds ago) {
  client::ObjectReference node;
  node.api_version = "v1";
  node.kind = "Node";
  node.name = node_name_;
  node.uid = node_name_;  // The kubelet does the same, because the UID is unknown until the node has registered.
  kubelet_.record(node, type, reason, message, ago);
}

}  // namespace skerry::agent
