#include "node/sync/outline_watch.h"

#include <algorithm>

#include "kube/api/node_outline.h"

namespace skerry::agent {

Result<std::unique_ptr<api::Watch>> OutlineWatch::watch(api::Request request, api::WatchHandler handler) {
  constexpr size_t kNodesInAPart = 16;
  if (request.gvr != api::kNodes) return uplink_.watch(std::move(request), std::move(handler));
  auto held = std::make_shared<std::vector<api::ObjectPtr>>();
  if (request.options.send_initial_events) *held = held_.all();
  std::erase_if(*held, [&](auto& node) { return node->meta().name == own_; });
  api::OutlineDigests digests(std::clamp<size_t>(held->size() / kNodesInAPart, 1, api::OutlineDigests::kMostParts));
  for (const auto& node : *held) digests.add(node->meta().name, api::outline_hash(*node));
  request.options.label_selector = digests.selector();
  return uplink_.watch(std::move(request), [held, digests, handler](std::span<const api::WatchEvent> events) {
    const auto end = std::ranges::find(events, api::EventType::kBookmark, &api::WatchEvent::type);
    if (held->empty() || end == events.end()) return handler(events);
    const std::string signs =
        json::str(end->object->json(), {"metadata", "annotations", api::OutlineDigests::kLeftOut});
    std::vector<api::WatchEvent> whole(events.begin(), end);
    for (auto& node : std::exchange(*held, {}))
      if (signs.size() == digests.parts() && signs[digests.part_of(node->meta().name)] == '=')
        whole.push_back({api::EventType::kAdded, std::move(node)});
    whole.insert(whole.end(), end, events.end());
    handler(whole);
  });
}

}  // namespace skerry::agent
