// Registrar: who is let in as which site. Thread-safe.
//
// Name and labels decide which secrets a site is sent, so both are the token's, which the hub's administrator made.
#pragma once

#include <optional>
#include <string>

#include "kube/auth/limited_token.h"
#include "kube/client/client.h"
#include "lib/base/thread.h"

namespace skerry::fleet {

// Kept as a Secret in kube-system, with a hash in place of its text. No node can join with it.
struct SiteToken {
  static constexpr char kType[] = "skerry.io/site-token";
  // The `site` of a token that lets machines enroll. No site can have this name.
  static constexpr char kForEnrollment[] = "(enrollment)";
  static std::string secret_name(std::string_view id) { return std::string(id) + ".site-token.skerry"; }

  auth::LimitedToken limits{};
  std::string site{};  // a name, or the beginning of names and "*"
  Json labels = Json::object();
  std::string unfinished{};  // for whom a use was counted whose Site may not have been written

  // A name that has a Site already is only for a token that spells it out.
  bool is_for(std::string_view name, bool has_site) const;
  Json to_secret() const;
  static std::optional<SiteToken> from_secret(Json secret);
};

struct Applicant {
  std::string name{};
  std::string key_hash{};
  std::string token{};  // looked at only where the name has no key
  Json spec{};          // place and time zone, likewise
};

class Registrar {
 public:
  Registrar(client::Client& client, const Clock& clock) : client_(client), clock_(clock) {}

  // Registers it if need be. Unauthorized or Forbidden, with what to do about it.
  Status admit(const Applicant& applicant);

 private:
  Result<SiteToken> token_of(const Applicant& applicant);
  Status save(const SiteToken& token);
  Status write_site(const Applicant& applicant, const SiteToken& token, Json site);

  client::Client& client_;
  const Clock& clock_;
  Mutex counting_;  // held while a token's uses change
};

}  // namespace skerry::fleet
