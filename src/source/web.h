// Web: the HTTP requests of one job. Credentials go only to where a request was first sent, never along a redirect to
// another host or port, and no redirect leads from HTTPS to HTTP.
#pragma once

#include "http/guarded_client.h"
#include "source/job.h"

namespace skerry::source {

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
  explicit Web(const Job& job) : job_(job) {}
  Result<WebAnswer> send(WebRequest request);
  // By the job's credentials, or else by those in its URL.
  std::string authorization() const;

 private:
  Result<WebAnswer> send_once(const WebRequest& request);
  const Job& job_;
  http::GuardedClient client_;
};

// May `to` see the credentials that are meant for `from`?
bool same_site(const std::string& from, const std::string& to);
std::string resolve_url(const std::string& base, const std::string& reference);
std::string url_below(const std::string& base, const std::string& name);  // keeps the query
// Without the parts that may hold secrets: user and query.
std::string url_to_show(const std::string& url);

}  // namespace skerry::source
