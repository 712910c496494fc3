#include "kube/lan_discovery/packet.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace lan = skerry::lan;
  if (auto packet = lan::decode({reinterpret_cast<const char*>(data), size})) {
    const std::string again = lan::encode(*packet);
    if (again.size() > lan::kQuestionBytes || lan::decode(again) != packet) __builtin_trap();
  }
  return 0;
}
