#include "control/admission/change.h"

#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/stored_quantities.h"

namespace skerry::admission {
namespace {

// A status is all that is written to /status, and so on: what else was changed is as if it had not been.
void keep_what_is_not_written(const std::string& subresource, const Json& before, Json& after) {
  const bool of_status = subresource == "status" || subresource == "approval";
  const auto is_written = [&](const std::string& key) {
    return of_status ? key == "status" || key == "metadata" : key == "spec";
  };
  Json kept = before;
  for (const auto& [key, value] : before.items())
    if (is_written(key) && !after.contains(key)) kept.erase(key);
  for (auto& [key, value] : after.items())
    if (is_written(key)) kept[key] = std::move(value);
  after = std::move(kept);
}

Status bring_into_shape(const Attempt& attempt, const api::Resource& row, const Json& before, Json& object) {
  std::vector<std::string> unsaid;  // about unknown fields, which are not the client's
  if (const api::Subresource* own = own_kind(attempt)) {
    if (!own->schema) return {};
    const std::string group(own->group), version(own->version);
    return api::decode(*own->schema, group.empty() ? version : group + "/" + version, own->kind, object,
                       api::FieldValidation::kIgnore, unsaid);
  }
  TRY(api::decode(row, object, api::FieldValidation::kIgnore, unsaid));
  TRY(api::set_defaults(row, object));
  if (!attempt.request.subresource.empty()) keep_what_is_not_written(attempt.request.subresource, before, object);
  return {};
}

}  // namespace

const api::Subresource* own_kind(const Attempt& attempt) {
  const std::string& name = attempt.request.subresource;
  const api::Subresource* sub = name.empty() ? nullptr : attempt.row.subresource(name);
  return sub && sub->kind != attempt.row.kind ? sub : nullptr;
}

Result<bool> take_over(const Attempt& attempt, const api::Resource& shown_as, const Json& before, Json changed,
                       Json& object, const Convert& convert) {
  if (Status fits = bring_into_shape(attempt, shown_as, before, changed); !fits)
    return internal_error("Internal error occurred: " + fits.error().message);
  if (changed == before) return false;
  if (&shown_as == &attempt.row || own_kind(attempt)) object = std::move(changed);
  else object = TRY(convert(changed, shown_as, attempt.row));
  if (attempt.existing && !attempt.row.custom && !own_kind(attempt))
    api::keep_stored_quantities(*attempt.row.schema, *attempt.existing, object);
  return true;
}

}  // namespace skerry::admission
