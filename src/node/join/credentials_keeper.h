// CredentialsKeeper: sees to it that a running agent has certificates which its server takes, and knows the time.
//
// It asks the server at the start and whenever that is back (one small request: its time, and whether the authorities
// are still the same), and then not before half the certificates' life has passed on the monotonic clock, unless they
// are refused or the server names other terms. While the server is away it looks for it on the LAN (server_search.h).
// One thread, an Upkeep's.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "kube/client/remote_client.h"
#include "kube/client/server_away.h"
#include "lib/os/upkeep.h"
#include "node/join/enrollment_options.h"
#include "node/join/join.h"
#include "node/join/server_search.h"
#include "node/join/time_floor.h"

namespace skerry::app {

// The token to join with. A file may get another one while this runs.
std::string join_token(const EnrollmentOptions& options);
// What is on the disk, or else from the first of the settings' servers that answers.
Result<NodeIdentity> identity_to_start_with(const EnrollmentOptions& options, const Layout& layout, const Clock& clock,
                                            Random& random);
// `skerry certificate rotate` leaves it for the next start.
inline std::string renewal_wish_file(const Layout& layout) { return layout.agent_dir() + "/renew-certificates"; }

class CredentialsKeeper {
 public:
  struct Parts {  // all outlive it
    const EnrollmentOptions& options;
    const Layout& layout;
    const Clock& clock;
    Random& random;
    client::RemoteClient& uplink;
    ServerSearch& search;
    identity::TimeFloor& floor;
    std::function<bool()> outdated;                    // is there another reason to ask for certificates?
    std::function<void(const NodeIdentity&)> renewed;  // after the uplink has them
    std::function<void()> renewal_failed;
    // Runs before certificates are requested from the server at `url`. An error fails the renewal.
    std::function<Status(http::Client&, const std::string& url)> before_renewal;
  };
  CredentialsKeeper(Parts parts, NodeIdentity identity);
  ~CredentialsKeeper() { client_.stop(); }

  // The server takes neither key, password nor token. Any thread.
  bool locked_out() const { return locked_out_; }

 private:
  bool is_wanted() const;
  void look();
  Status see_to_certificates();
  void complain(const Error& why);

  const Parts parts_;
  NodeIdentity identity_;
  http::Client client_;
  MonoTime due_{}, not_before_{};
  bool clock_is_off_ = false;
  std::string terms_;  // of the uplink, when the server was last asked
  std::string complaint_;
  std::atomic<bool> is_back_{false}, locked_out_{false};
  os::Upkeep upkeep_;
  client::OnReturn on_return_;
};

}  // namespace skerry::app
