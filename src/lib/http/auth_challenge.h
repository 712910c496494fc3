// WWW-Authenticate as registries send it: Bearer realm="...",service="...",scope="..."; Basic realm="...".
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::http {

struct AuthChallenge {
  std::string scheme;                             // lower case: "bearer", "basic"
  std::map<std::string, std::string> parameters;  // names in lower case
};

// Every challenge of one header value (RFC 9110, 11.6.1); what is malformed ends it.
std::vector<AuthChallenge> parse_auth_challenges(std::string_view header);

// May the token server that a registry names be told the registry's credentials? Only encrypted; or as unprotected as
// the registry itself (`registry` begins with http://) on the same host.
bool may_see_credentials(std::string_view token_server, std::string_view registry);

}  // namespace skerry::http
