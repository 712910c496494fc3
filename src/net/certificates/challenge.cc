#include "net/certificates/challenge.h"

#include "lib/base/strings.h"

namespace skerry::issuer {
namespace {

constexpr char kChallengesNote[] = "skerry.io/challenges";

}  // namespace

bool is_challenge_token(std::string_view text) {
  constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  return !text.empty() && text.size() <= 128 && text.find_first_not_of(kLetters) == std::string_view::npos;
}

std::vector<Challenge> challenges_in(const api::ObjectPtr& service) {
  std::vector<Challenge> all;
  const std::string lines = service ? json::str(service->json(), {"metadata", "annotations", kChallengesNote}) : "";
  for (std::string_view line : split(lines, '\n'))
    if (const auto w = split(line, ' '); w.size() == 4 && is_dns_subdomain(w[1]) && is_challenge_token(w[2]))
      all.push_back({std::string(w[0]), std::string(w[1]), std::string(w[2]), std::string(w[3])});
  return all;
}

Json challenges_service(const std::vector<Challenge>& challenges) {
  std::string lines;
  for (const Challenge& c : challenges) lines += join({c.type, c.host, c.token, c.thumbprint}, " ") + "\n";
  Json service;
  service["metadata"]["name"] = kChallengesName;
  service["metadata"]["annotations"][kChallengesNote] = lines;
  return service;
}

}  // namespace skerry::issuer
