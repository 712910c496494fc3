// What becomes of a request, by its head alone. Pure.
#pragma once

#include "lib/http/server.h"
#include "net/ingress/message.h"
#include "net/ingress/setup.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {

struct Verdict {
  const Route* route = nullptr;
  int status = 0;                // of the proxy's own answer; 0: it goes on
  http::Headers headers{};       // of that answer
  std::string target{};          // path and query for the pod
  std::optional<Claim> claim{};  // it goes on only if this holds
  std::string_view page{};       // the body of the proxy's own answer, in the setup; empty: its status in words
};
Verdict decide(const Setup& setup, const http::Request& request, const Visitor& visitor);

http::Headers password_challenge(const Policy& policy);

// The client's headers without those that only the proxy or its doorman may say, and the proxy's own.
std::string forwarded_fields(const http::Request& request, const Visitor& visitor, const Policy& policy);

Question question_for(const Doorman& doorman, const http::Request& request, const Visitor& visitor,
                      const Policy& policy);
std::string sign_in_address(const Doorman& doorman, const http::Request& request, const Visitor& visitor);

void add_cors(const Cors& cors, std::string_view origin, http::Headers& answer);

}  // namespace skerry::ingress
