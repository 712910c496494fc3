// The copier: a process of a node for one exec in a holder (kube/api/volume_copy.h, node/volumes/copies.h). It speaks
// on its standard input and output; what else it has to say goes to standard error.
//
// Saving snapshots (snapshot.h): it takes four steps, says a line after each, and waits for a byte before the next.
// It copies what it can while the pods run; freezes them and completes the snapshots; thaws them, and says for how many
// milliseconds they were frozen; says the sizes of the snapshots' tars. Those follow in portions, as below.
//
// If the first byte after the sizes is kAskForOffer, the tars are sent as in incremental/transfer.h instead.
//
// Taking a snapshot for the API is the first three steps, without waiting. It then says {takenNs, frozenMs}.
//
// Saving, for clients of earlier releases: it freezes the pods, packs the volumes into a file of the node that has no
// name, and says a line with the sizes of their tars. At the next byte that it is sent, which comes when all nodes have
// said so, it thaws, and says a line with the milliseconds that the pods were frozen. Each further byte is answered
// with the next kCopierPortion bytes of that file: nothing waits on the way while the other end is busy. It thaws, too,
// when its time is up, its input ends or the agent does.
//
// Restoring: it unpacks its input, locked into the volume, and says an empty line when all is on the disk.
#pragma once

#include <string>

namespace skerry::backup {

inline constexpr size_t kCopierPortion = 4 << 20;

// Returns the exit code. `order` is JSON: task, volumes [{path, claim, bytes}], note, freezeMs, and by task:
//   saving     freeze [cgroup.freeze files]
//   snapshots  for each volume, snapshot (a new directory) and image; asks and answers (the paths of two pipes: a byte
//              on the first is answered on the second with a line {freeze} or {error}); forBackup (for messages)
//   filling    only snapshot and path
//   restoring  asRoot, clears (the volume is emptied first)
int run_copier(const std::string& order);

}  // namespace skerry::backup
