// HelmHistory: the Secrets in which Helm keeps the revisions of one release, so that `helm list`, `helm history` and
// `helm get` show what an Application has installed. Only a handover from Flux applies their
// content. For one pass.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "delivery/gitops/charts/helm_record.h"
#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::gitops {

class HelmHistory {
 public:
  // `client` has the Application's rights; `uid` is the Application's.
  static Result<HelmHistory> read(client::Client& client, std::string ns, std::string name, std::string uid);

  int64_t last_version() const { return entries_.empty() ? 0 : entries_.back().version; }
  std::string secret_key(int64_t version) const;  // "namespace/name"
  // Whether Helm or another Application has installed the release and not uninstalled it.
  // With `counts_failure`, so does an installation by Helm that has failed or was interrupted: its pods may hold data.
  bool was_installed_by_another(bool counts_failure) const;
  // Whether it is installed with Helm's configmap driver. False if the account may not read ConfigMaps.
  Result<bool> is_recorded_in_config_maps() const;
  // The newest revision that this Application has not written, if Helm wrote it. Otherwise null.
  Result<Json> last_record_of_helm() const;

  struct Wanted {
    std::string state{};      // a digest of what the revision records; another one is a new revision
    HelmRevision revision{};  // its version is the least one, and its times are set here
    bool repairs = false;     // what `helm upgrade` or `helm uninstall` did is undone, which is a new revision too
    bool follows_failure = false;
    WallTime now{};
  };
  // Writes only if the newest revision is not the wanted one.
  Status record(const Release& release, Wanted wanted);
  // Removes all revisions if the newest is this Application's.
  Status remove();

 private:
  struct Entry {
    int64_t version = 0;
    std::string status{};
    std::string writer{}, state{};  // both empty if Helm wrote it
    api::ObjectPtr secret{};
  };
  HelmHistory(client::Client& client, std::string ns, std::string name, std::string uid);
  std::string secret_name(int64_t version) const;
  Result<api::List> list_config_maps(const std::string& more_labels) const;
  void add(const api::ObjectPtr& secret);
  bool needs_revision(const Wanted& wanted) const;
  Status create(const Release& release, Wanted& wanted);
  Status set_status(Entry& entry, const std::string& status);

  client::Client* client_;
  std::string ns_, name_, uid_;
  std::vector<Entry> entries_;  // by version
};

}  // namespace skerry::gitops
