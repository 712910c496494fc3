#include "fleet/own_objects.h"

namespace skerry::fleet {

Result<api::ObjectPtr> apply_own(client::Client& client, const api::Gvr& gvr, const char* kind, const std::string& ns,
                                 const std::string& name, Json object) {
  object["apiVersion"] = gvr.api_version();
  object["kind"] = kind;
  object["metadata"]["name"] = name;
  api::Request request;
  request.verb = api::Verb::kPatch;
  request.patch_type = api::PatchType::kApply;
  request.gvr = gvr;
  request.ns = ns;
  request.name = name;
  request.options.field_manager = "skerry-fleet";
  request.options.force = true;
  request.body = std::move(object);
  return TRY(client.send(std::move(request))).object;
}

}  // namespace skerry::fleet
