#include <cstddef>
#include <cstdint>

#include "node/sync/uplink/terms.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const skerry::WallTime now(skerry::seconds(1'800'000'000));
  if (const auto budget = skerry::agent::ByteBudget::parse(text)) (void)budget->beat_every();
  if (const auto hours = skerry::agent::CheapHours::parse(text)) (void)hours->next(now);
  return 0;
}
