#include "node/pods/resources/interruptions.h"

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/pods/resources/eviction_plan.h"

namespace skerry::agent {

void Interruptions::observe(PodSync& sync) {
  if (!std::ranges::contains(sync.model.apps, RestartPolicy::kOnFailure, &ContainerModel::policy)) return;
  const auto file = [&sync] { return sync.deps.volumes.pod_directory(sync.uid()) + "/interrupted"; };
  if (!ids_) {
    const std::string text = os::read_file(file()).value_or("");
    ids_.emplace();
    for (const auto& id : split(text, '\n'))
      if (!id.empty()) ids_->emplace(id);
  }
  bool has_more = false;
  if (sync.stop_request && sync.stop_request->temporary)
    for (const runtime::ContainerInfo& container : sync.seen.containers)
      if (const ContainerModel* model = sync.model.find(container.config.name);
          model != nullptr && model->policy != RestartPolicy::kNever &&
          container.state == runtime::ContainerState::kRunning)
        has_more = ids_->insert(container.id).second || has_more;
  if (has_more)
    if (const Status saved = os::write_file_atomic(file(), join({ids_->begin(), ids_->end()}, "\n"), 0600); !saved)
      LOG_WARN("agent",
               "cannot record that " << sync.model.full_name() << " is interrupted: " << saved.error().message);
  sync.seen.interrupted = *ids_;
}

}  // namespace skerry::agent
