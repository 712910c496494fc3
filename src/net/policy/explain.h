// Who may talk to whom, and which policy says so: `skerry policy`. It asks the API as the user, and judges as nodes do.
#pragma once

#include <string>

#include "kube/client/client.h"

namespace skerry::policy {

struct Explanation {
  std::string text;
  bool allowed = true;
};

// `from` and `to`: "POD" in `ns`, "NAMESPACE/POD", an address, "@ingress" or "@dns". `port`: "80", "53/udp".
Result<Explanation> explain_connection(client::Client& client, const std::string& ns, const std::string& from,
                                       const std::string& to, const std::string& port);
// Between all pods of a namespace.
Result<Explanation> explain_namespace(client::Client& client, const std::string& ns, const std::string& port);

}  // namespace skerry::policy
