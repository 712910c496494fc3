// Repeats a request that a server has turned down with 429 or 503 and a short Retry-After. A longer wait, and every
// other failure, is left to the caller's back-off.
#pragma once

#include "lib/http/client.h"

namespace skerry::http {

using SendOnce =
    std::function<Result<ClientResponse>(const ClientRequest&, const Client::OnHead&, const Client::OnChunk&)>;

// It waits for ten seconds in total, and all attempts share the request's timeout. The callbacks see only the last
// response. An error of `may_go_on` ends a wait.
Result<ClientResponse> send_with_retries(ClientRequest request, const Client::OnHead& on_head,
                                         const Client::OnChunk& on_chunk, const SendOnce& send_once,
                                         const std::function<Status()>& may_go_on);

}  // namespace skerry::http
