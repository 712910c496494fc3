// Challenges: what every node answers while an ACME server checks a name. They stand in a charter
// (kube/client/node_sources.h) that is there only while there are any.
#pragma once

#include <string>
#include <vector>

#include "kube/api/object.h"

namespace skerry::issuer {

inline constexpr char kChallengesName[] = "skerry-challenges";
inline constexpr char kChallengesKey[] = "kube-system/skerry-challenges";
inline constexpr char kChallengesPath[] = "/stats/challenges";  // of a node: the tokens that it answers, a JSON list

struct Challenge {
  std::string type, host, token;
  std::string thumbprint;  // of the account's key

  std::string authorization() const { return token + "." + thumbprint; }  // RFC 8555, 8.1
  bool operator==(const Challenge&) const = default;
};

bool is_challenge_token(std::string_view text);

std::vector<Challenge> challenges_in(const api::ObjectPtr& service);  // null: none
Json challenges_service(const std::vector<Challenge>& challenges);

}  // namespace skerry::issuer
