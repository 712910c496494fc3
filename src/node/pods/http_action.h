// The httpGet action of probes and hooks, sent as kubelet sends it.
#pragma once

#include <chrono>
#include <stop_token>
#include <string>
#include <string_view>

#include "lib/http/headers.h"
#include "node/pods/prober.h"

namespace skerry::agent {

inline constexpr std::string_view kPlainResponseToTls = "http: server gave HTTP response to HTTPS client";

struct HttpAction {
  std::string scheme;     // "http" or "https"
  std::string authority;  // host and port
  std::string target;     // path and query, escaped
  http::Headers headers;
  bool http2 = false;  // if a TLS server offers it
};

enum class HttpPurpose { kProbe, kHook };
// Fails if the port is unknown.
Result<HttpAction> make_http_action(const Json& http_get, const ProbeTarget& target, HttpPurpose purpose);

struct HttpOutcome {
  int status = 0;
  std::string body{};        // the first 10 KiB; the rest is not read
  std::string body_error{};  // why not even those could be read
};
// Follows redirects to the same host. An Error means that no response came.
Result<HttpOutcome> send_http_action(const HttpAction& action, std::chrono::milliseconds timeout,
                                     const std::stop_token& cancel);

// The path and query to request for an httpGet's `path`, which may be any text.
std::string request_target_of(std::string_view path);

}  // namespace skerry::agent
