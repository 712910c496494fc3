// What mutating and validating webhooks have alike: which there are, whom a write concerns, and asking one of them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/admission/expressions.h"
#include "control/admission/match.h"
#include "control/admission/plugins.h"
#include "control/admission/review.h"
#include "lib/base/guarded.h"

namespace skerry::admission {

// One webhook of a configuration.
struct Webhook {
  std::string configuration{};
  Json config{};
  MatchConditions conditions{};

  std::string name() const { return json::str(config, "name"); }
};
using WebhookList = std::vector<Webhook>;

// All webhooks of one kind, in the order of their configurations' names. Read anew when one has changed.
class WebhookSource {
 public:
  WebhookSource(Reader reader, api::Gvr gvr) : reader_(std::move(reader)), gvr_(std::move(gvr)) {}
  // Null: there is none.
  std::shared_ptr<const WebhookList> now() const;

 private:
  struct Read {
    std::vector<api::ObjectPtr> configurations{};
    std::shared_ptr<const WebhookList> webhooks{};
  };
  const Reader reader_;
  const api::Gvr gvr_;
  Guarded<Read> read_;
};

// What a webhook is to be asked about a write.
struct Question {
  const Webhook* webhook;
  size_t index;                          // among all webhooks: audit annotations name it
  api::ResourcePtr row;                  // in whose form the objects are
  Json request;                          // an AdmissionRequest without uid and objects
  std::optional<Json> object, existing;  // in that form
};

class WebhookCaller {
 public:
  WebhookCaller(Reader reader, WebhookParts parts) : reader_(std::move(reader)), parts_(std::move(parts)) {}

  // Nothing if the write is none of its business.
  Result<std::optional<Question>> question_for(const Attempt& attempt, const Webhook& webhook, size_t index) const;
  // Blocks, at most until `due`. Nothing if it could not be asked and its failurePolicy ignores that. An Error refuses
  // the write.
  Result<std::optional<Verdict>> ask(const Question& question, bool mutating, MonoTime due) const;

  const WebhookParts& parts() const { return parts_; }

 private:
  Result<Verdict> call(const Question& question, bool mutating, std::chrono::seconds timeout) const;

  const Reader reader_;
  const WebhookParts parts_;
};

// Writes on which no webhook has a say: what configures admission, and what the API server writes by itself. It cannot
// serve without some of that, and pods with webhooks start only after it serves.
bool is_without_webhooks(const Attempt& attempt);
// Warnings and audit annotations of an answer.
void note_answer(Attempt& attempt, const Webhook& webhook, const Verdict& verdict);

}  // namespace skerry::admission
