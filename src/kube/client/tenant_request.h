// An HTTP request to a URL that an object of a namespace names, such as that of a Prometheus server.
//
// tenant_calls.h decides where it may lead. Redirects are not followed.
#pragma once

#include <atomic>
#include <string>

#include "kube/client/add_on.h"
#include "lib/http/client.h"

namespace skerry::client {

struct TenantRequest {
  std::string ns;
  http::ClientRequest request;
  bool insecure = false;  // The server's certificate is not verified.
  bool by_tenant = true;  // A tenant may have chosen the URL.
};

// Sets a header that a user has given. Invalid if it would change how the request is framed.
Status set_user_header(http::Headers& headers, const std::string& name, std::string_view value);

// Waits for the network, until `stopped` is set at most.
Result<http::ClientResponse> send_for_namespace(const AddOnContext& context, TenantRequest call,
                                                const std::atomic<bool>& stopped);

}  // namespace skerry::client
