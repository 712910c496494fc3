// Siblings: whether another Application of the namespace lets go of an object, for one pass. By it an object goes from
// one to another without being deleted, as when an Application is renamed or split. intents.h is the other direction.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/sources/sources.h"
#include "delivery/gitops/translate/translator.h"

namespace skerry::gitops {

// Null if the object was not found. Other errors stay errors.
Result<Json> value_if_there(const Result<api::ObjectPtr>& found);
// The request may succeed later, so the error says nothing about the objects.
inline bool is_server_failure(const Error& error) { return error.http_code() >= 500 || error.http_code() == 429; }

// On a Source: how the revision ends that it has, or is about to be supplied with. Who supplies several as one change
// writes it on all of them first.
inline constexpr char kExpectedRevision[] = "skerry.io/expected-revision";
bool has_expected_revision(const Json& application, const Json& source);

// A value of skerry.io/sync that starts like this only retries a failed rendering or dry run, which a sibling may have
// cured. It repairs no drift and is no manual sync.
inline constexpr char kSyncRecheck[] = "recheck-";

class Siblings {
 public:
  Siblings(client::Client& client, Sources& sources, ReleaseStore& releases, Translator& translator, ObjectId self)
      : client_(client), sources_(sources), releases_(releases), translator_(translator), self_(std::move(self)) {}

  // Whether the Application `owner` is on its way to be without that object, or to be removed itself.
  Result<bool> gives_up(const Json& owner, const ObjectId& id);
  // Whether an Application of this namespace is being deleted now, or is about to be pruned.
  Result<bool> is_going(const Json& application);
  // Whether it has not read its newest files yet.
  bool is_undecided(const Json& application);

 private:
  const std::optional<std::set<std::string>>& wanted_by(const Json& application);  // nothing: not known
  // Whether the Application that owns this one, or what it was translated from, no longer wants it.
  Result<bool> is_dropped(const Json& application);
  bool drops(const Json& application, const ObjectId& id);
  Json find(const api::Gvr& gvr, const std::string& name);

  client::Client& client_;
  Sources& sources_;
  ReleaseStore& releases_;
  Translator& translator_;
  const ObjectId self_;
  std::map<std::string, std::optional<std::set<std::string>>> wanted_;  // by uid and release
};

Result<Json> application_named(client::Client& client, const std::string& key);  // null if there is none

}  // namespace skerry::gitops
