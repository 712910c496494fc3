// HubKeyring: the hub's current identity, and where it is stored. Thread-safe, with one writer at a time.
//
// It is always in files. Where other hubs may lead, it is also in a Secret, from which the next leader takes it.
#pragma once

#include <memory>
#include <string>

#include "delivery/fleet/hub/identity.h"
#include "kube/client/client.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

inline constexpr char kHubIdentitySecret[] = "skerry-hub-identity";

class HubKeyring {
 public:
  HubKeyring(client::Client& client, std::string server_dir, bool shares_store)
      : client_(client), server_dir_(std::move(server_dir)), shares_store_(shares_store) {}

  // Creates an identity for a new hub. It must succeed before current() is called.
  Status load();
  std::shared_ptr<const HubIdentity> current() const { return *current_.lock(); }
  Status replace(HubIdentity identity);

 private:
  client::Client& client_;
  const std::string server_dir_;
  const bool shares_store_;
  Guarded<std::shared_ptr<const HubIdentity>> current_;
};

// The card that new tokens pin. It works on any hub, and writes nothing.
Result<std::string> current_hub_card(client::Client& client, const std::string& server_dir);

}  // namespace skerry::fleet
