// Any answer of a webhook: a refusal has the code of an error, and only a mutating one is left with a patch.
#include "control/admission/review.h"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const auto answer = json::parse_json(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!answer) return 0;
  for (const char* version : {"v1", "v1beta1"})
    for (bool mutating : {false, true}) {
      const auto verdict = admission::read_review(*answer, version, "u", mutating);
      if (!verdict) continue;
      if (!verdict->patch.is_null() && !(mutating && verdict->patch.is_array())) abort();
      if (admission::denied("hook", verdict->result).http_code() < 400) abort();
    }
  return 0;
}
