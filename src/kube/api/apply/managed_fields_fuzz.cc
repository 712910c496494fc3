// Any object with the managedFields that a client sent. They are stored as text and found again by scanning it, which
// must give what parsing gives.
#include "kube/api/apply/managed_fields.h"

#include <cassert>
#include <cstdint>

#include "kube/api/object.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  auto object = json::parse_json({reinterpret_cast<const char*>(data), size});
  if (!object || !json::find(*object, "metadata").is_object()) return 0;
  (*object)["metadata"]["name"] = "x";
  const auto managed = api::check_managed(api::take_managed(*object));
  if (!managed) return 0;
  assert(api::same_managed(api::encode_managed(api::read_managed(*managed)), *managed));
  const std::string text = api::encode_object(*object, *managed);
  assert(json::parse_json(text));
  assert(api::parse_without_managed(text).value() == json::parse_json(json::dump(*object)).value());
  return 0;
}
