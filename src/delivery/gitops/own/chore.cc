#include "delivery/gitops/own/chore.h"

#include "delivery/gitops/applications/names.h"

namespace skerry::gitops {

void Chore::start() {
  request();
  controller_.start();
}

Result<client::Outcome> Chore::reconcile(const client::Key&) {
  TRY(work_());
  return client::Outcome();
}

Status apply_own(client::Client& client, const api::Gvr& gvr, const char* kind, const std::string& name, Json object,
                 bool namespaced) {
  object["apiVersion"] = gvr.api_version();
  object["kind"] = kind;
  object["metadata"]["name"] = name;
  api::Request request;
  request.verb = api::Verb::kPatch;
  request.patch_type = api::PatchType::kApply;
  request.gvr = gvr;
  if (namespaced) request.ns = kAdministratorsNamespace;
  request.name = name;
  request.options.field_manager = "skerry-server";
  request.options.force = true;
  request.body = std::move(object);
  TRY(client.send(std::move(request)));
  return {};
}

}  // namespace skerry::gitops
