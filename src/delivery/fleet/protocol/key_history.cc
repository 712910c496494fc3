#include "delivery/fleet/protocol/key_history.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {
namespace {

constexpr size_t kCardIdLength = 12;

Json parse_card(const std::string& card) { return json::parse_json(card).value_or(Json()); }

const char* claim_of(KeyStatement statement) {
  return statement == KeyStatement::kEndorsement ? "endorses" : "activates";
}

bool is_signed_statement(const std::string& token, KeyStatement statement, const std::string& card,
                         const std::string& signer) {
  const auto jwt = auth::Jwt::parse(token);
  return jwt && json::str(jwt->claims, claim_of(statement)) == tree::digest_of(card) &&
         auth::verified_by(auth::JwtKey::from_key_set(parse_card(signer)), *jwt);
}

// A card names its predecessor, so that one hub cannot claim another hub's card as its successor.
bool is_successor(const KeyRecord& record, const std::string& previous, const std::string& signer) {
  return json::str(parse_card(record.card), "previous") == tree::digest_of(previous) &&
         is_signed_statement(record.endorsement, KeyStatement::kEndorsement, record.card, signer);
}

// By its CA, because a hub that was rolled back to an older version leaves `previous` out of its card.
KeyHistory::const_iterator find_card(const KeyHistory& history, const std::string& card) {
  const std::string authority = card_authority(card);
  return std::ranges::find_if(history, [&](const KeyRecord& one) { return card_authority(one.card) == authority; });
}

bool descends_from(const std::string& later, const std::string& earlier, const KeyHistory& history) {
  auto record = find_card(history, earlier);
  if (record == history.end()) return false;
  for (std::string signer = earlier; ++record != history.end(); signer = record->card) {
    if (!is_successor(*record, record[-1].card, signer)) return false;
    if (record->card == later) return true;
  }
  return false;
}

}  // namespace

Json key_history_to_json(const KeyHistory& history) {
  Json records = Json::array();
  for (const KeyRecord& record : history) {
    Json& entry = records.emplace_back();
    entry["card"] = record.card;
    entry["endorsement"] = record.endorsement;
    entry["activation"] = record.activation;
  }
  return records;
}

KeyHistory key_history_from_json(const Json& value) {
  KeyHistory history;
  if (!value.is_array() || value.size() > kMaxKeyRecords) return history;
  for (const Json& entry : value)
    history.push_back({json::str(entry, "card"), json::str(entry, "endorsement"), json::str(entry, "activation")});
  return history;
}

Result<std::string> sign_key_statement(KeyStatement statement, const std::string& card, EVP_PKEY* key) {
  Json claims;
  claims[claim_of(statement)] = tree::digest_of(card);
  const std::string text = base64url_encode(R"({"alg":"ES256"})") + "." + base64url_encode(json::dump(claims));
  const std::string signature = TRY(auth::sign_es256(key, text));
  return text + "." + base64url_encode(signature);
}

std::string card_authority(const std::string& card) { return json::str(parse_card(card), "authority"); }

std::string card_id(const std::string& card) { return tree::digest_of(card_authority(card)).substr(0, kCardIdLength); }

std::string TrustedCards::ids() const { return card_id(current) + (next.empty() ? "" : "," + card_id(next)); }

std::string TrustedCards::authorities() const { return card_authority(current) + card_authority(next); }

std::vector<auth::JwtKey> TrustedCards::signing_keys() const {
  std::vector<auth::JwtKey> keys = auth::JwtKey::from_key_set(parse_card(current));
  for (auth::JwtKey& key : auth::JwtKey::from_key_set(parse_card(next))) keys.push_back(std::move(key));
  return keys;
}

std::string valid_key_ids(std::string_view text) {
  const bool is_valid =
      text.size() <= 2 * kCardIdLength + 1 && text.find_first_not_of("0123456789abcdef,") == text.npos;
  return std::string(is_valid ? text : "");
}

TrustedCards follow_key_history(const TrustedCards& trusted, const KeyHistory& history) {
  auto record = find_card(history, trusted.current);
  if (record == history.end()) return trusted;
  TrustedCards followed{.current = trusted.current};
  while (++record != history.end() && is_successor(*record, record[-1].card, followed.current)) {
    if (!is_signed_statement(record->activation, KeyStatement::kActivation, record->card, record->card)) {
      followed.next = record->card;
      break;
    }
    followed.current = record->card;
  }
  return followed;
}

bool is_same_hub(const std::string& card, const std::string& other, const KeyHistory& history) {
  return card_authority(card) == card_authority(other) || descends_from(card, other, history) ||
         descends_from(other, card, history);
}

}  // namespace skerry::fleet
