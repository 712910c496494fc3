#include "kube/api/volume_data.h"

#include <algorithm>

#include "kube/api/pod.h"

namespace skerry::api::volume_data {

const char* state_name(State state) {
  return state == State::kNew ? "New" : state == State::kCreated ? "Created" : "Written";
}

std::optional<State> parse_state(std::string_view name) {
  for (const State state : {State::kNew, State::kCreated, State::kWritten})
    if (name == state_name(state)) return state;
  return std::nullopt;
}

const char* state_annotation(State state) {
  if (state == State::kNew) return "skerry.io/volume-tracked";
  return state == State::kCreated ? "skerry.io/volume-created" : "skerry.io/volume-written";
}

std::optional<State> state_of_volume(const Json& volume) {
  for (const State state : {State::kWritten, State::kCreated, State::kNew})
    if (json::str(volume, {"metadata", "annotations", state_annotation(state)}) == "true") return state;
  return std::nullopt;
}

bool is_being_restored(const Json& claim) {
  return json::find(claim, {"metadata", "annotations"}).contains(kRestoring);
}

std::optional<State> recorded_state(const Json& volume, const Json& claim) {
  const auto of_volume = state_of_volume(volume);
  const auto of_claim = parse_state(json::str(find_condition(claim, kInitialized), "reason"));
  return std::max(of_volume, of_claim);
}

}  // namespace skerry::api::volume_data
