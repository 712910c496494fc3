// Installer: makes a site's tree into objects: a Source and an Application in kube-system for each application, so that
// a commit touches only those that it changes. For one thread at a time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "delivery/fleet/site/decisions.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/sources.h"

namespace skerry::fleet {

std::vector<std::string> applications_in(const tree::Tree& whole);

class Installer {
 public:
  Installer(client::Client& client, gitops::Sources& sources) : client_(client), sources_(sources) {
    sources.hub_link().expect_pins();
  }

  Result<std::vector<std::string>> installed();
  // Gives the Sources the files that the hub has fetched. Those of `former` stay for Applications that roll back; it is
  // null once the bundle has been healthy.
  Status pin_remotes(const tree::Tree& whole, const std::string& revision, const std::function<tree::Tree()>& former,
                     bool is_rollback);
  // After that, it makes what is missing or changed and removes what is left over. Returns the state of each
  // application.
  Result<std::vector<InstalledApplication>> install(const tree::Tree& whole, const std::string& revision);
  // Asks a failed Application to try its revision again, and marks it as Progressing.
  Status retry(InstalledApplication& application, WallTime now);

 private:
  Result<std::vector<api::ObjectPtr>> list_own(const api::Gvr& gvr);
  Result<api::ObjectPtr> find_own(const api::Gvr& gvr, const std::string& name);
  tree::Digest digest_of_package(const std::string& name, const tree::Tree& whole) const;
  Result<std::string> spec_of_repository(const tree::Tree& package);
  Status announce(const std::string& name, const tree::Tree& whole);
  Result<api::ObjectPtr> install_one(const std::string& name, const tree::Tree& whole, const std::string& revision);
  Status remove_others(const tree::Tree& whole);

  client::Client& client_;
  gitops::Sources& sources_;
  std::string pinned_;  // the bundle that the next two are of
  Json requirements_;
  std::map<std::string, tree::Tree> repositories_;  // by application
  std::map<std::string, std::string> done_;         // by name: the package, and the objects that were made of it
};

}  // namespace skerry::fleet
