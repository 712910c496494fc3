#include "ops/replace/deed.h"
#include "ops/replace/rows.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace estate = skerry::estate;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto code = estate::parse_code(text); code && !estate::parse_code(*code)) __builtin_trap();
  if (const auto deed = estate::Deed::parse(text); deed && deed->is_by(deed->key + "x")) __builtin_trap();
  (void)estate::Statement::read(text);
  (void)estate::read_rows(text, [](auto&, auto&, auto) { return skerry::Status(); });
  return 0;
}
