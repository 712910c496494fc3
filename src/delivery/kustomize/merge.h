// Strategic merge as kustomize does it: on Nodes, with the merge keys of Kubernetes 1.21 (what kustomize's schema
// knows).
//
// It differs from the API server's (kube/api/strategic_merge.h): what a patch adds to a list stands before what was
// there, lists of kinds the schema does not know are replaced, and a `null` that was written out survives.
#pragma once

#include <functional>

#include "delivery/kustomize/node.h"

namespace skerry::kustomize {

// With this member, an OpenAPI document adds to the built-in schema instead of replacing it.
inline constexpr const char* kExtendsBuiltIn = "x-extends-built-in";

struct MergeContext {
  // A document given by `openapi: {path: ...}`, which takes the place of the built-in schema; or null.
  const Json* openapi = nullptr;
  bool keeps_quotes = false;  // 8080 in place of "80" is a string, as it is in a patch but not in a chart's values
  std::function<void(const std::string&)> warn = [](const std::string&) {};
};

// Changes `object` by `patch`; an object that the patch deletes ends as an empty node. BadRequest where a map meets a
// list.
Status strategic_merge(Node& object, const Node& patch, const MergeContext& context = {});

}  // namespace skerry::kustomize
