// NodeIpam: gives each node its range of pod addresses of each family, spec.podCIDRs, out of the cluster's. A node that
// was deleted and registers again gets the range that its pods still have, as long as others are free for new nodes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "control/controllers/part.h"
#include "lib/base/ip_address.h"

namespace skerry::controllers {

// A range cut into equal parts: 10.42.0.0/16 into /24.
class CidrParts {
 public:
  static Result<CidrParts> parse(const std::string& cidr, int part_bits);
  uint32_t size() const { return count_; }
  std::string part(uint32_t index) const;  // "10.42.7.0/24"
  // Nothing if the range is not one of the parts.
  std::optional<uint32_t> index_of(const std::string& cidr) const;

 private:
  IpRange all_;
  uint32_t count_ = 0;
  int part_bits_ = 24;
};

class NodeIpam final : public Part {
 public:
  // For each family, the primary first. Nodes are told `backend` with their ranges (kube/api/node_network.h).
  NodeIpam(Context& context, std::vector<CidrParts> parts, std::string backend);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // Used by one reconcile at a time. The nodes may not be in the cache yet, or be gone.
  struct Family {
    CidrParts parts;
    std::map<std::string, uint32_t> given = {};    // by node
    std::map<uint32_t, std::string> holders = {};  // the last that had it

    void note(const std::string& node, uint32_t index);
  };
  // Remembers the node's ranges, and says which they are.
  Json note(const api::Object& node);
  // A range for the node: the one it had, one that nobody had, one of a node that has gone.
  std::optional<uint32_t> choose(const Family& family, const std::string& node);

  client::EventRecorder events_;
  const std::string backend_;
  std::vector<Family> families_;
  bool knows_all_ = false;  // of those that were there at the start
};

}  // namespace skerry::controllers
