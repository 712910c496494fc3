// The connections of clients.
#pragma once

#include "net/ingress/exchange.h"
#include "net/ingress/visit.h"

namespace skerry::ingress {

// For the whole of the next head, however it trickles; and for the client to take any of an answer.
inline constexpr seconds kFirstHeadWithin{30}, kNextHeadWithin{75}, kClientReadsWithin{60};

// Every connection begins as this, and is handed over if it opens with HTTP/2's preface.
std::shared_ptr<Wire> make_http1_client_wire(Switchboard& board, http::Transport transport, Visitor visitor);
std::shared_ptr<Wire> make_http2_client_wire(Switchboard& board, Visitor visitor);

}  // namespace skerry::ingress
