// Chooses the name by which agents and joining servers verify a server's certificate.
#pragma once

#include <string>
#include <string_view>

#include "lib/http/client.h"

namespace skerry::client {

// This name is in every server's certificate. The server CA signs for nobody else: nodes' certificates come from other
// CAs. So a server that is verified by this name is one of the cluster's, at whatever address it was reached.
inline constexpr const char* kNameOfEveryServer = "kubernetes.default.svc";

// Is the host of this URL a DNS name, and not an IP address?
bool has_dns_name(std::string_view url);
// Does a server at `url` complete a TLS handshake under `tls`, and answer?
bool answers_ping(http::Client& client, const std::string& url, http::ClientTls tls);
// The name by which to verify the server at `url`: kNameOfEveryServer, or empty for a DNS name that its certificate
// has. Such a name stays in the handshake (SNI), because a load balancer may route by it.
std::string server_name_for(const std::string& url, const std::string& ca_pem);

}  // namespace skerry::client
