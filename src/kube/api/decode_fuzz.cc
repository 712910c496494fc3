#include "kube/api/decode.h"

#include <cstdlib>

#include "kube/api/catalog.h"
#include "kube/api/defaults.h"
#include "kube/api/validation.h"

// Any JSON decodes or is refused; what has been decoded decodes to itself, and may be defaulted and validated.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  auto object = json::parse_json({reinterpret_cast<const char*>(data), size});
  if (!object) return 0;
  // The kind chooses the resource, so that seeds stay valid when resources are added.
  const auto rows = api::Catalog::builtin();
  const auto named = std::ranges::find(rows, json::str(*object, "kind"), &api::Resource::kind);
  const api::Resource& row = named != rows.end() ? *named : rows[size % rows.size()];
  std::vector<std::string> warnings;
  if (!api::decode(row, *object, api::FieldValidation::kWarn, warnings)) return 0;
  Json again = *object;
  warnings.clear();
  if (!api::decode(row, again, api::FieldValidation::kWarn, warnings) || again != *object || !warnings.empty()) abort();
  if (!api::set_defaults(row, *object)) return 0;
  (void)api::validate_create(row, *object);
  (void)api::validate_update(row, *object, again);
  return 0;
}
