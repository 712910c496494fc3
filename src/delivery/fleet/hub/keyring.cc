#include "delivery/fleet/hub/keyring.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/log.h"

namespace skerry::fleet {
namespace {

constexpr char kIdentityKey[] = "identity.json";

// The Secret wins, unless an older snapshot has been restored over it and the files have the later keys.
Result<HubIdentity> newest_identity(const Json& secret, const std::string& server_dir) {
  if (!is_stored_object(secret)) return HubIdentity::open(server_dir);
  auto stored = HubIdentity::parse(secret_value(secret, kIdentityKey));
  if (!stored)
    return internal_error(std::string("the Secret ") + kHubIdentitySecret + " is corrupt: " + stored.error().message);
  if (!has_hub_key_files(server_dir)) return stored;
  auto own = HubIdentity::open(server_dir);
  // Only hub-identity.json can have later keys. The Secret may replace it if it is damaged, but not if a read fails.
  if (!own && own.error().is(Reason::kInternalError) && has_hub_identity_file(server_dir)) return own;
  return own && own->supersedes(*stored) ? own : stored;
}

Result<bool> has_registered_sites(client::Client& client) {
  const api::List sites = TRY(client.list(sites_gvr()));
  return std::ranges::any_of(sites.items, [](const api::ObjectPtr& site) {
    return !json::str(site->json(), {"spec", "keyHash"}).empty();
  });
}

}  // namespace

Status HubKeyring::load() {
  const Json secret = TRY(read_or_new(client_, api::kSecrets, kHubIdentitySecret));
  // New keys would lock all sites out.
  if (shares_store_ && !is_stored_object(secret) && !has_hub_key_files(server_dir_) &&
      TRY(has_registered_sites(client_)))
    return Error(Reason::kConflict, std::string("the hub has sites, but neither this server nor the Secret ") +
                                        kHubIdentitySecret + " has its keys. Copy server/tls/hub-* from another hub");
  HubIdentity identity = TRY(newest_identity(secret, server_dir_));
  if (shares_store_ || is_stored_object(secret) || identity.steps > 0) return replace(std::move(identity));
  *current_.lock() = std::make_shared<const HubIdentity>(std::move(identity));
  return {};
}

Status HubKeyring::replace(HubIdentity identity) {
  Json secret = TRY(read_or_new(client_, api::kSecrets, kHubIdentitySecret));
  const bool uses_secret = shares_store_ || is_stored_object(secret);
  if (const std::string text = identity.encode(); uses_secret && secret_value(secret, kIdentityKey) != text) {
    set_secret_value(secret, kIdentityKey, text);
    TRY(write_back(client_, api::kSecrets, secret));
  }
  if (Status saved = identity.save(server_dir_); !saved) {
    if (!uses_secret) return saved;
    LOG_WARN("hub", "cannot copy the hub's keys to this server's disk: " << saved.error().message);
  }
  *current_.lock() = std::make_shared<const HubIdentity>(std::move(identity));
  return {};
}

Result<std::string> current_hub_card(client::Client& client, const std::string& server_dir) {
  const Json secret = TRY(read_or_new(client, api::kSecrets, kHubIdentitySecret));
  if (!is_stored_object(secret) && !has_hub_key_files(server_dir))
    return Error(Reason::kServiceUnavailable, "the hub has not created its keys yet. Try again in a moment");
  return TRY(newest_identity(secret, server_dir)).card;
}

}  // namespace skerry::fleet
