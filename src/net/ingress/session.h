// Session: what keeps a client with its pod. The client carries all of it, so any node can go on with it. Pure.
#pragma once

#include "net/ingress/table.h"

namespace skerry::ingress {

// "TOKEN", or where the policy bounds its life "TOKEN.BEGUN.SEEN". To forge one gains what to ask again would.
struct Session {
  std::string_view pod_token{};  // in the request; empty: it has none, or that is over
  int64_t begun_s = 0, seen_s = 0;

  static Session of(const Policy& policy, const http::Headers& request, int64_t now_s);
  // Tells the client what is new.
  void renew(const Policy& policy, const std::string& token, int64_t now_s, http::Headers& answer) const;
};

}  // namespace skerry::ingress
