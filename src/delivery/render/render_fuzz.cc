// Manifests with variables give objects or an Error.
#include <cstdint>

#include "delivery/render/render.h"
#include "lib/tree/tree.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)render::render(tree::Tree::of({{"a.yaml", text}}),
                       {.variables = *json::parse_json(R"({"a":1,"b":{"c":"${a}","d":[]}})")});
  return 0;
}
