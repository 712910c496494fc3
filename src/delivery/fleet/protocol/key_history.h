// KeyHistory: the public keys that a hub has had, each signed by the one before. Pure.
//
// A card is the JSON text {"authority": PEM, "keys": [JWK], "previous": digest of the card before}. The history is
// public and verifies itself, so a site that trusts any card in it finds the current one, over any connection.
#pragma once

#include <string>
#include <vector>

#include "kube/auth/jwt.h"

namespace skerry::fleet {

inline constexpr char kKeyHistoryPath[] = "/keys";
inline constexpr size_t kMaxKeyRecords = 20;

struct KeyRecord {
  std::string card{};
  std::string endorsement{};  // signed by the key before; the first card has none
  std::string activation{};   // signed by its own key once the hub uses it; the first card needs none
};
using KeyHistory = std::vector<KeyRecord>;  // the oldest first

Json key_history_to_json(const KeyHistory& history);
KeyHistory key_history_from_json(const Json& value);  // empty if it is too long

enum class KeyStatement { kEndorsement, kActivation };
Result<std::string> sign_key_statement(KeyStatement statement, const std::string& card, EVP_PKEY* key);

// The PEM certificate of a card's CA; empty if the card is malformed.
std::string card_authority(const std::string& card);
// A short name for a card's keys.
std::string card_id(const std::string& card);

struct TrustedCards {
  std::string current{};
  std::string next{};  // only during a rotation

  std::string ids() const;  // separated by a comma
  std::string authorities() const;
  std::vector<auth::JwtKey> signing_keys() const;
  bool operator==(const TrustedCards&) const = default;
};

// `text` if it has the form of TrustedCards::ids(), and otherwise nothing.
std::string valid_key_ids(std::string_view text);

// Follows the records after `trusted.current` as far as their signatures are valid. It never returns an earlier card,
// and a history without `trusted.current` changes nothing.
TrustedCards follow_key_history(const TrustedCards& trusted, const KeyHistory& history);

// Whether both cards are of one hub: the later one descends from the earlier one by valid endorsements.
bool is_same_hub(const std::string& card, const std::string& other, const KeyHistory& history);

}  // namespace skerry::fleet
