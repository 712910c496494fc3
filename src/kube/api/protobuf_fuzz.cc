#include "kube/api/protobuf.h"

#include "kube/api/wire.h"

// The first byte chooses the type, the rest is its message; and once as a whole body.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  if (size < 2) return 0;
  std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto object = api::from_protobuf(bytes)) (void)api::to_protobuf(*object);
  auto types = api::all_schemas();
  const api::Schema& type = types[(data[0] * 256u + data[1]) % types.size()];
  if (auto object = api::decode_message(type, bytes.substr(2))) (void)api::encode_message(type, *object);
  return 0;
}
