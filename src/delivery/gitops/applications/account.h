// Account: the cluster as one Application may read and change it, for one pass.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>

#include "delivery/gitops/applications/interests.h"
#include "delivery/gitops/applications/release.h"
#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/applications/takeover.h"
#include "kube/client/add_on.h"

namespace skerry::gitops {

// An object of a release beside the live one.
struct Comparison {
  enum Verdict { kSame, kMissing, kChanged, kToReplace };
  Verdict verdict = kSame;
  Json live{};             // null where it is missing
  Json fields{};           // differing_fields()
  std::string takeover{};  // for an event, if the object was written and was kubectl's or Helm's until then
  // Somebody else defines it differently, so it is not written. The verdict is kSame.
  enum Contest { kUncontested, kShared, kSharedWithoutLoss, kSpared };
  Contest contest = kUncontested;
};

// Whether check_claim() has failed only because the owner has not applied its newest files. That is no fault so far.
bool owner_may_let_go(const Error& error);

class Account {
 public:
  // `agreeing` is kept from pass to pass: objects of which neither side has changed since are not compared again.
  // `previous` gives an object as the last healthy release had it, or null.
  using Previous = std::function<Json(const ObjectId&)>;
  // `rolls_back` tells whether the hub or its parent is rolling another Application back.
  using RollsBack = std::function<bool(const Json& application)>;
  Account(client::AddOnContext& context, Interests& interests, Siblings& siblings, const Json& application,
          std::set<std::string>& agreeing, Previous previous, RollsBack rolls_back);

  // Fails unless its ServiceAccount exists. Before everything but neighbour().
  Status sign_in();
  // An object of the Application's namespace, or of `ns`, whatever the account may; null if there is none.
  Result<Json> neighbour(const api::Gvr& gvr, const std::string& name, std::string ns = "");
  Result<Json> neighbour(const ObjectId& id);

  client::Client& client() { return *client_; }  // with its rights
  // From here on, writes drop the fields that a kind does not have, as Helm 3 does. Otherwise they are refused.
  void ignore_unknown_fields() { ignores_unknown_fields_ = true; }
  std::set<std::string> ignored_fields(const Release::Item& item) const;  // their paths
  // Names the release whose items are compared from here on. `rewritten` is that of its Record.
  // `is_undoing`: the steps of a rollback are running.
  void use_release(const Release& release, const std::string& occasion, Json rewritten, bool is_undoing);

  Result<Json> get(const ObjectId& id);             // null if there is none, or no such kind
  Result<api::ObjectPtr> read(const ObjectId& id);  // with its field managers
  // Gives `wanted` the live value of each field that somebody other than an Application has written.
  // A value of kRestoredValuesManager gives way if `wanted` changes what the manifest `before` had.
  Status keep_edited_values(Json& wanted, const Json& before = Json());
  Result<Json> lookup(const ObjectId& id, size_t most_weight);  // as a chart asks; wakes nobody
  // Without a namespace if its kind has none. An object that was rendered before its CRD existed has got one.
  ObjectId canonical(ObjectId id) const;
  bool serves(const ObjectId& id) const;
  bool owns(const Json& live) const;
  bool is_itself(const ObjectId& id) const;
  // AlreadyExists if it is another Application's, which means to keep it.
  Status check_claim(const Json& live);

  // By a dry run, where the object exists. With `mend` what differs is written, and `live` is what became of it.
  // `secretive`: no values in fields and errors. Without `creates`, a missing object stays missing.
  Result<Comparison> compare(const Release::Item& item, bool secretive, bool mend, bool creates = true);
  // Empty if the CRD may be written. Invalid if the release must not be applied without it.
  Result<std::optional<Comparison::Contest>> spare_crd(const Release::Item& item, const Json& live,
                                                       const api::ManagedEntries& owners) const;
  // Whether the object may be deleted and created again to change an immutable field.
  bool may_replace(const Json& wanted, const Json& live) const;
  // Whether it could be made if it were not there.
  Status try_to_create(Json object, bool secretive);
  Result<Json> apply(Json object, bool secretive, bool dry_run = false);
  // Conflict if it has got another owner or a guard against pruning since `live` was read.
  // `is_undone`: by a rollback. A HelmChart then outlives its Application, which finds its parent through it.
  // `orphans`: the objects that it owns stay, except in a rollback.
  Status remove(const Json& live, bool is_undone = false, bool orphans = false);
  Result<Json> set_owners(const Json& live, api::ManagedEntries owners, bool secretive);
  Status set_job_ttl(const Json& live, int64_t ttl_seconds);
  Status ensure_namespace(const std::string& name);

 private:
  struct Trial {
    Result<Json> would_be;
    std::optional<api::ManagedEntries> owners{};  // that the object must get first
    std::string remark{};
  };
  api::ResourcePtr row_of(const ObjectId& id) const;
  Trial try_to_apply(const Json& live, const api::ManagedEntries& owners, const Json& wanted, const Json& rules,
                     bool secretive);
  Result<Json> try_with_owners(const Json& live, const api::ManagedEntries& owners, Json wanted, bool secretive);
  // `object` is the body, unless the request has one.
  Result<Json> send(api::Request request, Json object, bool secretive);
  Result<api::ObjectPtr> send_for_object(api::Request request, Json object, bool secretive);
  std::string watch_schema(const ObjectId& id);
  std::set<std::string> drop_unknown_fields(const api::Resource& row, Json& object) const;  // Returns their paths.
  Result<Json> write_with_repeated_entries(const api::Resource& row, const Json& object, api::Request apply,
                                           bool secretive);
  Result<Comparison> compare_once(const Release::Item& item, bool secretive, bool mend, bool creates);
  std::optional<Comparison> compare_shared(const Release::Item& item, const Json& live);
  Comparison::Contest contest_about_shared_crd(const Release::Item& item, const Json& live) const;
  // Its name, or an empty string. Values that are about to be applied again do not count.
  Result<std::string> object_that_loses_value(const Json& crd, const Json& live) const;
  bool is_applied_again(const Json& object) const;
  Json ignore_rules_for(const Release::Item& item) const;
  // `must_be_active`: a ScaledObject that is refused does not count.
  bool is_autoscaled(const ObjectId& id, bool must_be_active = false);

  client::AddOnContext& context_;
  Interests& interests_;
  Siblings& siblings_;
  const Json& application_;
  const ObjectId self_;
  const std::string key_, name_;  // of the Application; of the ServiceAccount, empty for the administrator
  std::set<std::string>& agreeing_;
  const std::set<std::string> agreed_before_;
  const Previous previous_;
  const RollsBack other_rolls_back_;
  std::unique_ptr<client::Client> limited_;
  client::Client* client_ = nullptr;
  bool rolls_back_ = false;  // It stays true after the last step.
  bool is_undoing_ = false;
  std::set<std::string> keys_;  // of the release's objects, if it has a CRD
  Json rewritten_;
  std::set<std::string> autoscaled_;  // ObjectId::text() of the targets of the release's autoscalers
  bool ignores_unknown_fields_ = false;
};

}  // namespace skerry::gitops
