// Verifies that a webhook request comes from a sender who knows the shared token. Pure.
#pragma once

#include <string_view>

#include "lib/http/headers.h"

namespace skerry::gitops {

// It accepts the headers of GitHub, GitLab, Gitea, Forgejo and Bitbucket, and Flux's X-Signature. An empty token
// verifies nothing. A replayed request passes, because it can only cause another fetch.
bool is_authentic_webhook(const http::Headers& headers, std::string_view body, std::string_view token);

}  // namespace skerry::gitops
