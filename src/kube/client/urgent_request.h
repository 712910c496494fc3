// Urgent requests: for a caller on a node that must get through within seconds while a server fails.
//
// A RemoteClient that waits for an urgent request checks its server after a quarter of a second of silence. After
// another half second it moves all of its requests and watches to another server, if one responds (server_choice.h).
// A server that responds but holds the request, as during an election, is not left.
#pragma once

#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::client {

// A request for a single object is urgent if it has a timeout. This passes through every wrapper of Client.
inline bool is_urgent(const api::Request& request) { return request.options.timeout_s > 0 && !request.name.empty(); }

// Sends a request that names an object, and repeats it while no server gives a definite answer, for up to `limit`.
//
// An attempt whose answer was lost may have been applied. So the request must be safe to repeat, and the caller of an
// update with a resourceVersion must read the object after a Conflict. The last attempt can exceed the limit by a
// second, and on a server's own node by the time that its store waits for a quorum.
Result<api::Response> send_urgently(Client& client, api::Request request, const Clock& clock, milliseconds limit);

}  // namespace skerry::client
