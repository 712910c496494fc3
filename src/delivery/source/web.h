// Web: the HTTP requests of one job. Credentials go only to where a request was first sent, never along a redirect to
// another host or port, and no redirect leads from HTTPS to HTTP.
#pragma once

#include "delivery/source/job.h"
#include "lib/http/guarded_client.h"
#include "lib/http/redirects.h"

namespace skerry::source {

using http::resolve_url;
using http::same_site;
using http::url_to_show;

struct WebRequest {
  std::string url{};
  http::Headers headers{};
  std::string body{};           // not empty: POST
  std::string authorization{};  // the header's value
  bool anonymous = false;       // neither that nor the client certificate is shown
  Sink sink{};                  // takes the body of a 200; null: it is kept, up to 1 MiB
};

struct WebAnswer : http::ClientResponse {
  std::string url{};  // after redirects
  Status ok() const;  // an error for all but 200; it tells nothing of the body
};

class Web {
 public:
  explicit Web(const Job& job, bool waits_if_busy = true) : job_(job), waits_if_busy_(waits_if_busy) {}
  Result<WebAnswer> send(WebRequest request);
  // By the job's credentials, or else by those in its URL.
  std::string authorization() const;
  // One request, without redirects. The job's own TLS settings take precedence over `tls`. `anonymous`: no client
  // certificate is presented.
  Result<http::ClientResponse> exchange(http::ClientRequest request, http::ClientTls tls, bool anonymous,
                                        const http::Client::OnHead& on_head, const http::Client::OnChunk& on_chunk);

 private:
  Result<WebAnswer> send_once(const WebRequest& request);
  const Job& job_;
  const bool waits_if_busy_;
  http::GuardedClient client_;
};

std::string url_below(const std::string& base, const std::string& name);  // keeps the query

}  // namespace skerry::source
