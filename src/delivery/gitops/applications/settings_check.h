// SettingsCheck: whether an Application's settings (parents.h) are from the same commit as its files.
//
// One commit may change both. The files arrive through the Source, but the settings only after the parent has applied
// them and they have been translated. The check follows that path in the same order, starting at the root, so a change
// cannot pass it unseen.
#pragma once

#include <set>
#include <string>

#include "delivery/gitops/applications/intents.h"
#include "delivery/gitops/applications/parents.h"

namespace skerry::gitops {

struct PendingSettings {
  enum State {
    kNone,
    kStalled,   // They will not arrive without somebody's help.
    kExpected,  // The wait needs a time limit.
    kApplying,  // The timeout of the Application that applies them limits the wait.
  };
  State state = kNone;
  std::string message{};
  std::string awaited{};  // ObjectId::key() of that Application, if there is one
};

class SettingsCheck {
 public:
  struct Context {
    client::Client& client;
    Sources& sources;
    Translator& translator;
    Intents& intents;
    Account& account;
    Parents& parents;
  };
  // `fetches` is kept between checks, so that each fetch is requested once.
  SettingsCheck(const Context& context, const Json& application, std::set<std::string>& fetches)
      : context_(context), application_(application), self_(ObjectId::of(application)), fetches_(fetches) {}

  // `read` says what the Application has been rendered from.
  Result<PendingSettings> run(const Intent& read);

 private:
  Status check_settings(const Json& application);
  Status check_applier(const Json& applier, const std::vector<ObjectId>& settings);
  Status check_translation(const ObjectId& id);
  Status check_inputs(const ObjectId& id, const Intent& read);
  Status compare_sources(const Json& applier, const std::vector<ObjectId>& settings);
  Status fetch_again(const Json& source, const std::string& request, bool is_new);
  void note(PendingSettings::State state, std::string message, std::string awaited = "");

  const Context context_;
  const Json& application_;
  const ObjectId self_;
  std::set<std::string>& fetches_;
  std::set<std::string> visited_;
  bool shares_commits_ = false;  // with an Application that applies settings
  PendingSettings pending_;
};

}  // namespace skerry::gitops
