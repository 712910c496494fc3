// GuardedClient: requests to URLs that somebody else has named. Each address is judged at the moment of connecting, so
// that a name which leads elsewhere the second time gains nothing. One thread at a time; keeps its connections.
#pragma once

#include "lib/base/ip_address.h"
#include "lib/http/client.h"

struct sockaddr;

namespace skerry::http {

IpAddress ip_of(const sockaddr& address);  // unmapped; none for other families

class GuardedClient {
 public:
  struct Guard {
    std::function<Status(const IpAddress&)> may_connect;
    std::function<Status()> may_go_on;  // asked at least once a second
  };
  // As Client::send; an error of the guard is the result.
  Result<ClientResponse> send(const ClientOptions& options, const ClientRequest& request, const Guard& guard,
                              const Client::OnHead& on_head, const Client::OnChunk& on_chunk);

 private:
  Result<ClientResponse> send_once(const ClientOptions& options, const Guard& guard, const ClientRequest& request,
                                   const Client::OnHead& on_head, const Client::OnChunk& on_chunk);

  std::shared_ptr<void> handle_;
};

}  // namespace skerry::http
