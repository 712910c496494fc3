// SignaturePolicy: the spec of an ImageSignaturePolicy, which says what images need a signature by which keys. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"
#include "lib/oci/signing_key.h"

namespace skerry::oci {

// Returns "host[:port]/path" in one spelling for all the spellings that reach the same repository.
std::string canonical_repository(std::string_view registry, std::string_view path);

class SignaturePolicy {
 public:
  // An invalid spec gives a policy without keys. If its `images` are invalid, it covers every repository.
  SignaturePolicy(std::string name, const Json& spec);

  const std::string& name() const { return name_; }
  // The error begins with the path of the invalid field.
  const Status& validity() const { return validity_; }
  const std::vector<SigningKey>& keys() const { return keys_; }

  // Both take a result of canonical_repository().
  bool covers(const std::string& repository) const;
  bool excludes(const std::string& repository) const;

 private:
  Status read(const Json& spec);

  std::string name_;
  std::vector<std::string> images_{"*"}, excluded_;
  std::vector<SigningKey> keys_;
  Status validity_;
};

}  // namespace skerry::oci
