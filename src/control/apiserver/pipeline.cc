#include "control/apiserver/pipeline.h"

#include <algorithm>

#include "control/apiserver/audit_trail.h"
#include "control/apiserver/built_in_crds.h"
#include "control/apiserver/usage/metrics_api.h"
#include "control/registry/list_snapshot.h"
#include "control/registry/messages.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/node.h"
#include "lib/base/log.h"

namespace skerry::apiserver {
namespace {

// As long as Kubernetes lets a write take.
constexpr std::chrono::seconds kWriteTime{34};

Error not_served() { return Error(Reason::kNotFound, "the server could not find the requested resource"); }

}  // namespace

void Pipeline::Passage::note(const admission::Attempt& attempt) const {
  warnings.add(attempt.warnings);
  if (record == nullptr) return;
  for (const auto& [key, value] : attempt.annotations) record->annotate(key, value);
}

Status Pipeline::catch_up(const api::Gvr* gvr) const {
  TRY(p_.registry.catch_up());
  // With the former schema of a CRD that has just changed, its new fields would be pruned.
  const api::ResourcePtr row = gvr != nullptr ? p_.catalog.find(*gvr) : nullptr;
  if (p_.settle_kinds && (!row || row->custom)) p_.settle_kinds();
  return {};
}

Status Pipeline::authorize(const api::Request& request, audit::Record* record) const {
  auth::Attributes attributes = auth::attributes_of(request);
  auth::Decision decision = p_.authorizer.authorize(attributes);
  if (record != nullptr) record->decided(decision);
  if (decision.allowed()) return {};
  return auth::denial(attributes, decision);
}

Result<api::ResourcePtr> Pipeline::row_of(const api::Request& request) const {
  api::ResourcePtr row = p_.catalog.find(request.gvr);
  if (!row) return not_served();
  if (!request.subresource.empty()) {
    const api::Subresource* sub = row->subresource(request.subresource);
    if (!sub || request.name.empty()) return not_served();
    if (!sub->allows(request.verb) && sub->extra_verbs.empty()) return registry::wrong_method();
  } else if (!row->allows(request.verb) && !row->custom) {  // the registry says why a custom kind takes no more
    return registry::wrong_method();
  }
  if (!row->namespaced && !request.ns.empty()) return not_served();
  bool across = request.name.empty() && (request.verb == api::Verb::kList || request.verb == api::Verb::kWatch);
  if (row->namespaced && request.ns.empty() && !across)
    return request.verb == api::Verb::kCreate || request.verb == api::Verb::kDeleteCollection ? registry::wrong_method()
                                                                                              : not_served();
  return row;
}

std::shared_ptr<audit::Record> Pipeline::record_of(const api::Request& request) const {
  if (p_.auditor == nullptr) return nullptr;
  return p_.auditor->begin(asked_in_process(request, p_.random.uuid(), p_.clock.now()));
}

Result<api::Response> Pipeline::handle(api::Request request, Warnings& warnings, audit::Record* record) {
  return handle(std::move(request), warnings, record, nullptr, nullptr);
}

Result<api::Response> Pipeline::handle(api::Request request, Warnings& warnings, audit::Record* record,
                                       registry::ListDelivery* delivery,
                                       std::optional<registry::DecidedWrite>* decided) {
  const Passage passage{warnings, record, due(), delivery, record == nullptr ? decided : nullptr};
  if (record == nullptr) return carry_out(std::move(request), passage);
  // A list that may fit into an audit event, perhaps without its managedFields, is needed whole.
  const bool logs_body = record->wanted().level >= audit::Level::kRequestResponse;
  if (delivery != nullptr && logs_body)
    delivery->max_whole_bytes = std::max(delivery->max_whole_bytes, 2 * audit::kMostEventBytes);
  const api::ResourcePtr row = p_.catalog.find(request.gvr);
  auto response = carry_out(std::move(request), passage);
  if (response && delivery != nullptr && delivery->snapshot) {
    record->answered(response->code);
    if (logs_body) record->annotate("audit.k8s.io/truncated", "true");
    return response;
  }
  record_response(*record, response, row.get(), p_.clock.now());
  return response;
}

Result<api::Response> Pipeline::carry_out(api::Request request, const Passage& passage) {
  audit::Record* const record = passage.record;
  try {
    TRY(authorize(request, record));
    if (const auto remote = p_.aggregation.apis().find(request.gvr.group, request.gvr.version))
      return p_.aggregation.call(remote->api, request);
    if (MetricsApi::serves(request.gvr.group, request.gvr.version)) return p_.metrics.answer(request);
    api::ResourcePtr row = TRY(row_of(request));
    if (record != nullptr) record_request(*record, request);
    if (request.subresource == "token" && request.gvr.resource == "serviceaccounts")
      return issue_token(request, passage);
    if (request.options.label_selector.starts_with(api::epoch_check::kSelector) && request.gvr == api::kNamespaces &&
        request.verb == api::Verb::kList && !api::node_of_user(request.user.name).empty() && epoch_check_)
      return answer_epoch_check(row, request, passage);
    if (!row->stored) {
      if (row->is("", "Binding")) return bind_legacy(std::move(request), passage);
      return answer_review(row, request, passage);
    }
    if (std::string name = crd_requested_by_helm(request); !name.empty()) {
      api::Request read;
      read.gvr = request.gvr;
      read.name = std::move(name);
      if (const auto existing = to_registry(row, std::move(read), passage)) {
        TRY(yield_to_helm(*existing->object, request));
        TRY(authorize(request));  // a create may have become an update
      }
    }
    return to_registry(row, std::move(request), passage);
  } catch (const std::exception& e) {
    LOG_ERROR("apiserver", "internal error: " << e.what());
    if (record != nullptr) record->panicked(e.what());
    return registry::internal_error_of(e);
  }
}

Result<api::Response> Pipeline::to_registry(const api::ResourcePtr& row, api::Request request, const Passage& passage) {
  registry::Hooks hooks;
  hooks.warn = [&](const std::vector<std::string>& texts) { passage.warnings.add(texts); };
  hooks.caught_up = true;
  hooks.delivery = passage.delivery;
  hooks.decided = passage.decided;
  if (request.verb == api::Verb::kGet) return p_.registry.execute(row, std::move(request), hooks);
  // The body goes to the registry; admission looks at the rest.
  Json body = std::move(request.body);
  api::Request asked = request;
  // ClaimReference needs the status of an export, which server-side apply drops.
  if (request.patch_type == api::PatchType::kApply && request.gvr == api::kPersistentVolumes)
    asked.body["status"] = json::find(body, "status");
  request.body = std::move(body);
  hooks.mutate = [&](api::Verb operation, Json& object, const Json* old, api::ManagedTexts managed) {
    return mutate({asked, *row, operation, &object, old, {}, managed}, object, passage);
  };
  hooks.validate = [&](api::Verb operation, const Json* object, const Json* old, api::ManagedTexts managed) {
    return validate({asked, *row, operation, object, old, {}, managed}, passage);
  };
  // As in Kubernetes, no webhook or policy can keep the objects of a deleted CRD.
  if (request.verb == api::Verb::kDeleteCollection && !request.may_wait && row->custom &&
      !row->allows(api::Verb::kCreate))
    hooks.validate = nullptr;
  hooks.authorize_create = [&]() {
    api::Request create = asked;
    create.verb = api::Verb::kCreate;
    return authorize(create);
  };
  return p_.registry.execute(row, std::move(request), hooks);
}

Result<api::Response> Pipeline::answer_epoch_check(const api::ResourcePtr& row, const api::Request& request,
                                                   Passage passage) {
  passage.delivery = nullptr;
  api::Response response = TRY(to_registry(row, request, passage));
  if (!response.list || response.list->items.size() != 1) return response;
  const std::string seen = request.options.label_selector.substr(api::epoch_check::kSelector.size());
  const api::epoch_check::Answer answer = TRY(epoch_check_(api::node_of_user(request.user.name), seen));
  auto list = std::make_shared<api::List>(*response.list);
  Json system = list->items[0]->json();
  Json& annotations = system["metadata"]["annotations"];
  annotations = Json::object();
  annotations[api::epoch_check::kEpoch] = answer.epoch;
  if (answer.lacks_writes) annotations[api::epoch_check::kLacksWrites] = "true";
  list->items[0] = api::Object::from_json(system);
  response.list = std::move(list);
  return response;
}

Status Pipeline::mutate(admission::Attempt attempt, Json& object, const Passage& passage) const {
  attempt.due = passage.due;
  Status admitted = p_.admission.mutate(attempt, object);
  passage.note(attempt);
  if (!admitted || !attempt.request.subresource.empty()) return admitted;
  static const Json none;
  return p_.rbac.check_write(attempt.request, object, attempt.existing ? *attempt.existing : none, p_.authorizer);
}

Status Pipeline::validate(admission::Attempt attempt, const Passage& passage) const {
  attempt.due = passage.due;
  Status admitted = p_.admission.validate(attempt);
  passage.note(attempt);
  return admitted;
}

Result<Json> Pipeline::admit_connection(const api::Request& request, Json options, Warnings& warnings,
                                        audit::Record* record) const {
  const api::ResourcePtr row = TRY(row_of(request));
  admission::Attempt attempt{request, *row, api::Verb::kOther, &options, nullptr, {}};
  attempt.due = due();
  const Status admitted = p_.admission.connect(attempt, options);
  Passage{warnings, record, attempt.due}.note(attempt);
  TRY(admitted);
  return options;
}

MonoTime Pipeline::due() const { return p_.clock.mono() + kWriteTime; }

// POST .../bindings is POST .../pods/<name>/binding by its older address.
Result<api::Response> Pipeline::bind_legacy(api::Request request, const Passage& passage) {
  request.name = json::str(request.body, {"metadata", "name"});
  if (request.name.empty()) return Error(Reason::kBadRequest, "name is required");
  request.gvr = api::kPods;
  request.subresource = "binding";
  return carry_out(std::move(request), passage);
}

Result<std::unique_ptr<registry::WatchStream>> Pipeline::watch(const api::Request& request,
                                                               std::function<void()> wake) {
  TRY(authorize(request));
  api::ResourcePtr row = TRY(row_of(request));
  if (!row->stored) return registry::wrong_method();
  return p_.registry.watch(row, request, std::move(wake));
}

}  // namespace skerry::apiserver
