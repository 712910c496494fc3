// Passwords: those of a Secret, as htpasswd writes them, for basic authentication. Pure.
#pragma once

#include <map>
#include <string>

#include "json/json.h"

namespace skerry::ingress {

class Passwords {
 public:
  // A file under the key "auth", or a key for each user.
  explicit Passwords(const Json& secret);
  // $apr1$, {SHA} and {PLAIN} are; users with other hashes do not get in.
  bool all_understood() const;
  bool admit(std::string_view authorization) const;

 private:
  std::map<std::string, std::string> hashes_;
};

}  // namespace skerry::ingress
