#include "kube/api/apply/encoded_fields.h"

// Two lines of fieldsV1. Whatever they are, what is read is written and read again as the same, and work on the text
// comes to what work on the sets does.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using api::FieldSet;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const size_t end = std::min(text.find('\n'), size);
  auto first = json::parse_json(text.substr(0, end)), second = json::parse_json(text.substr(std::min(end + 1, size)));
  auto a = FieldSet::parse(first.value_or(Json())), b = FieldSet::parse(second.value_or(Json()));
  if (!a || !b) return 0;
  a->member = b->member = false;  // a "." at the top says nothing
  const std::string encoded = a->encode();
  auto again = json::parse_json(encoded);
  if (!again || FieldSet::parse(*again).value() != *a) __builtin_trap();
  FieldSet left = *a, both = *a;
  left.subtract(*b);
  both.unite(*b);
  if (api::fields_without(encoded, *b) != (left.empty() ? "" : left.encode())) __builtin_trap();
  if (api::fields_with(encoded, *b) != both.encode()) __builtin_trap();
  (void)a->paths();
  return 0;
}
