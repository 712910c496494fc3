// Any JSON object in the API's other encodings. The protobuf that we write can be read, and a second trip changes
// nothing.
#include "kube/api/transcode.h"

#include <cassert>
#include <cstdint>

#include "kube/api/protobuf.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)api::transcode(text, api::Encoding::kJson, api::Encoding::kJson);
  const auto bytes = api::transcode(text, api::Encoding::kJson, api::Encoding::kProtobuf);
  if (!bytes) return 0;
  const auto object = api::from_protobuf(*bytes);
  assert(object);
  const auto again = api::to_protobuf(*object);
  assert(again && api::from_protobuf(*again).value() == *object);
  return 0;
}
