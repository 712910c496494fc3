// What a client needs to follow redirects itself. Pure.
#pragma once

#include <string>

#include "lib/http/client.h"

namespace skerry::http {

inline constexpr int kMaxRedirects = 10;

bool is_redirect(const ClientResponse& response);
// Turns `request` into the one that `redirect` asks for. False if that goes to another site: it has lost its
// credentials then.
bool follow_redirect(ClientRequest& request, const ClientResponse& redirect);

// May `to` see the credentials that are meant for `from`?
bool same_site(const std::string& from, const std::string& to);
std::string resolve_url(const std::string& base, const std::string& reference);
// Without the parts that may hold secrets (user and query) and without control characters; at most 200 bytes.
std::string url_to_show(const std::string& url);

}  // namespace skerry::http
