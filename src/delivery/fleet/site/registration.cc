#include "delivery/fleet/site/registration.h"

#include <algorithm>

#include "delivery/fleet/replication/secret_data.h"
#include "kube/api/site_backups.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/os/files.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {
namespace {

// Each is a file, and a key of the Secret.
constexpr char kSiteKeyFile[] = "key", kFirstCardFile[] = "hub.json", kHubStateFile[] = "hub-state.json";
constexpr const char* kRegistrationFiles[] = {kSiteKeyFile, kFirstCardFile, kHubStateFile};
constexpr char kSettingsKey[] = "settings", kServersKey[] = "servers";

// Empty if it is absent or damaged. The key's file ends with a newline, and its value in the Secret does not.
Result<std::string> read_registration_file(const std::string& directory, const std::string& name) {
  const Result<std::string> text = auth::read_secret_file(directory + "/" + name);
  if (!text && text.error().is(Reason::kInternalError)) return text.error();
  return std::string(trim(text.value_or("")));
}

Status write_registration_file(const std::string& directory, const std::string& name, const std::string& content) {
  if (read_registration_file(directory, name).value_or("") == content) return {};
  TRY(os::make_dirs(directory, 0700));
  return auth::write_secret_file(directory + "/" + name, name == kSiteKeyFile ? content + "\n" : content);
}

void add_missing_files(Json& secret, const std::string& directory) {
  for (const char* name : kRegistrationFiles)
    if (const std::string own = read_registration_file(directory, name).value_or("");
        !own.empty() && secret_value(secret, name).empty())
      set_secret_value(secret, name, own);
}

std::vector<std::string> list_in_secret(const Json& secret, const char* key) {
  return json::strings(json::parse_json(secret_value(secret, key)).value_or(Json()));
}

Result<Json> read_hub_state(const std::string& directory, const std::string& first_card) {
  Json state = json::parse_json(TRY(read_registration_file(directory, kHubStateFile))).value_or(Json());
  // An older version may have moved the site to another hub.
  return json::str(state, "firstCard") == tree::digest_of(first_card) ? state : Json();
}

KnownHub known_hub_in(const Json& state, const std::string& first_card) {
  return {.trusted = {json::str(state, "current", first_card), json::str(state, "next")},
          .addresses = json::strings(json::find(state, "addresses")),
          .is_replicated = json::boolean(state, "replicated")};
}

}  // namespace

KnownHub read_known_hub(const std::string& directory) {
  const std::string first_card = read_registration_file(directory, kFirstCardFile).value_or("");
  return known_hub_in(read_hub_state(directory, first_card).value_or(Json()), first_card);
}

Status Registration::load() {
  const Json stored = TRY(read_or_new(client_, api::kSecrets, kRegistrationSecret));
  for (const char* name : kRegistrationFiles)
    if (const std::string shared = secret_value(stored, name); !shared.empty())
      TRY(write_registration_file(directory_, name, shared));
  TRY(os::make_dirs(directory_, 0700));
  secret_ = TRY(auth::load_or_create_secret(directory_ + "/" + kSiteKeyFile, "", random_));
  Json completed = stored;
  add_missing_files(completed, directory_);
  if (is_stored_object(stored) && completed != stored) TRY(write_back(client_, api::kSecrets, completed));

  const std::string first_card = TRY(read_registration_file(directory_, kFirstCardFile));
  const Json state = TRY(read_hub_state(directory_, first_card));
  first_card_ = first_card;
  other_pin_ = json::str(state, "pin");
  hub_ = known_hub_in(state, first_card);
  return {};
}

std::string site_key_for(const std::string& first_card, const std::string& secret) {
  return tree::digest_of(card_authority(first_card) + secret);
}

std::string Registration::site_key() const { return site_key_for(first_card_, secret_); }

bool Registration::accepts_pin(const std::string& pin) const {
  return !first_card_.empty() && (pin.empty() || pin == other_pin_ || pin == tree::digest_of(first_card_));
}

Status Registration::take_pinned_card(const std::string& card, const KeyHistory& history) {
  KnownHub hub = hub_;
  if (first_card_.empty() || !is_same_hub(hub.trusted.current, card, history)) {
    TRY(write(kFirstCardFile, card));
    first_card_ = card;
    hub = {.trusted = {.current = card}};
  }
  hub.trusted = follow_key_history(hub.trusted, history);
  return write_hub_state(std::move(hub), tree::digest_of(card));
}

Status Registration::update(KnownHub hub) {
  return hub == hub_ ? Status() : write_hub_state(std::move(hub), other_pin_);
}

Status Registration::write_hub_state(KnownHub hub, std::string pin) {
  Json state;
  state["firstCard"] = tree::digest_of(first_card_);
  state["pin"] = pin;
  state["current"] = hub.trusted.current;
  state["next"] = hub.trusted.next;
  state["addresses"] = hub.addresses;
  state["replicated"] = hub.is_replicated;
  TRY(write(kHubStateFile, json::dump(state)));
  hub_ = std::move(hub);
  other_pin_ = std::move(pin);
  return {};
}

Status Registration::write(const std::string& name, const std::string& content) {
  Json secret = TRY(read_or_new(client_, api::kSecrets, kRegistrationSecret));
  if (is_stored_object(secret)) {
    set_secret_value(secret, name, content);
    TRY(write_back(client_, api::kSecrets, secret));
  }
  return write_registration_file(directory_, name, content);
}

Status confirm_new_identity(client::Client& client, const std::string& directory) {
  Json system = TRY(client.get(api::kNamespaces, "", kSharedNamespace))->json();
  if (!api::site_backups::has_unconfirmed_identity(system)) return {};
  const std::string key = TRY(read_registration_file(directory, kSiteKeyFile));
  const std::string old_keys = json::str(system, {"metadata", "annotations", api::site_backups::kNewIdentity});
  if (key.empty() || old_keys.contains(api::site_backups::key_digest(key))) return {};
  system["metadata"]["annotations"].erase(api::site_backups::kNewIdentity);
  TRY(client.update(api::kNamespaces, "", std::move(system)));
  return {};
}

Status publish_site_settings(client::Client& client, const std::string& directory, const std::string& server,
                             const std::vector<std::string>& flags) {
  const Json before = TRY(read_or_new(client, api::kSecrets, kRegistrationSecret));
  std::vector<std::string> servers = list_in_secret(before, kServersKey);
  if (std::erase(servers, server) == 0 && flags.empty()) return {};
  Json secret = before;
  if (!flags.empty()) {
    servers.push_back(server);
    std::ranges::sort(servers);
    set_secret_value(secret, kSettingsKey, json::dump(Json(flags)));
    add_missing_files(secret, directory);
  }
  set_secret_value(secret, kServersKey, json::dump(Json(servers)));
  if (servers.empty()) secret["data"].erase(kSettingsKey);
  return secret == before ? Status() : write_back(client, api::kSecrets, secret);
}

std::vector<std::string> stored_site_settings(const Json& secret, const std::string& server) {
  std::vector<std::string> servers = list_in_secret(secret, kServersKey);
  std::erase(servers, server);
  return servers.empty() ? std::vector<std::string>() : list_in_secret(secret, kSettingsKey);
}

}  // namespace skerry::fleet
