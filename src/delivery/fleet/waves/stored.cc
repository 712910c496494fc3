// Offers and the state of the waves, as the hub stores them.
#include "delivery/fleet/waves/waves.h"

namespace skerry::fleet {
namespace {

constexpr std::string_view kWavePhaseNames[] = {"Complete", "Progressing", "Stopped"};

}  // namespace

Json Offer::to_json() const {
  Json out;
  out["content"] = content;
  out["revision"] = revision;
  if (!before.empty()) out["before"] = before;
  if (!before_revision.empty()) out["beforeRevision"] = before_revision;
  out["round"] = round;
  if (was_unhealthy) out["wasUnhealthy"] = true;
  out["at"] = format_rfc3339(at);
  if (!failed_before.empty()) out["failedBefore"] = failed_before;
  if (!progressing_before.empty()) out["progressingBefore"] = progressing_before;
  if (retried != WallTime()) out["retried"] = format_rfc3339(retried);
  if (!unchanged_by.empty()) out["unchangedBy"] = unchanged_by;
  if (follows_site) out["followsSite"] = true;
  if (before_at != WallTime()) out["beforeAt"] = format_rfc3339(before_at);
  if (backdated) out["backdated"] = format_rfc3339(*backdated);
  if (round_id != 0) out["roundId"] = round_id;
  return out;
}

Offer Offer::from_json(const Json& stored) {
  return {.content = json::str(stored, "content"),
          .revision = json::str(stored, "revision"),
          .before = json::str(stored, "before"),
          .before_revision = json::str(stored, "beforeRevision"),
          .round = json::integer(stored, "round"),
          .was_unhealthy = json::boolean(stored, "wasUnhealthy"),
          .at = parse_rfc3339(json::str(stored, "at")).value_or(WallTime()),
          .failed_before = json::strings(json::find(stored, "failedBefore")),
          .progressing_before = json::strings(json::find(stored, "progressingBefore")),
          .retried = parse_rfc3339(json::str(stored, "retried")).value_or(WallTime()),
          .unchanged_by = json::str(stored, "unchangedBy"),
          .follows_site = json::boolean(stored, "followsSite"),
          .before_at = parse_rfc3339(json::str(stored, "beforeAt")).value_or(WallTime()),
          .round_id = json::integer(stored, "roundId"),
          .backdated = parse_rfc3339(json::str(stored, "backdated"))};
}

Json WaveState::to_json() const {
  Json out;
  out["revision"] = revision;
  out["completeRevision"] = complete_revision;
  out["phase"] = kWavePhaseNames[static_cast<int>(phase)];
  out["round"] = round;
  out["wave"] = wave;
  out["waveBegan"] = format_rfc3339(wave_began);
  if (soak_began) out["soakBegan"] = format_rfc3339(*soak_began);
  if (!why_stopped.empty()) out["whyStopped"] = why_stopped;
  if (retried != WallTime()) out["retried"] = format_rfc3339(retried);
  if (round_id != 0) out["roundId"] = round_id;
  if (completed != WallTime()) out["completed"] = format_rfc3339(completed);
  if (!restored_revision.empty()) out["restoredRevision"] = restored_revision;
  return out;
}

WaveState WaveState::from_json(const Json& stored) {
  WaveState state{.revision = json::str(stored, "revision"),
                  .complete_revision = json::str(stored, "completeRevision"),
                  .round = json::integer(stored, "round"),
                  .wave = static_cast<size_t>(json::integer(stored, "wave")),
                  .wave_began = parse_rfc3339(json::str(stored, "waveBegan")).value_or(WallTime()),
                  .soak_began = parse_rfc3339(json::str(stored, "soakBegan")),
                  .why_stopped = json::str(stored, "whyStopped"),
                  .retried = parse_rfc3339(json::str(stored, "retried")).value_or(WallTime()),
                  .round_id = json::integer(stored, "roundId"),
                  .restored_revision = json::str(stored, "restoredRevision")};
  state.completed = parse_rfc3339(json::str(stored, "completed")).value_or(state.wave_began);  // An older hub has none.
  for (WavePhase phase : {WavePhase::kProgressing, WavePhase::kStopped})
    if (json::str(stored, "phase") == kWavePhaseNames[static_cast<int>(phase)]) state.phase = phase;
  return state;
}

}  // namespace skerry::fleet
