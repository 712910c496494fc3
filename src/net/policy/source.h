// Source: the clients that one entry of an AuthorizationPolicy's `from` matches, by their workload identity. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "net/policy/parties.h"

namespace skerry::policy {

struct Source {
  struct Condition {
    enum class On : uint8_t { kPrincipal, kNamespace, kServiceAccount } on = On::kPrincipal;
    bool is_negated = false;
    std::vector<std::string> patterns{};  // "a", "a*", "*a", or "*" for any identity
  };
  std::vector<Condition> conditions{};  // all of them must hold

  // A pod outside the mesh has no identity. The ingress stands for everything that nodes forward, so it has one only
  // for a source that names it in full.
  bool matches(const Party& party, const Directory& directory) const;
  bool matches_anonymous() const;

  size_t size() const;  // the number of patterns
  std::string to_string() const;
};

}  // namespace skerry::policy
