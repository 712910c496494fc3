#include "node/sync/event_notes.h"

namespace skerry::agent {
namespace {

constexpr const char* kEventNotes = "event/";

}  // namespace

client::EventRecorder::Keeper event_notes(Mirror& mirror) {
  return {.load =
              [&mirror] {
                std::vector<std::string> events;
                for (auto& [key, event] : mirror.load_notes(kEventNotes)) events.push_back(std::move(event));
                return events;
              },
          .save =
              [&mirror](const std::string& name, std::optional<std::string> event) {
                // After a start there may be nothing else to write before the next power cut. It is once in a life.
                const bool is_start = event && event->find(R"("reason":"Starting")") != std::string::npos;
                mirror.save_note_with_others(kEventNotes + name, std::move(event));
                if (is_start) mirror.sync_soon();
              }};
}

}  // namespace skerry::agent
