// A list of objects in JSON. Whatever they say, they are resolved, and what is planned can be translated.
#include "net/gateway/resolve.h"
#include "net/gateway/translate.h"

using namespace skerry;
using namespace skerry::gateway;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto objects = json::parse_json({reinterpret_cast<const char*>(data), size});
  if (!objects) return 0;
  World world;
  for (const Json& object : json::array_or_empty(*objects)) world.items.push_back({{}, object});
  world.check_certificate = [](const Json&) { return Status(); };
  world.find = [](const api::Gvr&, const std::string&) {
    return *json::parse_json(R"({"spec": {"ports": [{"name": "tcp-80", "port": 80, "nodePort": 30080}]}})");
  };
  ingress::Translation made;
  for (const Served& served : resolve(world, {}).served) translate(served.plan, Json(), made);
  translate(*objects, Json(), made);
  return 0;
}
