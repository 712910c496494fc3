// Any fleet.yaml and any options of Argo CD give objects or an Error.
#include <cstdint>

#include "delivery/render/render.h"
#include "lib/json/yaml.h"
#include "lib/tree/tree.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const tree::Tree files =
      tree::Tree::of({{"fleet.yaml", text}, {"a/a.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"}});
  (void)render::render(files, {.fleet = Json::object()});
  (void)render::render(files, {.target_namespace = "default", .fleet = {{"bundle", true}, {"file", "fleet.yaml"}}});
  if (const auto options = json::parse_yaml(text)) (void)render::render(files, {.argo_cd = *options});
  return 0;
}
