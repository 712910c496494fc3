// LocalApi: from a request that writes to a change of the Site.
#include "control/apiserver/media.h"
#include "control/registry/messages.h"
#include "kube/api/apply/merge.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/stored_quantities.h"
#include "kube/api/strategic_merge.h"
#include "kube/api/validation.h"
#include "kube/kubeconfig/proof.h"
#include "lib/json/patch.h"
#include "ops/local_api/local_api.h"
#include "ops/local_api/rights.h"

namespace skerry::app {
namespace {

// What a PUT or PATCH makes of `current`. An apply only adds and changes: who owns what is not known here.
Result<Json> asked_for(const http::Request& request, const api::Schema& schema, const Json& current) {
  const std::string_view type = request.headers.get("Content-Type");
  if (request.method == "PUT") return TRY(apiserver::decode_body(type, request.body)).value;
  const api::PatchType kind = TRY(apiserver::patch_type(type));
  if (kind == api::PatchType::kApply) {
    const Json config = TRY(apiserver::decode_applied(request.body)).value;
    if (const auto faults = api::faults_of(api::MergeType(schema), config); !faults.empty())
      return Error(Reason::kBadRequest, faults[0]);
    return api::merge(api::MergeType(schema), current, config);
  }
  const Json patch = TRY(json::parse_json(request.body));
  if (kind == api::PatchType::kJson) return json::apply_json_patch(current, patch);
  if (kind == api::PatchType::kMerge) return json::apply_merge_patch(current, patch);
  return api::apply_strategic_merge(&schema, current, patch);
}

// As far as the server's road goes without admission: decoded, with defaults, valid.
Result<Json> written_on_site(const http::Request& request, const apiserver::Route& route, const api::Options& options,
                             const api::Resource& row, const Json& before) {
  const api::Subresource* scale = route.subresource.empty() ? nullptr : row.subresource("scale");
  Json after =
      TRY(asked_for(request, scale ? *scale->schema : *row.schema, scale ? scale_of_workload(before) : before));
  if (!json::find(after, "metadata").is_object()) return Error(Reason::kBadRequest, "the object has no metadata");
  const std::string version = json::str(after, {"metadata", "resourceVersion"});
  if (!version.empty() && version != json::str(before, {"metadata", "resourceVersion"}))
    return registry::stale(row, route.name);
  if (scale) {
    const Json replicas = json::find(after, {"spec", "replicas"});
    (after = before)["spec"]["replicas"] = replicas.is_null() ? Json(0) : replicas;
  }
  std::vector<std::string> warnings;
  TRY(api::decode(row, after, TRY(api::parse_field_validation(options.field_validation)), warnings));
  TRY(api::set_defaults(row, after));
  api::keep_stored_quantities(*row.schema, before, after);
  Json& metadata = after["metadata"];
  metadata.erase("managedFields");
  for (const char* key : {"namespace", "uid", "creationTimestamp", "generation", "resourceVersion"})
    if (const Json& value = json::find(before, {"metadata", key}); !value.is_null()) metadata[key] = value;
  if (before.contains("status")) after["status"] = before["status"];
  TRY(api::validate_update(row, after, before));
  return after;
}

}  // namespace

Json scale_of_workload(const Json& workload) {
  Json scale;
  scale["apiVersion"] = "autoscaling/v1";
  scale["kind"] = "Scale";
  for (const char* key : {"name", "namespace", "uid", "resourceVersion"})
    scale["metadata"][key] = json::str(workload, {"metadata", key});
  for (const char* part : {"spec", "status"}) scale[part]["replicas"] = json::integer(workload, {part, "replicas"});
  return scale;
}

Result<api::ObjectPtr> LocalApi::write(const http::Request& request, http::ResponseWriter& writer, const Person& person,
                                       const apiserver::Route& route, api::Options options, const api::Resource& row) {
  const bool deletes = route.verb == api::Verb::kDelete && route.gvr == api::kPods;
  const bool changes = (route.verb == api::Verb::kPatch || route.verb == api::Verb::kUpdate) &&
                       (onsite::is_workload(route.gvr) || route.gvr == api::kConfigMaps);
  if (site_ == nullptr || !(deletes || changes))
    return Error(
        Reason::kMethodNotAllowed,
        "node " + node_ + " is answering from its local API, " +
            (site_ != nullptr ? "and can only change its workloads and their configmaps, and delete pods: other"
                              : "which is read-only:") +
            " changes need the server");
  std::lock_guard turn(write_turn_);
  apiserver::Route one = route;
  one.verb = api::Verb::kGet;
  const api::ObjectPtr object = TRY(read_copies(row, one, options, copies(route.gvr))).object;
  onsite::Change change;
  change.by = person.certificate.empty() ? "root" : person.user.name;
  change.certificate = person.certificate;
  change.unlimited = person.root || auth::in_group(person.user, "system:masters");
  api::ObjectPtr result = object;
  if (deletes) {
    if (!request.body.empty())
      TRY(apiserver::apply_delete_options(
          TRY(apiserver::decode_body(request.headers.get("Content-Type"), request.body)).value, options));
    if (!options.precondition_uid.empty() && options.precondition_uid != object->meta().uid)
      return registry::stale(row, route.name);
    if (options.dry_run || site_->end_own(object->meta().uid)) return object;
    TRY(site_->propose_deletion(change, object->meta()));
  } else {
    const Json before = object->json(), after = TRY(written_on_site(request, route, options, row, before));
    TRY(site_->propose(change, route.gvr, before, after));
    result = api::Object::from_json(after);
    if (options.dry_run || change.fields.empty()) return result;
  }
  if (!person.certificate.empty()) {
    change.signature = request.headers.get(kubeconfig::kSignatureHeader);
    if (!kubeconfig::is_signed(change.certificate, kubeconfig::kToChange, change.digest(), change.signature)) {
      writer.headers().set(kubeconfig::kSignHeader, change.digest());
      writer.send(428, "text/plain", std::string("the change has to be signed\n"));
      return api::ObjectPtr();
    }
  }
  TRY(site_->take(std::move(change)));
  const std::string whose = deletes ? ""
                            : person.certificate.empty()
                                ? " if " + onsite::root_of(node_).name + " may do it, or an administrator accepts it"
                                : " if you may do it then";
  writer.headers().add("Warning", "299 - \"done on node " + node_ +
                                      "; the change is merged into the cluster when the server is reachable" + whose +
                                      "\"");
  return result;
}

}  // namespace skerry::app
