#include "net/ingress/session.h"

#include "lib/base/strings.h"
#include "net/ingress/message.h"

namespace skerry::ingress {

Session Session::of(const Policy& policy, const http::Headers& request, int64_t now_s) {
  const auto parts =
      split(policy.cookie.empty() ? request.get(policy.session_header) : cookie_of(request, policy.cookie), '.');
  const auto time_at = [&](size_t i) { return i < parts.size() ? parse_int(parts[i]).value_or(0) : 0; };
  const auto is_over = [&](int64_t since_s, seconds most) {
    return most.count() > 0 && since_s < now_s - most.count();
  };
  if (is_over(time_at(1), policy.session_lasts) || is_over(time_at(2), policy.session_idles)) return {};
  return {parts[0], time_at(1), time_at(2)};
}

void Session::renew(const Policy& policy, const std::string& token, int64_t now_s, http::Headers& answer) const {
  const bool is_new = token != pod_token, idles = policy.session_idles.count() > 0;
  if (!is_new && (!idles || seen_s == now_s)) return;
  std::string value = token;
  if (idles || policy.session_lasts.count() > 0)
    value += "." + std::to_string(is_new ? now_s : begun_s) + "." + std::to_string(now_s);
  std::string name = policy.session_header;
  if (!policy.cookie.empty()) name = "Set-Cookie", value = policy.cookie + "=" + value + policy.cookie_attributes;
  if (may_be_edited(name, value)) answer.add(std::move(name), std::move(value));
}

}  // namespace skerry::ingress
