#include "delivery/fleet/hub/identity.h"

#include <algorithm>

#include "kube/auth/openssl.h"
#include "lib/base/random.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {
namespace {

constexpr char kHubAuthorityName[] = "skerry-hub-ca";
constexpr char kHubAuthority[] = "/tls/hub-ca", kHubSigningKey[] = "/tls/hub-signing.key";
// The whole identity. If it exists, the files above are only copies of the active keys, for older versions.
constexpr char kHubIdentityFile[] = "/tls/hub-identity.json";

Result<std::string> make_card(const HubKeys& keys, const std::string& previous_card) {
  const auto public_keys = TRY(auth::JwtKey::from_pem(keys.signing_key));
  Json card;
  card["authority"] = keys.authority.cert_pem;
  card["keys"].push_back(public_keys.front().public_jwk());
  if (!previous_card.empty()) card["previous"] = tree::digest_of(previous_card);
  return json::dump(card);
}

Json hub_keys_to_json(const HubKeys& keys) {
  Json value;
  value["caCertificate"] = keys.authority.cert_pem;
  value["caKey"] = keys.authority.key_pem;
  value["signingKey"] = keys.signing_key;
  return value;
}

HubKeys hub_keys_from_json(const Json& value) {
  return {{json::str(value, "caCertificate"), json::str(value, "caKey")}, json::str(value, "signingKey")};
}

Result<HubIdentity> with_derived_members(HubIdentity identity) {
  const size_t from_end = identity.is_rotating() ? 2 : 1;
  if (identity.history.size() < from_end) return internal_error("the history of the hub's keys is incomplete");
  TRY(auth::Authority::from_pem(identity.active.authority));
  identity.key = TRY(auth::parse_private_key(identity.active.signing_key));
  identity.card = identity.history[identity.history.size() - from_end].card;
  return identity;
}

Status write_if_changed(const std::string& path, const std::string& content, int mode = 0600) {
  return auth::read_secret_file(path).value_or("") == content ? Status() : auth::write_secret_file(path, content, mode);
}

}  // namespace

Result<HubKeys> HubKeys::generate() {
  HubKeys keys;
  keys.authority = TRY(auth::make_authority(kHubAuthorityName + ("-" + hex_encode(SystemRandom().bytes(4)))));
  keys.signing_key = TRY(auth::make_private_key());
  return keys;
}

Result<HubIdentity> HubIdentity::from_keys(HubKeys keys) {
  std::string card = TRY(make_card(keys, ""));
  return with_derived_members({.active = std::move(keys), .history = {{.card = std::move(card)}}});
}

Result<HubIdentity> HubIdentity::parse(const std::string& text) {
  const Json value = TRY(json::parse_json(text));
  return with_derived_members({.active = hub_keys_from_json(json::find(value, "active")),
                               .next = hub_keys_from_json(json::find(value, "next")),
                               .history = key_history_from_json(json::find(value, "history")),
                               .steps = json::integer(value, "steps")});
}

std::string HubIdentity::encode() const {
  Json value;
  value["active"] = hub_keys_to_json(active);
  if (is_rotating()) value["next"] = hub_keys_to_json(next);
  value["history"] = key_history_to_json(history);
  value["steps"] = steps;
  return json::dump(value);
}

Result<HubIdentity> HubIdentity::open(const std::string& server_dir) {
  if (const std::string file = server_dir + kHubIdentityFile; TRY(os::is_present(file))) {
    const std::string text = TRY(auth::read_secret_file(file));
    auto identity = parse(text);
    if (!identity) return Error(Reason::kGone, file + ": " + identity.error().message);
    return identity;
  }
  HubKeys keys;
  keys.authority.cert_pem =
      TRY(auth::Authority::load_or_create(server_dir + kHubAuthority, kHubAuthorityName)).cert_pem();
  keys.authority.key_pem = TRY(auth::read_secret_file(server_dir + kHubAuthority + ".key"));
  keys.signing_key = TRY(auth::load_or_create_private_key(server_dir + kHubSigningKey));
  return from_keys(std::move(keys));
}

Status HubIdentity::save(const std::string& server_dir) const {
  TRY(write_if_changed(server_dir + kHubIdentityFile, encode()));
  TRY(write_if_changed(server_dir + kHubAuthority + ".key", active.authority.key_pem));
  TRY(write_if_changed(server_dir + kHubAuthority + ".crt", active.authority.cert_pem, 0644));
  return write_if_changed(server_dir + kHubSigningKey, active.signing_key);
}

bool HubIdentity::exists(const std::string& server_dir) {
  // A user who may not read the directory is not on a hub, as far as commands are concerned.
  return os::exists(server_dir + kHubSigningKey) || os::exists(server_dir + kHubIdentityFile) ||
         os::exists(server_dir + "/hub");
}

bool has_hub_identity_file(const std::string& server_dir) {
  return os::is_present(server_dir + kHubIdentityFile).value_or(true);
}

bool has_hub_key_files(const std::string& server_dir) {
  return os::is_present(server_dir + kHubSigningKey).value_or(true) || has_hub_identity_file(server_dir);
}

Result<HubIdentity> HubIdentity::with_next_keys() const {
  if (is_rotating())
    return Error(Reason::kConflict, "a rotation is in progress. Finish it with `skerry hub keys retire`");
  HubIdentity rotated = *this;
  ++rotated.steps;
  rotated.next = TRY(HubKeys::generate());
  KeyRecord record;
  record.card = TRY(make_card(rotated.next, card));
  record.endorsement = TRY(sign_key_statement(KeyStatement::kEndorsement, record.card, key.get()));
  rotated.history.push_back(std::move(record));
  if (rotated.history.size() > kMaxKeyRecords) rotated.history.erase(rotated.history.begin());
  return rotated;
}

Result<HubIdentity> HubIdentity::with_old_keys_retired() const {
  if (!is_rotating())
    return Error(Reason::kConflict, "no rotation is in progress. Start one with `skerry hub keys rotate`");
  HubIdentity retired = TRY(with_derived_members({.active = next, .history = history, .steps = steps + 1}));
  retired.history.back().activation =
      TRY(sign_key_statement(KeyStatement::kActivation, retired.card, retired.key.get()));
  return retired;
}

TrustedCards HubIdentity::trusted() const { return {card, is_rotating() ? history.back().card : ""}; }

bool HubIdentity::supersedes(const HubIdentity& other) const {
  return steps > other.steps && std::ranges::count(history, other.card, &KeyRecord::card) > 0;
}

}  // namespace skerry::fleet
