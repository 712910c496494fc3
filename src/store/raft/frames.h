// The bytes of a file of the log: frames, one for each batch, then zeros.
//
//     salt (8)  size (4)  CRC-32 (4)  version, what the batch has, its head, its entries
//
// A frame is synced before the next is written, so only the last can be torn. One that is not whole and has a whole one
// behind it was damaged later. The salt, a random number of the file, finds those: no value that a client has stored
// can pass for a frame.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "store/raft/log.h"

namespace skerry::raft {

// Where a frame goes.
struct FrameSpot {
  uint32_t segment = 0;
  uint64_t salt = 0;
  uint64_t offset = 0;
};

// `previous_bytes`: of the frames of the file before, told by a file's first. `places` gets those of the entries.
std::string encode_frame(const LogBatch& batch, FrameSpot spot, uint64_t previous_bytes, std::vector<LogPlace>& places);

struct Replayed {
  uint64_t bytes = 0;  // of whole frames
  uint64_t previous_bytes = 0;
  bool continued = false;
  uint64_t highest = 0;  // of the indexes in them
};
// InternalError: damaged, or of a later version.
Result<Replayed> replay_frames(std::string_view file, uint32_t segment, uint64_t salt, Log& log);

}  // namespace skerry::raft
