// A copy's state.json, as it is and with a correct checksum. What is accepted is written and read back unchanged.
#include <cassert>

#include "lib/crypto/sha256.h"
#include "node/replication/file_disk.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  replication::History{{{.number = 1}}, 1}.apply_step(std::string(data, data + size));
  auto file = json::parse_json(std::string(data, data + size));
  if (!file) return 0;
  (void)replication::state_from_json(*file);
  if (!file->is_object()) return 0;
  (*file)["sha256"] = crypt::sha256_hex(json::dump(json::find(*file, "state")));
  const auto state = replication::state_from_json(*file);
  if (!state) return 0;
  assert(state->size <= api::replication::kLargestVolume);
  const std::string text = json::dump(replication::state_to_json(*state));
  assert(replication::state_from_json(json::parse_json(text).value()).value() == *state);
  return 0;
}
