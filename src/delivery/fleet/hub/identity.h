// HubIdentity: the keys by which sites know their hub, and the steps of their rotation. A value.
#pragma once

#include <memory>
#include <string>

#include "delivery/fleet/protocol/key_history.h"
#include "kube/auth/certificates.h"

namespace skerry::fleet {

struct HubKeys {
  static Result<HubKeys> generate();

  auth::KeyPair authority{};  // the CA of the sites' port alone
  std::string signing_key{};  // PEM; signs orders
};

struct HubIdentity {
  // An identity that has never been rotated.
  static Result<HubIdentity> from_keys(HubKeys keys);
  static Result<HubIdentity> parse(const std::string& text);
  std::string encode() const;
  // Reads the files in server/tls, which snapshots include. If there are none, it creates them.
  static Result<HubIdentity> open(const std::string& server_dir);
  Status save(const std::string& server_dir) const;
  // Whether a hub has run there, as the leader or not.
  static bool exists(const std::string& server_dir);

  bool is_rotating() const { return !next.signing_key.empty(); }
  // Adds new keys, which the hub publishes but does not use yet.
  Result<HubIdentity> with_next_keys() const;
  // Replaces the keys in use with the new ones.
  Result<HubIdentity> with_old_keys_retired() const;
  // What an up-to-date site trusts.
  TrustedCards trusted() const;
  // Whether this is `other` after further steps of rotation.
  bool supersedes(const HubIdentity& other) const;

  HubKeys active{}, next{};
  KeyHistory history{};
  int64_t steps = 0;  // of rotation, so far

  // Derived from the members above.
  std::shared_ptr<EVP_PKEY> key{};
  std::string card{};  // of the active keys; tokens have its SHA-256
};

// Whether this server has keys on its own disk.
bool has_hub_key_files(const std::string& server_dir);
bool has_hub_identity_file(const std::string& server_dir);

}  // namespace skerry::fleet
