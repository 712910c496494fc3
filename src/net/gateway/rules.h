// A route's rules, checked and with their references followed: the form that they have in a plan. Pure.
#pragma once

#include "kube/api/ignored_fields.h"
#include "net/gateway/policies.h"

namespace skerry::gateway {

// Of a namespace at one Gateway: a request may be tried against all expressions.
inline constexpr size_t kMostPatternSteps = 8000;

struct Rules {
  Json planned{};
  std::set<std::string> services{};                         // that it sends requests to
  std::map<std::string, const Policies::Policy*> trusts{};  // by backend
  bool needs_tls = false;  // of a TLSRoute: a policy forbids to speak to a backend in the clear
  Fault unresolved{};
  Fault dropped{};               // why a rule is left out
  api::IgnoredFields ignored{};  // of the rules that are served
  // What it costs a node: memory for each host that it is served on, and the steps of its expressions.
  size_t bytes_for_host = 0, pattern_steps = 0;

  bool empty() const { return json::find(planned, "rules").empty(); }
};

Rules read_rules(const World& world, const Policies& policies, const Item& route);
// For a Service as the parent. BackendTLSPolicies do not apply. A consumer's route directs only its own namespace's
// requests, with that namespace's rights, so it needs no ReferenceGrant.
Rules read_mesh_rules(const World& world, const Item& route, bool is_consumer);

}  // namespace skerry::gateway
