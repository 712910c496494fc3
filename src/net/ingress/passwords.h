// Passwords: those of a Secret, as htpasswd writes them, for basic authentication. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "lib/json/json.h"

namespace skerry::ingress {

// For an event: what is understood.
inline constexpr char kHashesUnderstood[] =
    "bcrypt (of a cost up to 14), $apr1$, $1$, $5$ and $6$ (of up to 500000 rounds), {SHA}, {SSHA} or {PLAIN}";

// That a password is the one of this hash.
struct Claim {
  std::string hash, password;

  bool is_slow() const { return hash.starts_with('$'); }  // up to seconds
  bool holds() const;
};

class Passwords {
 public:
  // A file under the key "auth", or a key for each user.
  explicit Passwords(const Json& secret);
  bool all_understood() const { return all_understood_; }  // the other users do not get in
  // None: it names no user of these.
  std::optional<Claim> claim_of(std::string_view authorization) const;

 private:
  std::map<std::string, std::string> hashes_;
  bool all_understood_ = true;
};

}  // namespace skerry::ingress
