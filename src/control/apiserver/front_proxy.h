// FrontProxy: a proxy in front of the API that has found out who asks, and says so in headers (Kubernetes'
// --requestheader-* settings). It is believed when it shows a certificate of an authority that is for nothing else.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/request.h"
#include "lib/http/server.h"
#include "lib/http/tls.h"

namespace skerry::apiserver {

struct FrontProxyOptions {
  std::string ca_pem;                      // empty: there is no such proxy
  std::vector<std::string> allowed_names;  // of its certificate; empty: any
  std::vector<std::string> user_headers = {"X-Remote-User"};
  std::vector<std::string> uid_headers = {"X-Remote-Uid"};
  std::vector<std::string> group_headers = {"X-Remote-Group"};
  std::vector<std::string> extra_prefixes = {"X-Remote-Extra-"};
};

class FrontProxy {
 public:
  explicit FrontProxy(FrontProxyOptions options)
      : options_(std::move(options)), authorities_(http::authorities_in(options_.ca_pem)) {}

  // Who asks, in the words of the proxy; nothing where the sender of the request is none, or names nobody.
  std::optional<api::UserInfo> user_of(const http::Request& request) const;

 private:
  const FrontProxyOptions options_;
  const std::vector<std::string> authorities_;
};

// What follows `prefix` in the names of headers, in lower case and decoded, and their values: a user's extra.
std::map<std::string, std::vector<std::string>> extra_in(const http::Headers& headers, std::string_view prefix);

}  // namespace skerry::apiserver
