// Tables of admission policies and of devices.
#include "kube/api/kinds.h"
#include "kube/api/table_rows.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr Column kValidatingPolicy[] = {kName, {"Validations", "integer"}, {"ParamKind"}, {"Age"}};
constexpr Column kMutatingPolicy[] = {kName, {"Mutations", "integer"}, {"ParamKind"}, {"Age"}};
void admission_policy_row(const Json& o, WallTime now, Json& cells) {
  const Json& spec = json::find(o, "spec");
  const Json& kind = json::find(spec, "paramKind");
  cells = {name_of(o), list_of(spec, "validations").size() + list_of(spec, "mutations").size(),
           kind.is_null() ? "<unset>" : json::str(kind, "apiVersion") + "/" + json::str(kind, "kind"), age_of(o, now)};
}

constexpr Column kPolicyBinding[] = {kName, {"PolicyName"}, {"ParamRef"}, {"Age"}};
void policy_binding_row(const Json& o, WallTime now, Json& cells) {
  const Json& ref = json::find(o, {"spec", "paramRef"});
  const std::string params = ref.contains("name") ? json::str(ref, "namespace", "*") + "/" + json::str(ref, "name")
                             : ref.contains("selector") ? selector_text(json::find(ref, "selector"))
                                                        : "<unset>";
  cells = {name_of(o), json::str(o, {"spec", "policyName"}), params, age_of(o, now)};
}

constexpr Column kDeviceClaim[] = {kName, {"State"}, {"Age"}};
void device_claim_row(const Json& o, WallTime now, Json& cells) {
  std::vector<std::string> states;
  if (json::find(o, {"metadata", "deletionTimestamp"}).is_string()) states.push_back("deleted");
  if (json::find(o, {"status", "allocation"}).is_object()) states.push_back("allocated");
  if (!json::find(o, {"status", "reservedFor"}).empty()) states.push_back("reserved");
  cells = {name_of(o), states.empty() ? "pending" : join(states, ","), age_of(o, now)};
}

constexpr Column kDeviceSlice[] = {kName, {"Node"}, {"Driver"}, {"Pool"}, {"Age"}};
void device_slice_row(const Json& o, WallTime now, Json& cells) {
  cells = {name_of(o), json::str(o, {"spec", "nodeName"}), json::str(o, {"spec", "driver"}),
           json::str(o, {"spec", "pool", "name"}), age_of(o, now)};
}

}  // namespace

constinit const Table validating_policy_table = {kValidatingPolicy, admission_policy_row};
constinit const Table mutating_policy_table = {kMutatingPolicy, admission_policy_row};
constinit const Table policy_binding_table = {kPolicyBinding, policy_binding_row};
constinit const Table device_claim_table = {kDeviceClaim, device_claim_row};
constinit const Table device_slice_table = {kDeviceSlice, device_slice_row};

}  // namespace skerry::api
