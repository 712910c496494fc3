// Layout: what one commit of the fleet's repository means for each site (docs/gitops/fleet-file.md).
//
// The same commit and profile give the same bytes, in any process. What sites have in common is rendered once, and
// kept within a bound. For one thread at a time.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/layout/site_profile.h"
#include "delivery/fleet/layout/tools.h"
#include "delivery/fleet/waves/policy.h"

namespace skerry::fleet {

// An application that a site is to run.
struct Assignment {
  std::string name{};
  // A digest of all that its package is made of: where that is the same, for whichever site and commit, so is the
  // package (or the error), and nobody need ask for it again.
  std::string inputs{};
  bool refers = false;               // It may refer to charts or repositories, or have a BackupSchedule.
  bool lacks_remote = false;         // Its package fails because a dependency or base cannot be fetched.
  bool is_repository = false;        // as in Package
  std::set<std::string> left_out{};  // the placeholders of the missing submodules that it would read
};

// Something in the commit that is only for some sites: those of a selector, or else the one with a name.
struct Target {
  std::string subject{}, why_not{};  // for the Fleet's status, if there is no such site
  api::LabelSelector selector{};
  std::string site{};

  static Target of_destination(const std::string& subject, const Json& destination);  // of an Argo CD Application
};

struct RenderedObject {
  Json value{};
  std::string origin{};     // file and line
  bool common = false;      // the same for all sites that render this path
  bool is_bundled = false;  // It comes from a chart's crds/.
};
using RenderedObjectPtr = std::shared_ptr<const RenderedObject>;

// One application for one site.
struct Package {
  // Of the Application at the site, but for its source. Paths in it are from the top of files().
  Json spec{};
  // What travels, by path: the objects; or, with `sources`, those.
  std::map<std::string, std::string> files() const;

  std::vector<RenderedObjectPtr> objects{};      // with `sources`, only as near as the hub can tell
  std::map<std::string, std::string> sources{};  // of what only the site can render: SOPS, lookup, chance
  std::vector<std::string> warnings{};
  bool objects_known = true;                    // false: the hub cannot tell at all
  std::map<std::string, tree::Tree> remotes{};  // that `sources` need, by gitops::origin_key()
  // Its files are Layout::repository(), which is sent with the remotes. `sources` has only their digest.
  bool is_repository = false;
  // Those of Assignment::left_out, by path. They travel with the objects, so that the site can defer pruning.
  std::map<std::string, std::string> placeholders{};
};
using PackagePtr = std::shared_ptr<const Package>;

class Layout {
 public:
  // Invalid, with the place, if the fleet's file is wrong. Paths in it are from the top of `commit`.
  static Result<std::unique_ptr<Layout>> read(const tree::Tree& commit, const std::string& file = "fleet.yaml",
                                              const LayoutTools& tools = {});
  virtual ~Layout() = default;

  // Of the same commit, for another thread. It has rendered nothing yet. `beside`: one of any commit that the same
  // thread asks about the same sites; a site's values are then parsed once for both.
  virtual std::unique_ptr<Layout> twin(const Layout* beside = nullptr) const = 0;

  virtual const RolloutPolicy& rollout() const = 0;
  virtual std::vector<Target> targets() const { return {}; }
  virtual DeclarationsPtr declarations() const { return nullptr; }
  // The commit without what sites must not know of each other.
  virtual Result<tree::Tree> repository() = 0;
  // There is no fleet file, and every site applies the directory as a single cluster would.
  virtual bool is_implied() const { return false; }
  virtual void rest() {}  // as in LayoutTools
  // By name. Some tens of microseconds. An Error: the site's own values cannot be read.
  virtual Result<std::vector<Assignment>> assignments(const SiteProfile& site) = 0;
  virtual Result<PackagePtr> package(const SiteProfile& site, const std::string& application) = 0;
};

}  // namespace skerry::fleet
