// ValidatingAdmissionWebhook: all that a write concerns are asked at the same time.
#include "control/admission/webhook_call.h"
#include "control/admission/webhook_time.h"
#include "lib/base/for_all.h"

namespace skerry::admission {
namespace {

const api::Gvr& validating_configurations() {
  static const api::Gvr gvr{"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"};
  return gvr;
}

class ValidatingWebhooks final : public Plugin {
 public:
  ValidatingWebhooks(const Reader& reader, WebhookParts parts)
      : source_(reader, validating_configurations()), caller_(reader, std::move(parts)) {}

  std::string_view name() const override { return "ValidatingAdmissionWebhook"; }
  bool sees_connections() const override { return true; }

  Status validate(Attempt& attempt) override {
    const auto webhooks = source_.now();
    if (!webhooks || is_without_webhooks(attempt)) return {};
    std::vector<Question> questions;
    for (size_t i = 0; i < webhooks->size(); ++i)
      if (auto question = TRY(caller_.question_for(attempt, (*webhooks)[i], i)))
        questions.push_back(std::move(*question));
    if (questions.empty()) return {};

    std::vector<Result<std::optional<Verdict>>> answers(questions.size(), std::optional<Verdict>());
    const WebhookTime waiting{};
    for_all(caller_.parts().executor, questions.size(),
            [&](size_t i) { answers[i] = caller_.ask(questions[i], false, attempt.due); });
    Status outcome;
    for (size_t i = 0; i < questions.size(); ++i)
      if (Status one = judge(attempt, questions[i], answers[i]); !one && outcome) outcome = one.error();
    return outcome;
  }

 private:
  static Status judge(Attempt& attempt, const Question& question, const Result<std::optional<Verdict>>& answer) {
    const Webhook& webhook = *question.webhook;
    if (!answer) return answer.error();
    if (!*answer) {
      attempt.annotations["failed-open.validating.webhook.admission.k8s.io/round_0_index_" +
                          std::to_string(question.index)] = webhook.name();
      return {};
    }
    const Verdict& verdict = **answer;
    note_answer(attempt, webhook, verdict);
    return verdict.allowed ? Status() : denied(webhook.name(), verdict.result);
  }

  const WebhookSource source_;
  const WebhookCaller caller_;
};

}  // namespace

std::unique_ptr<Plugin> make_validating_webhooks(const Reader& reader, WebhookParts parts) {
  return std::make_unique<ValidatingWebhooks>(reader, std::move(parts));
}

}  // namespace skerry::admission
