#include "delivery/source/commit_summary.h"

#include <cassert>
#include <cstdint>

#include "lib/base/terminal_text.h"
#include "lib/base/user_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto summary = skerry::source::summarize_commit({reinterpret_cast<const char*>(data), size});
  for (const std::string& text : {summary.subject, summary.author}) {
    assert(text.size() <= 200);
    assert(skerry::decode_user_text("." + text));
    assert(skerry::escape_for_terminal(text) == text);
  }
  return 0;
}
