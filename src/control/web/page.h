// Page: what is served below /ui/. Its files are for everybody and say nothing of the cluster; what the page shows, the
// browser asks the API for. Thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "control/web/usage_recorder.h"
#include "kube/api/request.h"
#include "lib/http/server.h"

namespace skerry::web {

// An OpenID Connect provider at which users can sign in.
struct Provider {
  std::string issuer, client_id;
};

class Page {
 public:
  // Whether who asks would be allowed this request.
  using May = std::function<Status(api::Request)>;

  Page(const std::vector<Provider>& providers, std::unique_ptr<UsageRecorder> usage, bool is_hub = false);

  // Of a GET or HEAD. An Error has not been answered.
  Status serve(const http::Request& request, http::ResponseWriter& writer, const May& may);

 private:
  Result<std::string> usage(const http::Query& query, const May& may);

  std::string providers_, policy_;
  std::unique_ptr<UsageRecorder> usage_;
  bool is_hub_;
};

}  // namespace skerry::web
