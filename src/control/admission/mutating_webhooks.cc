// MutatingAdmissionWebhook: those whom a write concerns are asked one after the other, each about what the ones before
// it have made of the object.
#include <set>

#include "control/admission/change.h"
#include "control/admission/webhook_call.h"
#include "control/admission/webhook_time.h"
#include "kube/api/apply/managed_fields.h"
#include "lib/base/strings.h"
#include "lib/json/patch.h"

namespace skerry::admission {
namespace {

const api::Gvr& mutating_configurations() {
  static const api::Gvr gvr{"admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations"};
  return gvr;
}

// What is remembered from the first round to the second: who wants to see again what others changed after him.
struct Rounds {
  Json last{};                                    // the object as the webhooks left it
  std::set<const Webhook*> seen{};                // with reinvocationPolicy IfNeeded
  std::set<const Webhook*> once_more{};           // of these, whose object was changed since
  std::shared_ptr<const WebhookList> webhooks{};  // of the first round

  void changed() {
    once_more.merge(seen);
    seen.clear();
  }
};

// As in Kubernetes a webhook may change or remove metadata.managedFields; where it spoils them they stay as they were.
void take_over_managed(Attempt& attempt, const Json& list) {
  if (!attempt.managed.after || own_kind(attempt)) return;
  if (auto valid = api::check_managed(list)) *attempt.managed.after = std::move(*valid);
  else
    attempt.warnings.push_back(
        ".metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating "
        "admission controller; please fix your requests: " +
        valid.error().message);
}

class MutatingWebhooks final : public Plugin {
 public:
  MutatingWebhooks(const Reader& reader, WebhookParts parts)
      : source_(reader, mutating_configurations()), caller_(reader, std::move(parts)) {}

  std::string_view name() const override { return "MutatingAdmissionWebhook"; }
  bool sees_connections() const override { return true; }

  Status mutate(Attempt& attempt, Json& object) override { return run(attempt, &object); }

  // They hear of deletions, too, though there is nothing to change.
  Status validate(Attempt& attempt) override {
    return attempt.operation == api::Verb::kDelete ? run(attempt, nullptr) : Status();
  }

 private:
  Status run(Attempt& attempt, Json* object) const {
    auto& note = attempt.notes[this];
    if (attempt.round == 0) {
      auto webhooks = source_.now();
      if (!webhooks || is_without_webhooks(attempt)) return {};
      auto rounds = std::make_shared<Rounds>();
      rounds->webhooks = std::move(webhooks);
      note = std::move(rounds);
    }
    if (!note) return {};
    Rounds& rounds = *static_cast<Rounds*>(note.get());
    if (attempt.round > 0 && object && *object != rounds.last) rounds.changed();
    for (size_t i = 0; i < rounds.webhooks->size(); ++i)
      if (attempt.round == 0 || rounds.once_more.contains(&(*rounds.webhooks)[i]))
        TRY(run_one(attempt, object, rounds, i));
    if (object && !(rounds.seen.empty() && rounds.once_more.empty())) rounds.last = *object;
    return {};
  }

  Status run_one(Attempt& attempt, Json* object, Rounds& rounds, size_t index) const {
    const Webhook& webhook = (*rounds.webhooks)[index];
    auto question = TRY(caller_.question_for(attempt, webhook, index));
    if (!question) return {};
    const std::string place =
        "mutation.webhook.admission.k8s.io/round_" + std::to_string(attempt.round) + "_index_" + std::to_string(index);
    Json note = {{"configuration", webhook.configuration}, {"webhook", webhook.name()}, {"mutated", false}};
    attempt.annotations[place] = json::dump(note);
    const WebhookTime waiting{};
    const auto verdict = TRY(caller_.ask(*question, true, attempt.due));
    bool changed = false;
    if (!verdict) {
      attempt.annotations["failed-open." + place] = webhook.name();
    } else {
      note_answer(attempt, webhook, *verdict);
      if (!verdict->allowed) return denied(webhook.name(), verdict->result);
      if (!verdict->patch.is_null()) {
        changed = TRY(apply(attempt, object, *question, verdict->patch));
        note["mutated"] = changed;
        attempt.annotations[place] = json::dump(note);
        note.erase("mutated");
        note["patch"] = verdict->patch;
        note["patchType"] = "JSONPatch";
        attempt.annotations["patch." + place.substr(place.find('.') + 1)] = json::dump(note);
      }
    }
    if (changed) {
      rounds.changed();
      attempt.again = true;
    }
    if (json::str(webhook.config, "reinvocationPolicy") == "IfNeeded") rounds.seen.insert(&webhook);
    return {};
  }

  // True if the object is another one now.
  Result<bool> apply(Attempt& attempt, Json* object, Question& question, const Json& patch) const {
    const auto inside = [](const std::string& what) { return internal_error("Internal error occurred: " + what); };
    if (!object || !question.object)
      return inside("admission webhook " + in_quotes(question.webhook->name()) +
                    " attempted to modify the object, which is not supported for this operation");
    auto patched = json::apply_json_patch(*question.object, patch);
    if (!patched) return inside(patched.error().message);
    if (const Json managed = api::take_managed(*patched); managed != api::take_managed(*question.object))
      take_over_managed(attempt, managed);
    return take_over(attempt, *question.row, *question.object, std::move(*patched), *object, caller_.parts().convert);
  }

  const WebhookSource source_;
  const WebhookCaller caller_;
};

}  // namespace

std::unique_ptr<Plugin> make_mutating_webhooks(const Reader& reader, WebhookParts parts) {
  return std::make_unique<MutatingWebhooks>(reader, std::move(parts));
}

}  // namespace skerry::admission
