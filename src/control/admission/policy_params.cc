#include "control/admission/policy_params.h"

#include "kube/api/custom_kind.h"
#include "kube/api/selector.h"

namespace skerry::admission {
namespace {

Error wrong_params(std::string what) { return Error(Reason::kInvalid, std::move(what)); }

// The row in whose form the objects are kept.
const api::Resource& keeper(const api::Resource& row) {
  if (row.stored_as != nullptr) return *row.stored_as;
  return row.custom != nullptr && row.custom->stored ? *row.custom->stored : row;
}

}  // namespace

Result<api::ResourcePtr> param_row(const Json& param_kind, const api::Catalog& catalog) {
  const std::string api_version = json::str(param_kind, "apiVersion"), kind = json::str(param_kind, "kind");
  if (api::ResourcePtr row = catalog.find_kind(api_version, kind); row && row->stored) return row;
  const std::string path = api_version.find('/') == std::string::npos ? "/" + api_version : api_version;
  return wrong_params("failed to find resource referenced by paramKind: '" + path + ", Kind=" + kind + "'");
}

Result<Params> params_of(const Json& param_kind, const Json& param_ref, const std::string& ns,
                         const PolicyParts& parts) {
  if (param_kind.is_null() || param_ref.is_null()) return Params{.stored = {nullptr}};
  const api::ResourcePtr row = TRY(param_row(param_kind, parts.catalog));
  const api::Resource& kept = keeper(*row);
  std::string where = json::str(param_ref, "namespace");
  if (!row->namespaced && !where.empty())
    return wrong_params("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
  if (row->namespaced && where.empty()) where = ns;
  if (row->namespaced && where.empty())
    return wrong_params("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");

  std::vector<api::ObjectPtr> found;
  if (const std::string name = json::str(param_ref, "name"); !name.empty()) {
    if (api::ObjectPtr one = parts.reader.find(kept.gvr(), where, name)) found.push_back(std::move(one));
  } else {
    const auto selector = TRY(api::LabelSelector::from_json(json::find(param_ref, "selector")));
    for (api::ObjectPtr& one : parts.reader.list(kept.gvr(), where))
      if (selector.matches(one->meta().labels)) found.push_back(std::move(one));
  }
  if (found.empty() && json::str(param_ref, "parameterNotFoundAction") == "Deny")
    return wrong_params("no params found for policy binding with `Deny` parameterNotFoundAction");
  return Params{row, std::move(found)};
}

Result<Json> one_of(const Params& params, const api::ObjectPtr& stored, const PolicyParts& parts) {
  if (!stored) return Json();
  return TRY(parts.show(*params.row, stored))->json();
}

}  // namespace skerry::admission
