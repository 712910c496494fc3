// ServerSearch: where else an agent's server may be, when it is not where it was.
//
// At the addresses of the setting `fallback-server`, and where it was found on the LAN, which is kept over reboots.
// Those are tried only while the server is away, and so cost nothing else. One thread at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/http/client.h"
#include "node/join/enrollment_options.h"
#include "node/join/join.h"

namespace skerry::app {

// For a machine that has not joined: `server`, unless only one of `fallback-server` answers.
std::string server_that_answers(const EnrollmentOptions& options);

class ServerSearch {
 public:
  ServerSearch(const EnrollmentOptions& options, const Layout& layout);

  std::vector<std::string> spares() const;
  // With which to speak to any of them.
  http::ClientTls tls(const NodeIdentity& identity) const;

  // While the server is away: soon at first, then once a minute.
  bool is_due(MonoTime now) const { return (asks_lan_ || has_names_) && now >= due_; }
  void server_is_back() { due_ = {}, pause_.reset(); }
  // Asks the LAN, and has TLS check those who answer. True if spares() or tls() have changed. Blocks for some seconds.
  bool look(http::Client& client, const NodeIdentity& identity, MonoTime now, Random& random);

 private:
  bool is_by_name(const NodeIdentity& identity) const { return by_name_.value_or(!identity.server_name.empty()); }
  // The URL or the server's certificate may have changed since the join. Does only the other way to verify it work?
  bool needs_other_name(http::Client& client, const NodeIdentity& identity) const;
  void save(const NodeIdentity& identity) const;

  const std::string file_;
  const std::vector<std::string> given_;  // `server` first
  const bool asks_lan_;
  const bool has_names_;            // one of `given_` has a DNS name
  std::vector<std::string> found_;  // the latest first
  std::optional<bool> by_name_;     // servers are verified as kNameOfEveryServer; unset: as at the join
  MonoTime due_{};
  Backoff pause_{seconds(2), seconds(60)};
};

}  // namespace skerry::app
