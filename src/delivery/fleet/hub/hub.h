// Hub: renders the fleet's repository for each Site, lets the waves decide who is offered what, and keeps what sites
// report. Thread-safe.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "delivery/fleet/hub/feature.h"
#include "delivery/fleet/plan/what_if.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/client/add_on.h"
#include "kube/client/add_on_slot.h"

namespace skerry::fleet {

inline api::Gvr sites_gvr() { return {"skerry.io", "v1", "sites"}; }
// An annotation of a Site: the key hashes that it had when it was reset while revoked, separated by commas.
inline constexpr char kRevokedKeyAnnotation[] = "skerry.io/revoked-key";
inline constexpr char kUnknownRevokedKey[] = "unknown";  // The hub's snapshot lacked the site.
inline api::Gvr fleets_gvr() { return {"skerry.io", "v1", "fleets"}; }
inline constexpr char kFleetName[] = "default";

// `skerry snapshot restore` writes the snapshot's name there. The hub deletes it after its first plan.
inline std::string restore_note_file(const client::AddOnContext& context) {
  return context.server_dir + "/restored-hub";
}

class Hub;

struct HubOptions {
  std::string address{};  // where sites come in
  uint16_t port = 0;
  std::string file{};  // the fleet's, in the Source of --gitops. "": Source and Fleet are somebody else's to make
  std::vector<MakeHubFeature> features{};
  bool shares_store = false;                       // Other hubs may lead.
  std::shared_ptr<client::AddOnSlot<Hub>> slot{};  // Holds the hub from its start to its stop; may be null.
};

class Hub : public client::AddOn {
 public:
  // Listens from now on; sites are let in after start(). `sources` is not used after stop().
  static Result<std::unique_ptr<Hub>> make(client::AddOnContext& context, gitops::Sources& sources, HubOptions options);

  struct Repository {
    std::string source{};  // "kube-system/gitops"
    std::string file{};    // "fleet.yaml"
  };
  virtual Result<Repository> repository() const = 0;
  virtual std::vector<PlannedSite> planned_sites() const = 0;
  // Of a revision that planned_sites() has named.
  virtual Result<std::unique_ptr<Layout>> layout_at(const std::string& revision) = 0;
  // Of a commit that is not rolled out. It fetches what these sites need, and fails if that would stop the commit.
  virtual Result<std::unique_ptr<Layout>> preview(const source::Snapshot& commit, const std::vector<PlannedSite>& sites,
                                                  const std::function<bool()>& goes_on) = 0;

  // See key_rotation.h.
  virtual Json keys() const = 0;
  virtual Status rotate_keys() = 0;
  virtual Status retire_keys(bool force) = 0;
};

}  // namespace skerry::fleet
