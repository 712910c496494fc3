#include "kube/auth/key_proof.h"

#include <doctest/doctest.h>

namespace skerry::auth {

TEST_CASE("key proof: it is good for one key, name, challenge and key of TLS") {
  const std::string key(kNodeKeyBytes, 'a'), known = public_node_key(key).value();
  const KeyProof proof = KeyProof::parse(KeyProof::make(key, "n1", "7-ab", "tls").value().format()).value();
  CHECK(proof.is_by(known, "n1"));
  CHECK_FALSE(proof.is_by(known, "n2"));
  CHECK_FALSE(proof.is_by(public_node_key(std::string(kNodeKeyBytes, 'b')).value(), "n1"));
  CHECK_FALSE(proof.is_by("", "n1"));
  CHECK_FALSE(KeyProof{"8-ab", proof.tls_key_hash, proof.signature}.is_by(known, "n1"));
  CHECK_FALSE(KeyProof{proof.challenge, "other", proof.signature}.is_by(known, "n1"));
}

TEST_CASE("key proof: a challenge is good for two minutes, with who has made it") {
  const MonoTime made(seconds(1000));
  const std::string challenge = make_challenge("secret", made);
  CHECK(is_fresh_challenge(challenge, "secret", made + seconds(120)));
  CHECK_FALSE(is_fresh_challenge(challenge, "secret", made + seconds(121)));
  CHECK_FALSE(is_fresh_challenge(challenge, "another", made));
  CHECK_FALSE(is_fresh_challenge("2" + challenge.substr(1), "secret", made + seconds(1000)));
}

}  // namespace skerry::auth
