// Keyring: which values are sealed with which key, as Kubernetes' EncryptionConfiguration says, and in its form:
// "k8s:enc:aesgcm:v1:<the key's name>:<nonce, text, tag>". An immutable value.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/crypto/box.h"

namespace skerry::crypt {

struct Key {
  Method method = Method::kNone;
  std::string name, secret;
  bool operator==(const Key&) const = default;
};

struct Rule {
  std::vector<std::string> resources;  // "secrets", "deployments.apps", "*.apps", "*." (the core group), "*.*"
  std::vector<Key> keys;               // the first one is written with, the others may be read with
  bool operator==(const Rule&) const = default;
};

class Keyring {
 public:
  Keyring() = default;  // seals nothing
  explicit Keyring(std::vector<Rule> rules) : rules_(std::move(rules)) {}

  // apiserver.config.k8s.io/v1 EncryptionConfiguration, YAML or JSON. BadRequest names the field that is wrong.
  static Result<Keyring> parse(std::string_view text);
  std::string text() const;  // the same, in JSON
  const std::vector<Rule>& rules() const { return rules_; }

  static bool is_sealed(std::string_view value);

  // What a new value of "/registry/secrets/default/x" is sealed with; null: nothing. Heartbeats, nodes and leases,
  // never are.
  const Key* key_for(std::string_view path) const;
  // Whether `value`, as it lies there, would be written otherwise today.
  bool is_stale(std::string_view path, std::string_view value) const;
  Result<std::string> seal(const Key& key, std::string_view path, std::string_view text, Random& random) const;
  // Of a value that is_sealed(). ServiceUnavailable: its key is not here, or another one has its name.
  Result<std::string> unseal(std::string_view path, std::string_view value) const;
  // All that it may seal begins with one of these.
  std::vector<std::string> prefixes() const;

 private:
  const Rule* rule_for(std::string_view path) const;
  const Key* find(Method method, std::string_view name) const;

  std::vector<Rule> rules_;
};

}  // namespace skerry::crypt
