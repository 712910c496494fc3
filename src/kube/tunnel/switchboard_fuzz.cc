#include <cstddef>
#include <cstdint>
#include <memory>

#include "kube/tunnel/switchboard.h"

// As what a node says to a server that has called it three times, in two pieces.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry::tunnel;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto board =
      std::make_shared<Switchboard>(Switchboard::Owner{.has_news = [] {}, .heard = [](size_t, size_t) {}},
                                    std::make_shared<size_t>(Switchboard::kSpare));
  for (int i = 0; i < 3; ++i) board->call("", [](skerry::Result<uint32_t>) {});
  if (board->feed(bytes.substr(0, size / 2))) (void)board->feed(bytes.substr(size / 2));
  board->take(1000);
  board->end();
  return 0;
}
