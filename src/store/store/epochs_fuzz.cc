// No stored list and no node's observation breaks the parsers, and a list that grows stays readable.
#include <cstdint>
#include <cstdlib>

#include "store/store/epochs.h"

using namespace skerry::store;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const Epochs epochs = parse_epochs(text);
  if (const auto seen = parse_observation(text.substr(0, text.find(' ')))) {
    (void)contradicts(epochs, *seen);
    (void)was_restored_since(epochs, *seen);
  }
  if (parse_epochs(with_new_epoch(epochs, 1, 2)).empty()) abort();
  return 0;
}
