#include "node/kubelet/metrics_access.h"

#include "kube/auth/certificates.h"

namespace skerry::agent {
namespace {

constexpr std::chrono::seconds kKeepYes{120}, kKeepNo{30};
constexpr std::chrono::hours kRemembered{1};  // tokens that were good are asked about before those that nobody knows
constexpr int kMostAsked = 5;                 // of the latter, a second
constexpr size_t kLongestToken = 16 << 10;

}  // namespace

Status MetricsAccess::check(const std::string& token, const std::string& what, const std::string& verb) {
  if (token.size() > kLongestToken) return Error(Reason::kUnauthorized, "Unauthorized");
  const std::string key = auth::sha256_hex(verb + " " + what + " " + token);
  const MonoTime now = clock_.mono();
  {
    auto known = known_.lock();
    std::erase_if(known->answers, [&](const auto& entry) {
      const Answer& answer = entry.second;
      return answer.until + (answer.status ? kRemembered : std::chrono::hours(0)) <= now;
    });
    const auto answer = known->answers.find(key);
    const bool was_good = answer != known->answers.end();
    if (was_good && answer->second.until > now) return answer->second.status;
    if (now - known->second >= std::chrono::seconds(1)) {
      known->second = now;
      known->asked = 0;
    }
    if (!was_good && ++known->asked > kMostAsked)
      return Error(Reason::kTooManyRequests, "too many tokens that are not known");
  }
  Status answer = ask(token, what, verb);
  const bool decided = answer || answer.error().is(Reason::kUnauthorized) || answer.error().is(Reason::kForbidden);
  if (decided) known_.lock()->answers.insert_or_assign(key, Answer{answer, now + (answer ? kKeepYes : kKeepNo)});
  return answer;
}

Status MetricsAccess::ask(const std::string& token, const std::string& what, const std::string& verb) const {
  const api::Gvr tokens{"authentication.k8s.io", "v1", "tokenreviews"},
      access{"authorization.k8s.io", "v1", "subjectaccessreviews"};
  const Json review = TRY(uplink_.create(tokens, "", {{"spec", {{"token", token}}}}))->json();
  const Json& user = json::find(review, {"status", "user"});
  if (!json::boolean(review, {"status", "authenticated"})) return Error(Reason::kUnauthorized, "Unauthorized");
  Json spec = {{"user", json::str(user, "username")},
               {"groups", json::array_or_empty(json::find(user, "groups"))},
               {"resourceAttributes", {{"verb", verb}, {"resource", "nodes"}, {"subresource", what}, {"name", node_}}}};
  for (const char* more : {"uid", "extra"})
    if (const Json& value = json::find(user, more); !value.is_null()) spec[more] = value;
  const Json decision = TRY(uplink_.create(access, "", {{"spec", std::move(spec)}}))->json();
  if (json::boolean(decision, {"status", "allowed"})) return {};
  return Error(Reason::kForbidden, "Forbidden (user=" + json::str(user, "username") + ", verb=" + verb +
                                       ", resource=nodes, subresource=" + what + ")");
}

}  // namespace skerry::agent
