// Remembers whether deleted Applications had been installed, because a rollback may bring them back to their data.
#pragma once

#include "delivery/gitops/applications/account.h"
#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/restore/restored_release.h"

namespace skerry::gitops {

struct ReturnFacts {
  bool is_recorded = false, was_installed = false, had_delete_hooks = false;
  bool defines_claims = false;
  bool has_own_claim = false, has_other_claim = false;  // that exists, and that it defines or only mounts
  bool has_taken_commit = false;                        // The site may have had the commit to which it returns.
};
enum class WayToReturn { kInstall, kContinue, kAsk };
WayToReturn way_to_return(const ReturnFacts& facts);

// Whether its Secrets have to outlive the Application: a claim stays, and rendering the release again might not give
// the passwords of that data.
bool needs_secrets_for_claims(client::Client& client, Account& account, const std::string& application,
                              const Release& release);
// Takes its place if the release's file is lost: any claim in a Secret's namespace may then be one that needs it.
bool may_have_claims_in(Account& account, const std::string& ns);

bool may_stay_with_claim(const Json& object);
inline constexpr char kStaysWithClaim[] = " stays, because it may have the password of a claim that stays";

// Before the first pass of an Application that is being deleted.
Status remember_removal(client::Client& client, ReleaseStore& releases, const Json& application);
// The keys of the deleted Applications whose charts had state in the namespace.
Result<std::set<std::string>> removed_charts_in(client::Client& client, const std::string& ns);
// For an Application that a rollback has created. To continue its release, this makes `own` a restored release.
Status prepare_return(client::Client& client, Account& account, const ReleaseStore& releases, const std::string& uid,
                      const Release& release, bool has_taken_commit, RestoredRelease& own);
// Likewise for one that a commit or a user has created again. It continues only on a claim that Helm would have
// deleted.
Status prepare_reinstallation(client::Client& client, Account& account, const ReleaseStore& releases,
                              const std::string& uid, const Release& release, RestoredRelease& own);

}  // namespace skerry::gitops
