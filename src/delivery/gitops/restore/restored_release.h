// RestoredRelease: the SavedReleases of one Application that restores have brought to this cluster.
//
// They are a Secret in kube-system, because the users of a restored namespace must neither read nor choose the seed.
// It outlives the Application, which finds its volumes again if it is recreated.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "delivery/gitops/restore/saved_release.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::gitops {

// An annotation of the Secret, and of the Application, where its change causes a pass.
inline constexpr char kRestoredAt[] = "skerry.io/restored-at";
Json restored_at_patch(WallTime now);  // for the Application

struct RestoredRelease {
  std::string application{};  // "namespace/name"
  std::string adopter{};      // The UID of the Application that has continued the release, if one has.
  std::map<std::string, SavedRelease> by_namespace{};  // Empty if nothing was restored.
  WallTime restored_at{};                              // Only a schedule sets it.
  // Only a seed: the Application had left claims behind when the backup was made. write() does not store it.
  SavedRelease leftover{};

  static Result<RestoredRelease> read(client::Client& client, const std::string& application);
  static Result<std::vector<RestoredRelease>> list(client::Client& client);
  static RestoredRelease from_secret(const Json& secret);
  Json to_secret() const;  // It is also a merge patch of the stored one.
  // Namespaces that are stored but not in `by_namespace` stay, because their restores run at the same time.
  Status write(client::Client& client) const;
  Status write_leftover(client::Client& client) const;
  // No Application continues it any more unless a user says so, but one of its name still gets the seed.
  Status expire(client::Client& client) const;

  // An Application that was deleted and created again after the restore is installed like any other.
  bool is_for(const std::string& uid) const;
  // Whether no Application has continued it in the time that a site needs to create all of its Applications.
  bool is_overdue(WallTime now) const;
  bool is_adopted() const;
  bool has_completed(const Release::Item& job) const;
  void set_has_successor(bool has_successor);
  std::set<std::string> namespaces() const;
  SavedRelease merged() const;
  std::string digest() const;  // of what a rendering depends on
};

bool may_have_restored_volumes(client::Client& client, const RestoredRelease& restored);

}  // namespace skerry::gitops
