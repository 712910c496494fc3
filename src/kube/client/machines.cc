#include "kube/client/machines.h"

#include <utility>

namespace skerry::client {

Machines::Machines(ObjectSource& nodes, std::function<void()> changed) {
  nodes.add_handler([this, changed = std::move(changed)](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    if (!after) {
      known_.lock()->erase(before->meta().name);
    } else {
      const api::Machine now = api::Machine::of(*after);
      if (std::exchange((*known_.lock())[now.name], now) == now) return;
    }
    changed();
  });
}

std::vector<api::Machine> Machines::all() {
  std::vector<api::Machine> machines;
  auto known = known_.lock();
  for (const auto& entry : *known) machines.push_back(entry.second);
  return machines;
}

}  // namespace skerry::client
