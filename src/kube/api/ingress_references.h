// Where the server publishes what served Ingresses refer to and nodes may not read themselves
// (net/ingress/references.h).
#pragma once

namespace skerry::api {

// A Secret that every node may read. It exists only while an Ingress needs it.
struct IngressReferences {
  static constexpr char kNamespace[] = "kube-system", kName[] = "skerry-ingress-references", kField[] = "references";
};

}  // namespace skerry::api
