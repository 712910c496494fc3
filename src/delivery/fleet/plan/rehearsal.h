// Rehearsal: what a site's API server would say of a write, by the code that would say it: decoding, defaults,
// validation, LimitRanges, Pod Security, ValidatingAdmissionPolicies. One serves all sites with the same rules.
#pragma once

#include <functional>
#include <set>

#include "control/admission/plugins.h"
#include "delivery/fleet/layout/layout.h"
#include "delivery/fleet/plan/room.h"
#include "kube/api/catalog.h"

namespace skerry::fleet {

// Is it of a kind by which other objects are judged?
bool is_rule(const Json& object);

// What a commit does to a site's rules.
struct RuleChanges {
  std::vector<RenderedObjectPtr> removed{}, written{};
  std::set<std::string> namespaces{};  // made if they are missing
};

struct WriteVerdict {
  std::vector<Finding> findings{};
  Demand demand{};
  bool given_up = false;  // then it says nothing else
};

class Rehearsal final : auth::Authorizer {
 public:
  // A site's rules may cost any time. So this is asked before each rule that is read, each write and each binding of a
  // policy; once it has said no, it must go on saying so.
  using GoesOn = std::function<bool()>;

  // `rules` null: the site has not told, and only what holds everywhere is checked.
  Rehearsal(const SiteRules* rules, const RuleChanges& changes, const GoesOn& goes_on);

  // Either may be null. Pod templates are also judged as the pods that would be made of them.
  WriteVerdict write(const Json* before, const Json* after, const GoesOn& goes_on);

  const Amounts& quota_limits() const { return quota_limits_; }
  const std::vector<std::string>& unchecked() const { return unchecked_; }  // what else has a say at the site

 private:
  auth::Decision authorize(const auth::Attributes&) const override { return {auth::Decision::Kind::kAllow, ""}; }

  api::ResourcePtr row_of(const Json& object) const;
  void put_rule(const Json& object);
  void note_quotas();
  void make_chain(const Json& told);
  WriteVerdict judge(const Json* before, const Json* after) const;
  Status ask_policies(admission::Attempt& attempt) const;
  std::optional<Finding> missing_for(const Json& object, const api::Resource* row) const;
  Status apply_runtime_class(admission::Attempt& attempt, Json& pod, std::vector<Finding>* findings) const;
  Status admit(const api::Resource& row, Json& object, const Json* old, bool validate,
               std::vector<Finding>& findings) const;
  void charge(const api::Resource& row, const Json& object, double times, Amounts& to) const;
  void weigh(const api::Resource& row, const Json& object, int sign, bool replaces_pods, WriteVerdict& verdict) const;

  struct Quota {
    Json value;
    std::string ns, prefix;
  };

  // Each is a plugin of its own that sees one binding at a time, so that it can be stopped between two.
  struct BoundPolicy {
    std::vector<api::ObjectPtr> bindings;
    std::unique_ptr<admission::Plugin> plugin;
  };

  api::Catalog catalog_;
  std::string version_;
  std::set<std::string> kinds_;  // "apps/v1 Deployment"; none: not known
  bool knows_namespaces_ = false;
  std::map<std::string, std::map<std::string, api::ObjectPtr>> rules_;  // by resource and key
  std::vector<Quota> quotas_;
  Amounts quota_limits_;
  Amounts counted_;  // the limits that the site has already, and of which it tells the use
  std::vector<std::string> unchecked_;
  admission::Chain chain_;
  admission::Reader reader_;
  std::map<std::string, BoundPolicy> policies_;  // by name
  bool has_all_rules_ = true;

  // During a write.
  const GoesOn* goes_on_ = nullptr;
  mutable api::ObjectPtr binding_;
  mutable bool given_up_ = false;
};

}  // namespace skerry::fleet
