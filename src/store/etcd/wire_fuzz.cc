// What etcd answers, as one answer and as the stream of a watch.
#include <cassert>

#include "store/etcd/log.h"
#include "store/etcd/wire.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (auto answer = json::parse_json(text)) {
    (void)etcd::State::parse(etcd::entry_in(*answer, 0).value);
    (void)etcd::error_of(400, *answer);
    assert(etcd::revision_in(*answer) >= 0);
  }
  (void)etcd::State::parse(text);
  (void)etcd::unstamp(text);
  assert(etcd::unstamp(etcd::stamp({0, text})).bytes == text);

  const etcd::Names names("/s");
  etcd::Assembler assembler(names);
  etcd::Messages messages;
  const auto take = [&](const Json& message) {
    return assembler.feed(message, [](const etcd::Written& written) {
      for (const etcd::Event& event : written.events) assert(event.now.written == written.head.written);
      (void)is_written(written.head, etcd::Manner::kQuiet);
      return Status();
    });
  };
  if (messages.feed(text.substr(0, size / 2), take)) (void)messages.feed(text.substr(size / 2), take);
  return 0;
}
