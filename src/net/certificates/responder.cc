#include "net/certificates/responder.h"

#include "net/certificates/keys.h"
#include "net/certificates/settings.h"

namespace skerry::issuer {
namespace {

Result<http::SslContext> proof_for(const Challenge& challenge) {
  const std::string key = TRY(auth::make_private_key());
  const std::string certificate = TRY(challenge_certificate(key, challenge.host, challenge.authorization()));
  return http::make_server_context({certificate, key});
}

}  // namespace

Json Answers::tokens(bool of_pages, bool of_proofs) const {
  std::vector<std::string> all;
  if (of_pages) all = page_tokens;
  if (of_proofs) all.insert(all.end(), proof_tokens.begin(), proof_tokens.end());
  return all;
}

Answers answers_to(const std::vector<Challenge>& challenges) {
  Answers answers;
  for (const Challenge& challenge : challenges) {
    if (challenge.type == kHttp01) {
      answers.pages[challenge.host + "/.well-known/acme-challenge/" + challenge.token] = challenge.authorization();
      answers.page_tokens.push_back(challenge.token);
    } else if (const auto proof = proof_for(challenge)) {
      answers.proofs[challenge.host] = *proof;
      answers.proof_tokens.push_back(challenge.token);
    }
  }
  return answers;
}

}  // namespace skerry::issuer
