// The plan of a node: for each of its pods and each direction, which ports are open for which addresses. Pure.
//
// Policies, tiers and selectors are gone from it, so a packet costs the same however many of them there are.
#pragma once

#include <array>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "net/policy/policy.h"

namespace skerry::policy {

struct Filter {
  struct Stretch {
    Span<IpAddress> addresses;
    size_t ports;  // its place in `open`
  };
  std::vector<Stretch> stretches;  // in order; who is in none may nothing
  std::vector<Ports> open;         // each in order, and not empty
  Ports dns;                       // outward: of port 53 of the cluster's DNS

  bool allows(const IpAddress& peer, Port port) const;
};

struct PodPlan {
  const Party* pod;
  std::array<std::shared_ptr<const Filter>, 2> filters;  // by Direction; null: all is allowed. Pods share them.
  bool too_much = false;                                 // for its namespace's share of work: one of them is shut
};

// What the pods of one namespace may cost in one plan, in units of some ten nanoseconds. It bounds time, memory, and
// what the kernel is given: a tenant's policies hold up nobody else's.
inline constexpr int64_t kWorkOfNamespace = 5'000'000;

// Which policies are about each pod of one namespace. It depends on no other party. `policies` are in order, and are
// the administrator's and those of that namespace.
struct Subjects {
  struct Pod {
    const Party* party;
    std::array<Policies, 2> about;  // by Direction; empty beyond the namespace's share of work
  };
  std::vector<Pod> pods;
  int64_t work_of_pod = 0;  // for each direction
};
Subjects find_subjects(const std::vector<const Party*>& pods, const Policies& policies, const Directory& directory);

// What a plan has read of the directory. It refers to the policies.
struct Dependencies {
  std::vector<const Choice*> choices{};
  std::set<const Rule*> naming_ports{};  // of their peers
  bool on_strangers = false;
  int64_t work_left = 0;
  int64_t work_of_party = 0;  // at most, for one more that it does not include

  bool include(const Party& party, const Directory& directory) const;
};

struct NamespacePlan {
  std::vector<PodPlan> pods;
  Dependencies dependencies;
};
NamespacePlan plan_namespace(const Subjects& subjects, const Directory& directory, const Party& dns);

// For all namespaces. `policies` are in order. `dns` is none of the directory's parties: its address is not the one
// that packets have.
std::vector<PodPlan> make_plan(const std::vector<const Party*>& pods, const Policies& policies,
                               const Directory& directory, const Party& dns);

}  // namespace skerry::policy
