// From a Gateway's plan to the table of a node's proxy. Pure.
//
// A plan is what the server has made of a Gateway and all that belongs to it. It is JSON, in a ConfigMap:
//
//   doors      by the name of the front's port: port, nodePort, udp, tls, and listeners, each with host, protocol,
//              certificates (Secrets), authorities and anyClient (of clients), and routes: [{route: INDEX, hosts}]
//   routes     the oldest first: key, grpc, rules. Those are as written, but each filter is only its settings under
//              their field's name, and a backend has service (missing: it cannot be used), port, weight, filters and
//              trust. What is `closed` asks for a filter that is not to be had
//   trusts     by their policies' keys: authorities, name, altNames
//   clientCertificate   a Secret, for pods that are spoken to by TLS
//   shares     its doors are also those of Ingresses
//
// The plan of a namespace's routes on Services has only `routes`, and:
//
//   frontends  service, port, clients (a namespace, or empty for all), and routes as of a listener
#pragma once

#include "net/ingress/translate.h"

namespace skerry::gateway {

inline constexpr char kPlanField[] = "plan";

// `own`: the data of the Secret clientCertificate, if it is to be had.
void translate(const Json& plan, const Json& own, ingress::Translation& into);

}  // namespace skerry::gateway
