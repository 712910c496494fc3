// Registration: a site's key, the keys of its hub that it trusts, and the hub's addresses. For one thread at a time.
//
// They are files in server/site. Where other servers may lead, they are also in a Secret, which wins over the files
// and also holds the site's settings.
#pragma once

#include <string>
#include <vector>

#include "delivery/fleet/protocol/key_history.h"
#include "kube/client/client.h"
#include "lib/base/random.h"

namespace skerry::fleet {

// A server that has the site's settings creates it, unless it is the cluster's only server.
inline constexpr char kRegistrationSecret[] = "skerry-site-key";

// What the site has learned from its hub.
struct KnownHub {
  TrustedCards trusted{};
  std::vector<std::string> addresses{};
  bool is_replicated = false;  // Another hub can take over.
  bool operator==(const KnownHub&) const = default;
};

// As it is stored in server/site. Any thread.
KnownHub read_known_hub(const std::string& directory);
// What a site with the secret in server/site/key shows to the hub whose card it first pinned.
std::string site_key_for(const std::string& first_card, const std::string& secret);

class Registration {
 public:
  Registration(client::Client& client, std::string directory, Random& random)
      : client_(client), directory_(std::move(directory)), random_(random) {}

  // Reads everything, and creates the site's key if there is none.
  Status load();

  // The card that the site's first token pinned; empty if it has none yet. A rotation does not change it.
  const std::string& first_card() const { return first_card_; }
  const KnownHub& hub() const { return hub_; }
  // What the site shows to the hub. It differs for each hub, so that a former hub cannot impersonate the site.
  std::string site_key() const;
  // Whether a token with this pin is known to be from the site's hub.
  bool accepts_pin(const std::string& pin) const;

  // Takes the card that a token pins. If it is of another hub than the present one, the site moves there.
  Status take_pinned_card(const std::string& card, const KeyHistory& history);
  Status update(KnownHub hub);

 private:
  Status write(const std::string& name, const std::string& content);
  Status write_hub_state(KnownHub hub, std::string pin);

  client::Client& client_;
  const std::string directory_;
  Random& random_;
  std::string secret_, first_card_;
  std::string other_pin_;  // of a token from before or after a rotation
  KnownHub hub_;
};

// Call it once the hub has accepted the site. A cluster that was restored with a new identity may then use the site's
// backups, unless it still has the key of the old one, as on a cloned disk.
Status confirm_new_identity(client::Client& client, const std::string& directory);

// Records at a server's start whether it has the site's settings, as command-line flags, or none. The cluster keeps
// them until every server that had them has started without them.
Status publish_site_settings(client::Client& client, const std::string& directory, const std::string& server,
                             const std::vector<std::string>& flags);
// Those flags, if a server other than `server` has them.
std::vector<std::string> stored_site_settings(const Json& secret, const std::string& server);

}  // namespace skerry::fleet
