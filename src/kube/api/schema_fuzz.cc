#include "kube/api/schema_builder.h"

#include <cstdlib>

#include "kube/api/schema_defaults.h"
#include "kube/api/schema_validation.h"
#include "kube/api/structural.h"

// Two lines: any schema, and an object. What is found structural can be built, unless it is too large; what is built
// judges any object.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const size_t end = text.find('\n');
  auto openapi = json::parse_json(text.substr(0, end));
  if (!openapi) return 0;
  api::FieldErrors errors;
  api::validate_structural(errors, "s", *openapi);
  auto schema = api::build_schema(*openapi);
  if (!schema) {
    if (errors.empty() && schema.error().message.find("too large") == std::string::npos) abort();
    return 0;
  }
  if (end == text.npos) return 0;
  auto object = json::parse_json(text.substr(end + 1));
  if (!object) return 0;
  if (!api::set_schema_defaults(**schema, *object)) return 0;
  Json again = *object;
  if (!api::set_schema_defaults(**schema, again) || again != *object) abort();
  api::FieldErrors found;
  api::validate_schema(found, **schema, *object, nullptr);
  api::validate_schema(found, **schema, *object, &again);
  return 0;
}
