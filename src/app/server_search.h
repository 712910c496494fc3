// ServerSearch: where else an agent's server may be, when it is not where it was.
//
// At the addresses of the setting `fallback-server`, and where it was found on the LAN, which is kept over reboots.
// Those are tried only while the server is away, and so cost nothing else. One thread at a time.
#pragma once

#include <string>
#include <vector>

#include "app/join.h"
#include "base/backoff.h"
#include "http/client.h"

namespace skerry::app {

// For a machine that has not joined: `server`, unless only one of `fallback-server` answers.
std::string server_that_answers(const Options& options);

class ServerSearch {
 public:
  ServerSearch(const Options& options, const Layout& layout);

  std::vector<std::string> spares() const;
  // With which to speak to any of them.
  http::ClientTls tls(const NodeIdentity& identity) const;

  // While the server is away: soon at first, then once a minute.
  bool is_due(MonoTime now) const { return asks_lan_ && now >= due_; }
  void server_is_back() { due_ = {}, pause_.reset(); }
  // Asks the LAN, and has TLS check those who answer. True if there are other spares now. Blocks for some seconds.
  bool look(http::Client& client, const NodeIdentity& identity, MonoTime now, Random& random);

 private:
  const std::string file_;
  const std::vector<std::string> given_;  // `server` first
  const bool asks_lan_;
  std::vector<std::string> found_;  // the latest first
  bool by_name_ = false;            // one was found at an address that its certificate does not have
  MonoTime due_{};
  Backoff pause_{seconds(2), seconds(60)};
};

}  // namespace skerry::app
