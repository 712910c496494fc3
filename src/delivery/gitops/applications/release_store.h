// ReleaseStore: releases on disk, a folder for each Application, compressed and sealed. The key is the Secret
// kube-system/skerry-gitops-key, so they are exactly as safe there as the cluster's Secrets are. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "delivery/gitops/applications/release.h"
#include "kube/client/add_on.h"
#include "lib/base/guarded.h"

namespace skerry::gitops {

class ReleaseStore {
 public:
  explicit ReleaseStore(client::AddOnContext& context);

  // Reads or makes the key. Before digest(), save() and load().
  Status unlock();
  // One that may be shown: without the key nobody can try which secret is in `text`.
  std::string digest(std::string_view text) const;
  // What the charts of an Application generate passwords from. It depends on "namespace/name" and not on the UID,
  // because a recreated Application finds its former volumes.
  std::string seed(const std::string& application) const { return digest("seed " + application); }

  // Gives its id, which is the same for the same objects. `uid` is the Application's.
  Result<std::string> save(const std::string& uid, const Release& release);
  Result<Release> load(const std::string& uid, const std::string& id) const;
  void keep_releases(const std::string& uid, const std::vector<std::string>& ids);  // none: the folder goes too
  void keep_applications(const std::vector<std::string>& uids);

 private:
  client::AddOnContext& context_;
  const std::string folder_;
  Guarded<std::string> key_;
};

}  // namespace skerry::gitops
