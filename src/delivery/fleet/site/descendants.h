// Descendants: the Applications that a hub's applications have made, directly or through the kinds of k3s, Flux and
// Argo CD. A site runs a bundle only when they do. For one thread at a time.
//
// A bundle reaches them one level after the other. Until it has, their status describes the bundle before, so they
// count as Progressing, whether that was healthy or not.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/provisional.h"
#include "delivery/gitops/sources/sources.h"

namespace skerry::fleet {

// The state of an Application that is to have this revision.
InstalledApplication state_of_application(const std::string& name, const Json& application,
                                          const std::string& revision);

class Descendants {
 public:
  Descendants(client::Client& client, gitops::Sources& sources) : client_(client), sources_(sources) {}

  // Appends those of `applications`. Outside kube-system, a name is "namespace/name".
  Status add_to(std::vector<InstalledApplication>& applications, const std::string& bundle);
  // The last result may change without a change to any Application.
  bool is_catching_up() const { return is_catching_up_; }
  // The last result leaves out an Application that is suspended, waits for a manual sync, or lacks the objects that its
  // chart would render for a new CRD.
  bool has_skipped() const { return has_skipped_; }
  // Syncs those of the last kind, unless they are manual.
  Status render_outdated(WallTime now);

 private:
  Status retry(const std::string& name);

  client::Client& client_;
  gitops::Sources& sources_;
  std::string settled_;     // the bundle that has reached them all
  std::string confirming_;  // the one of which the last look said so
  std::string reviewed_;    // the one that failures_ is about
  ProvisionalFailures failures_;
  std::vector<std::string> outdated_;  // keys for render_outdated()
  bool is_catching_up_ = false, has_skipped_ = false;
};

}  // namespace skerry::fleet
