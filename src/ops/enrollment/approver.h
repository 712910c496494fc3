// Approver: gives a machine a place, by an entry in Git or by a user's decision. For one thread at a time.
#pragma once

#include <string>
#include <vector>

#include "delivery/fleet/hub/feature.h"
#include "delivery/fleet/hub/registrar.h"
#include "ops/enrollment/records.h"

namespace skerry::enrollment {

struct Decision {
  Place place{};       // Parts that are empty follow from Git.
  std::string role{};  // likewise
  bool replaces = false;
  std::string user{};
  std::string token_id{};  // if it has needed an enrollment token
};

// A machine that runs after its entry has changed may have got new hardware, so that change replaces it no longer.
Status keep_running_holders(client::Client& client, const fleet::DeclaredSite& declared, const Json& site,
                            const std::vector<Json>& machines);

class Approver {
 public:
  Approver(client::Client& client, Records& records, const Clock& clock)
      : client_(client), records_(records), clock_(clock) {}

  // Returns the machine's Machine, which it creates if Git approves. An error says why the machine has to wait.
  Result<Json> find_or_approve(const fleet::DeclaringCommits& commits, const Json& identifiers,
                               const std::string& token);
  Result<Json> approve(const fleet::Declarations& declarations, const Json& identifiers, Decision decision);
  // Makes the cluster with that key the site again, unless another one is connected.
  Status readmit(const std::string& name, const std::string& key_hash, const std::string& hub_key_id);

 private:
  struct Occupancy {
    Json site, holder;
    bool is_taken = false;
  };

  Result<Occupancy> occupancy_of(const Place& place);
  Result<Json> approve_by_git(const fleet::DeclaringCommits& commits, const Json& identifiers,
                              const std::string& token);
  Status check_git_may_replace(const fleet::DeclaredMachine& entry, const Place& place, Occupancy occupancy,
                               const Json& identifiers);
  Result<fleet::SiteToken> valid_token(const std::string& text, const Place& place, const std::string& fingerprint);
  static Result<Place> complete_place(const fleet::Declarations& declarations, const Json& identifiers, Place place);
  Result<Json> record(const fleet::Declarations& declarations, const Json& identifiers, const Decision& decision,
                      const Occupancy& occupancy);

  client::Client& client_;
  Records& records_;
  const Clock& clock_;
};

}  // namespace skerry::enrollment
