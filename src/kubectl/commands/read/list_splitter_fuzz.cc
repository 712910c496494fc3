#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "kubectl/commands/read/list_splitter.h"

// However the text is split, it is accepted exactly if it is JSON.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  kubectl::ListSplitter splitter(size % 8, [](const Json&) { return Status(); });
  const bool accepted =
      splitter.feed(text.substr(0, size / 2)) && splitter.feed(text.substr(size / 2)) && splitter.finish();
  if (accepted != json::parse_json(text).has_value()) std::abort();
  return 0;
}
