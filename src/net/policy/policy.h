// All kinds of policies in one form, and what they say about one connection. Pure.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "kube/api/selector.h"
#include "net/policy/parties.h"
#include "net/policy/source.h"

namespace skerry::policy {

enum Direction : size_t { kIn, kOut };
enum class Action { kAllow, kDeny, kPass };
// The mesh's AuthorizationPolicies are asked first, and then the others in this order.
enum class Tier { kAdmin, kNamespace, kBaseline, kMesh };

// Pods, nodes, addresses, or the clients within `addresses` that `source` matches.
struct Choice {
  enum class Of { kPods, kNodes, kAddresses, kSource } of = Of::kAddresses;
  api::LabelSelector labels{};
  std::string ns{};  // of the pods; empty: those that `namespaces` matches
  api::LabelSelector namespaces{};
  Addresses addresses{};
  Source source{};

  // By who it is, not by its address. For kSource: whether the source treats it differently from an anonymous client.
  bool chooses(const Party& party, const Directory& directory) const;
};

struct Rule {
  Action action = Action::kAllow;
  std::string name{};
  std::vector<Choice> peers{};
  Ports ports{};
  // Of the pod that is connected to, with their protocol; none: any.
  std::vector<std::pair<std::string, std::optional<Port>>> named_ports{};

  Ports ports_by_name(const Party& server) const;
  // A pod of which nothing is known may be one of those that it denies.
  bool denies_strangers() const;
};

struct Policy {
  Tier tier = Tier::kNamespace;
  int64_t priority = 0;
  std::string ns{}, name{};
  Choice subject{};
  std::array<bool, 2> isolates{};  // by Direction: what no policy of the namespace allows is denied
  std::array<std::vector<Rule>, 2> rules{};
  std::string remark{};  // what of it is not understood

  const char* kind() const;
  std::string title() const;  // "NetworkPolicy shop/db"
};

// What it does not understand opens nothing.
Policy read_policy(Tier tier, const Json& object);

// Policies in the order in which they are asked.
using Policies = std::vector<const Policy*>;
void put_in_order(Policies& policies);
// Those that say something about this direction of this pod.
Policies policies_about(const Party& pod, Direction direction, const Policies& policies, const Directory& directory);

// Their rules in one row. The first step that fits a connection decides, and the last fits all.
struct Steps {
  struct Step {
    const Policy* policy;  // both null in the last
    const Rule* rule;
    Action action;
  };
  std::vector<Step> steps;
  size_t after_mesh = 0, after_admin = 0;  // where it goes on behind a step of that tier that passes

  Steps(const Policies& about, Direction direction);
  // `next(i)`: the first step from i on that fits.
  template <class Next>
  const Step& deciding(Next next) const {
    const Step* step = &steps[next(0)];
    while (step->action == Action::kPass)
      step = &steps[next(step->policy->tier == Tier::kMesh ? after_mesh : after_admin)];
    return *step;
  }
};

struct Verdict {
  bool allowed = true;
  std::string why{};
};
// What one end, `pod`, says about a connection with `peer`, who has that address.
Verdict judge(const Party& pod, Direction direction, const Party& peer, const IpAddress& address, Port port,
              const Policies& policies, const Directory& directory);

}  // namespace skerry::policy
