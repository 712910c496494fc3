// The copier: a process of a node for one exec in a holder (kube/api/volume_copy.h, node/volumes/copies.h). It speaks
// on its standard input and output; what else it has to say goes to standard error.
//
// Saving: it freezes the pods, packs the volumes into a file of the node that has no name, and says a line with the
// sizes of their tars. At the next byte that it is sent, which comes when all nodes have said so, it thaws, and says a
// line with the milliseconds that the pods were frozen. Each further byte is answered with the next kCopierPortion
// bytes of that file: nothing waits on the way while the other end is busy. It thaws, too, when its time is up, its
// input ends or the agent does.
//
// Restoring: it unpacks its input, locked into the volume, and says an empty line when all is on the disk.
#pragma once

#include <string>

namespace skerry::backup {

inline constexpr size_t kCopierPortion = 4 << 20;

// `order`: JSON: saves, volumes [{path, claim, bytes}], note, freeze [files], freezeMs, asRoot, clears (the volume is
// emptied before it is restored). The exit code.
int run_copier(const std::string& order);

}  // namespace skerry::backup
