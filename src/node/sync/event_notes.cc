#include "node/sync/event_notes.h"

namespace skerry::agent {

client::EventRecorder::Keeper event_notes(NodeState& state) {
  return {.load =
              [&state] {
                std::vector<std::string> events;
                for (auto& [key, event] : state.list(state_keys::kEvents)) events.push_back(std::move(event));
                return events;
              },
          .save =
              [&state](const std::string& name, std::optional<std::string> event) {
                // After a start there may be nothing else to write before the next power cut. It is once in a life.
                const bool is_start = event && event->find(R"("reason":"Starting")") != std::string::npos;
                state.put_deferred(state_keys::kEvents + name, std::move(event));
                if (is_start) state.sync_soon();
              }};
}

}  // namespace skerry::agent
