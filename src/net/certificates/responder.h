// A node's answers to the challenges of the moment.
#pragma once

#include <map>

#include "lib/http/tls.h"
#include "net/certificates/challenge.h"

namespace skerry::issuer {

struct Answers {
  std::map<std::string, std::string, std::less<>> pages{};  // HTTP-01: by host and path, "shop.example/.well-known/..."
  std::map<std::string, http::SslContext, std::less<>> proofs{};  // TLS-ALPN-01: by host
  std::vector<std::string> page_tokens{}, proof_tokens{};

  bool empty() const { return pages.empty() && proofs.empty(); }
  Json tokens(bool of_pages, bool of_proofs) const;  // for kChallengesPath
};

Answers answers_to(const std::vector<Challenge>& challenges);

}  // namespace skerry::issuer
