// The dates of certificates, on a machine whose clock may be wrong.
//
// What this machine's clock takes is taken. What it rejects gets a second hearing: if the chain ends in an authority
// whose dates do not count, and, for a server's certificate, if the clock is evidently wrong and the certificate may be
// valid by what is known (lib/base/known_time.h). All else about a certificate is checked as ever. For the whole
// process. The start date of the trusted CA itself never counts, because only a wrong clock can be earlier.
#pragma once

#include <string>

struct ssl_ctx_st;

namespace skerry::http {

// Of an agent: its cluster's authorities. It learns the time from them, so it cannot judge them by it. That does not
// make anybody trust them.
void disregard_dates_under(const std::string& authorities_pem);
// Of a server: its own CAs may have expired. The dates of the certificates that they have issued still count.
void disregard_dates_of(const std::string& authorities_pem);

// Internal to http. The first for a client that verifies; the second for a server, whose handshake never fails by it.
void judge_dates_of_servers(ssl_ctx_st* context);
void judge_dates_of_clients(ssl_ctx_st* context);

}  // namespace skerry::http
