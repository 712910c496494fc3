// Middlewares: steps that a request passes in order, and its response in reverse order, with the meaning that Traefik
// gives them. Pure; Exchange runs those that wait or count (BasicAuth, ForwardAuth, Limit).
#pragma once

#include <variant>

#include "net/ingress/message.h"
#include "net/ingress/passwords.h"
#include "net/ingress/table.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {
namespace middleware {

using Pattern = std::shared_ptr<const GroupedRegex>;

struct RedirectScheme {
  std::string scheme{}, port{};
  bool permanent = false;
};

// Applies to the whole URL.
struct RedirectRegex {
  Pattern pattern{};
  std::string replacement{};
  bool permanent = false;
};

// Removes the first of these that the path begins with.
struct StripPrefix {
  std::vector<std::string> prefixes{};
  std::vector<Pattern> patterns{};
};

struct AddPrefix {
  std::string prefix{};
};

struct ReplacePath {
  Pattern pattern{};  // null: the whole path
  std::string replacement{};
};

struct CrossOrigin {
  std::vector<std::string> origins{}, methods{}, headers{}, exposed{};
  std::vector<Pattern> origin_patterns{};
  std::optional<int64_t> max_age_s{};
  bool credentials = false, vary = false;
};

struct Headers {
  http::Headers request{}, response{};  // an empty value removes the header
  std::string strict_transport{};       // for responses over TLS
  std::vector<std::string> allowed_hosts{};
  std::optional<CrossOrigin> cors{};
};

struct AllowList {
  std::vector<IpRange> ranges{};
  int reject_status = 403;
};

struct BasicAuth {
  std::shared_ptr<const Passwords> passwords{};
  std::string realm{}, user_header{};
  bool remove_header = false;
};

// A Service decides: 2xx lets the request pass, and any other response goes to the client.
struct ForwardAuth {
  TargetId target = 0;
  std::string host{}, path{};
  std::vector<std::string> request_headers{};  // that it is shown; empty: all
  std::vector<std::string> response_headers{}, cookies{};
  Pattern response_header_pattern{};
  std::string sign_in{};  // in place of 401
  bool same_method = false;
};

struct Limit {
  Limits limits{};
  bool per_client = true;
};

struct Compress {
  std::vector<std::string> included{}, excluded{};  // media types
  uint64_t min_bytes = 1024;
};

}  // namespace middleware

struct Middleware {
  std::variant<middleware::RedirectScheme, middleware::RedirectRegex, middleware::StripPrefix, middleware::AddPrefix,
               middleware::ReplacePath, middleware::Headers, middleware::AllowList, middleware::BasicAuth,
               middleware::ForwardAuth, middleware::Limit, middleware::Compress>
      step;
};

// Edits the request for the pod, or returns the proxy's own response. Status 0: the request continues.
Answer apply_to_request(const Middleware& middleware, const http::Request& request, const Visitor& visitor,
                        Question& question);
void apply_to_response(const Middleware& middleware, const http::Request& request, const Visitor& visitor,
                       http::Headers& response);

// After the password in the request was found to be right.
void accept_user(const middleware::BasicAuth& auth, const http::Request& request, Question& question);

Question auth_request_for(const middleware::ForwardAuth& auth, const Question& question);
// After a 2xx response. Returns the Set-Cookie values for the client.
std::vector<std::string> accept_auth_response(const middleware::ForwardAuth& auth, const http::Headers& response,
                                              Question& question);

bool should_compress(const middleware::Compress& compress, const http::Request& request, const Answer& response);

}  // namespace skerry::ingress
