// The history of a store as a list of epochs, which shows whether it has lost writes that somebody has seen.
//
// Revisions alone cannot show that, because a store that starts from an old disk image gives them out again. So each
// start of a single server and each new Raft leader adds an epoch with a random ID. The list is an ordinary value,
// which snapshots and earlier versions carry along. An epoch that was not recorded hides a loss.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/store/store.h"

namespace skerry::store {

inline constexpr char kEpochsKey[] = "/skerry/epochs";

// No durable write has a revision above `last_write` and up to `start`.
struct Epoch {
  int64_t id = 0;
  int64_t last_write = 0;  // before this epoch
  int64_t start = 0;       // No higher revision was given out before this epoch.
  // Each restore changes it, also one by an earlier version. It is the ID of the Raft cluster or, for a single server,
  // the revision that the last restore jumped to.
  int64_t origin = 0;
};
using Epochs = std::vector<Epoch>;  // The latest is last.

// What somebody has seen of a store.
struct Observation {
  int64_t epoch_id = 0, epoch_start = 0;
  int64_t revision = 0;    // One that the store had reached before that epoch ended.
  int64_t last_write = 0;  // The latest durable write, which may be of a later epoch.
};

Epochs parse_epochs(std::string_view text);  // Empty if it is malformed.
// From its four numbers, separated by dots.
std::optional<Observation> parse_observation(std::string_view text);
// The next value of kEpochsKey, without the oldest epochs if there are many.
std::string with_new_epoch(Epochs epochs, int64_t last_write, int64_t start, int64_t origin = 0);

// Whether the epochs prove that their store has another history than the one that was seen.
bool contradicts(const Epochs& epochs, const Observation& seen);
bool was_restored_since(const Epochs& epochs, const Observation& seen);
// Whether a loss that was found in the epoch `lacking_id` is not undone. A server that resumes from a snapshot of its
// memory begins no epoch, so its later writes hide the loss from contradicts().
bool is_still_lost(const Epochs& epochs, const Observation& seen, int64_t lacking_id);

Result<Epochs> epochs_of(Store& store);
Result<Epochs> epochs_in_file(const std::string& path);
// The newest revision in a member's store, without the heartbeats of a flush of which it has only the first parts.
Result<int64_t> last_complete_write(const std::string& path);
// For a single server's store at `path`, before its first write. `accept_loss` replaces an unreadable list.
Status begin_epoch(Store& store, const std::string& path, bool accept_loss = false);

}  // namespace skerry::store
