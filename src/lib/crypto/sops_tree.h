// A file of SOPS as SOPS reads it: keys in their order, and YAML 1.2's scalars ("yes" is text). Internal to sops*.cc.
#pragma once

#include "lib/crypto/sops.h"
#include "lib/json/json.h"

namespace skerry::crypt {

struct SopsNode {
  std::string key{};  // in a map
  Json value{};       // a scalar; of a map or list an empty one
  std::vector<SopsNode> children{};
};

// Its documents.
Result<std::vector<SopsNode>> read_sops_tree(std::string_view text, SopsFormat format);
Json to_json(const SopsNode& node);

}  // namespace skerry::crypt
