#include "control/admission/webhook_call.h"

#include <algorithm>

#include "control/admission/change.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

// As Kubernetes has InternalError.
Error failed_inside(const std::string& what) {
  Error error = internal_error("Internal error occurred: " + what);
  auto details = std::make_shared<ErrorDetails>();
  details->causes.push_back({"", what, ""});
  error.details = std::move(details);
  return error;
}

bool may_be_tried(const Webhook& webhook) {
  const std::string effects = json::str(webhook.config, "sideEffects");
  return effects == "None" || effects == "NoneOnDryRun";
}

}  // namespace

std::shared_ptr<const WebhookList> WebhookSource::now() const {
  std::vector<api::ObjectPtr> configurations = reader_.list(gvr_, "");
  if (configurations.empty()) return nullptr;
  auto read = read_.lock();
  if (read->webhooks && read->configurations == configurations) return read->webhooks;
  auto webhooks = std::make_shared<WebhookList>();
  for (const api::ObjectPtr& object : configurations) {
    const Json configuration = object->json();
    for (const Json& config : json::list_of(configuration, "webhooks"))
      webhooks->push_back({object->meta().name, config, MatchConditions(json::find(config, "matchConditions"))});
  }
  read->configurations = std::move(configurations);
  read->webhooks = webhooks;
  return webhooks;
}

bool is_without_webhooks(const Attempt& attempt) {
  return is_exempt(attempt) || (!attempt.request.may_wait && attempt.request.user.name == "system:apiserver");
}

void note_answer(Attempt& attempt, const Webhook& webhook, const Verdict& verdict) {
  attempt.warnings.insert(attempt.warnings.end(), verdict.warnings.begin(), verdict.warnings.end());
  for (const auto& [key, value] : verdict.annotations) attempt.annotations[webhook.name() + "/" + key] = value;
}

Result<std::optional<Question>> WebhookCaller::question_for(const Attempt& attempt, const Webhook& webhook,
                                                            size_t index) const {
  const api::ResourcePtr row = TRY(match(attempt, webhook.config, parts_.catalog, reader_));
  if (!row) return {std::nullopt};
  Question question{&webhook, index, row, {}, {}, {}};
  auto shown = [&](const Json* object, std::string_view managed) -> Result<std::optional<Json>> {
    if (!object) return {std::nullopt};
    if (own_kind(attempt)) return {*object};
    Json form = row.get() == &attempt.row ? *object : TRY(parts_.convert(*object, attempt.row, *row));
    if (!managed.empty()) form["metadata"]["managedFields"] = TRY(json::parse_json(managed));
    return {std::move(form)};
  };
  question.object = TRY(shown(attempt.object, attempt.managed.after ? *attempt.managed.after : std::string_view()));
  question.existing = TRY(shown(attempt.existing, attempt.managed.before));
  Subject subject(attempt, parts_.authorizer, *row, question.object ? &*question.object : nullptr,
                  question.existing ? &*question.existing : nullptr);
  if (!webhook.conditions.empty()) {
    const auto meant = webhook.conditions.match(subject);
    if (!meant && json::str(webhook.config, "failurePolicy") != "Ignore") return refuse(attempt, meant.error().message);
    if (!meant || !*meant) return {std::nullopt};
  }
  question.request = subject.request();
  return {std::move(question)};
}

Result<Verdict> WebhookCaller::call(const Question& question, bool mutating, std::chrono::seconds timeout) const {
  const std::string version = review_version(json::find(question.webhook->config, "admissionReviewVersions"));
  if (version.empty())
    return Error(Reason::kServiceUnavailable,
                 "could not create admission objects: webhook does not accept known AdmissionReview versions (v1, "
                 "v1beta1)");
  const std::string uid = parts_.random.uuid();
  const Json review = make_review(version, uid, question.request, question.object ? &*question.object : nullptr,
                                  question.existing ? &*question.existing : nullptr);
  auto answer = parts_.call(json::find(question.webhook->config, "clientConfig"), review, timeout);
  if (answer) return read_review(*answer, version, uid, mutating);
  if (!answer.error().is(Reason::kTooManyRequests)) answer.error().message.insert(0, "failed to call webhook: ");
  return answer.error();
}

Result<std::optional<Verdict>> WebhookCaller::ask(const Question& question, bool mutating, MonoTime due) const {
  const Webhook& webhook = *question.webhook;
  if (json::boolean(question.request, "dryRun") && !may_be_tried(webhook))
    return Error(Reason::kBadRequest, "admission webhook " + in_quotes(webhook.name()) + " does not support dry run");
  const auto left = std::chrono::ceil<std::chrono::seconds>(due - SystemClock().mono());
  if (left.count() <= 0) return Error(Reason::kTimeout, "request did not complete within requested timeout");
  const std::chrono::seconds timeout(json::integer(webhook.config, "timeoutSeconds", 10));
  auto verdict = call(question, mutating, std::min(left, timeout));
  if (verdict) return {std::move(*verdict)};
  // Nobody was asked, as too many wait already: the client comes again.
  if (verdict.error().is(Reason::kTooManyRequests)) return verdict.error();
  // The shutdown cancels calls. The webhook has not failed, so failurePolicy Ignore must not let the request pass.
  TRY(check_not_shutting_down());
  const std::string what = "failed calling webhook " + in_quotes(webhook.name()) + ": " + verdict.error().message;
  if (json::str(webhook.config, "failurePolicy") != "Ignore") return failed_inside(what);
  LOG_WARN("admission", what << " (ignored, as its failurePolicy says)");
  return {std::nullopt};
}

}  // namespace skerry::admission
