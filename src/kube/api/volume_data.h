// What the cluster records about the data in a volume of local-path (docs/workloads/storage.md).
//
// A node may write only the conditions of a claim. It reports a new state as the condition kInitialized; the server
// moves that into an annotation of the PersistentVolume and removes the condition.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::api::volume_data {

// A volume's state never decreases. Only a kNew volume may be created on its node without the user's consent.
enum class State { kNew, kCreated, kWritten };
const char* state_name(State state);
std::optional<State> parse_state(std::string_view name);

// The annotation, with the value "true", that a PersistentVolume gets on reaching a state. None is ever removed.
// Volumes that an older server provisioned have none.
const char* state_annotation(State state);
std::optional<State> state_of_volume(const Json& volume);

// Annotations of a claim. The value of kAcceptLoss names one occurrence of kUnavailable and has no effect on a later
// one.
inline constexpr const char* kAcceptLoss = "skerry.io/accept-data-loss";
// Their values identify a backup. On a holder pod (kube/api/volume_copy.h), kRestoring lists the claims whose earlier
// restore did not finish, separated by commas.
inline constexpr const char* kRestoring = "skerry.io/restoring";
inline constexpr const char* kRestoredFrom = "skerry.io/restored-from";

// Conditions of a claim. Each is either true or absent.
inline constexpr const char* kInitialized = "Initialized";  // The reason is the name of a State.
inline constexpr const char* kNotReplicated = "NotReplicated";
inline constexpr const char* kUnavailable = "DataUnavailable";  // A StatefulSet repeats it for its pods' claims.
// Reasons of kUnavailable. The node reports the first two, and the server the third.
inline constexpr const char* kLost = "DataLost";
inline constexpr const char* kRestoreIncomplete = "RestoreIncomplete";
inline constexpr const char* kBeingRestored = "Restoring";

// Why the containers of a pod wait while one of its claims has kUnavailable.
inline constexpr const char* kWaitingReason = "VolumeDataUnavailable";
// Part of the error with which a node refuses to restore into a volume that has files.
inline constexpr const char* kNotEmpty = "its volume is not empty";

bool is_being_restored(const Json& claim);
// The state according to the volume's annotation and the claim's condition. Unset if neither exists.
std::optional<State> recorded_state(const Json& volume, const Json& claim);

}  // namespace skerry::api::volume_data
