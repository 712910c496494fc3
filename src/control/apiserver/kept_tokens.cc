#include "control/apiserver/kept_tokens.h"

#include "lib/base/log.h"

namespace skerry::apiserver {

void KeptTokens::used(const auth::ServiceAccountClaims& claims) {
  const auto secret = registry_.find(api::kSecrets, claims.ns, claims.secret_name);
  if (!secret) return;
  const WallTime now = executor_.clock().now();
  auto day = [](WallTime time) { return format_rfc3339(time).substr(0, 10); };
  // Another server's day may have begun already.
  const std::string* noted = api::find_label(secret->meta().labels, auth::kTokenLastUsed);
  if (noted && (*noted == day(now) || *noted == day(now + std::chrono::hours(24)))) return;
  if (!at_work_.lock()->insert(secret->key()).second) return;
  executor_.post([this, ns = claims.ns, name = claims.secret_name, today = day(now)] { note(ns, name, today); });
}

void KeptTokens::note(const std::string& ns, const std::string& name, const std::string& day) {
  const Json patch = {{"metadata", {{"labels", {{auth::kTokenLastUsed, day}}}}}};
  auto done = client_.patch(api::kSecrets, ns, name, api::PatchType::kMerge, patch);
  if (!done && !done.error().is(Reason::kNotFound))
    LOG_WARN("apiserver",
             "cannot record when the token in " << ns << "/" << name << " was used: " << done.error().message);
  at_work_.lock()->erase(api::make_key(ns, name));
}

}  // namespace skerry::apiserver
