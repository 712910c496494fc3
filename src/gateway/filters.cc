#include "gateway/filters.h"

#include <algorithm>

#include "base/duration.h"
#include "base/strings.h"

namespace skerry::gateway {
namespace {

using ingress::NewPath;
constexpr int64_t kMostRetries = 10;
constexpr seconds kLongestSilence{3600};

void add_edits(const Json& settings, ingress::HeaderEdits& edits) {
  for (const Json& h : json::list_of(settings, "set")) edits.set.add(json::str(h, "name"), json::str(h, "value"));
  for (const Json& h : json::list_of(settings, "add")) edits.add.add(json::str(h, "name"), json::str(h, "value"));
  for (std::string& name : json::strings(json::find(settings, "remove"))) edits.remove.push_back(std::move(name));
}

NewPath new_path(const Json& settings) {
  const Json& path = json::find(settings, "path");
  const std::string type = json::str(path, "type");
  if (type == "ReplaceFullPath") return {NewPath::Of::kAll, json::str(path, "replaceFullPath")};
  if (type == "ReplacePrefixMatch") return {NewPath::Of::kPrefix, json::str(path, "replacePrefixMatch")};
  return {};
}

ingress::Fraction mirrored_share(const Json& settings) {
  const Json& fraction = json::find(settings, "fraction");
  const int64_t whole = std::clamp<int64_t>(json::integer(fraction, "denominator", 100), 1, INT32_MAX);
  const int64_t part = json::integer(fraction, "numerator", json::integer(settings, "percent", 100));
  return {std::clamp<int64_t>(part, 0, whole), whole};
}

milliseconds time_in(const Json& holder, const char* field) {
  const auto time = parse_duration(json::str(holder, field, "0s"));
  return time && time->count() > 0 ? std::chrono::ceil<milliseconds>(*time) : milliseconds(0);
}

// Sessions of two rules have nothing to do with each other.
std::string session_name(const Json& session, const std::string& identity) {
  const std::string name = json::str(session, "sessionName");
  if (!name.empty() && url_encode(name) == name) return name;
  uint32_t hash = 2166136261u;
  for (const char c : identity) hash = (hash ^ static_cast<uint8_t>(c)) * 16777619u;
  return "session-" + std::to_string(hash);
}

void add_session(const Json& session, const std::string& identity, ingress::Policy& policy) {
  policy.session_lasts = std::chrono::ceil<seconds>(time_in(session, "absoluteTimeout"));
  policy.session_idles = std::chrono::ceil<seconds>(time_in(session, "idleTimeout"));
  (json::str(session, "type") == "Header" ? policy.session_header : policy.cookie) = session_name(session, identity);
  policy.cookie_attributes = "; Path=/; HttpOnly";
  if (json::str(session, {"cookieConfig", "lifetimeType"}) == "Permanent" && policy.session_lasts.count() > 0)
    policy.cookie_attributes += "; Max-Age=" + std::to_string(policy.session_lasts.count());
}

}  // namespace

ingress::FiltersPtr filters_of(const Json& holder, const std::function<ingress::TargetId(const Json&)>& target_of) {
  const Json& list = json::list_of(holder, "filters");
  if (list.empty()) return nullptr;
  auto out = std::make_shared<ingress::Filters>();
  for (const Json& filter : list) {
    add_edits(json::find(filter, "requestHeaderModifier"), out->request);
    add_edits(json::find(filter, "responseHeaderModifier"), out->response);
    if (const Json& s = json::find(filter, "requestRedirect"); s.is_object())
      out->redirect = {static_cast<int>(json::integer(s, "statusCode", 302)), json::str(s, "scheme"),
                       json::str(s, "hostname"), static_cast<uint16_t>(json::integer(s, "port")), new_path(s)};
    if (const Json& s = json::find(filter, "urlRewrite"); s.is_object()) {
      out->host = json::str(s, "hostname");
      out->path = new_path(s);
    }
    if (const Json& s = json::find(filter, "requestMirror"); s.is_object())
      out->mirrors.push_back({target_of(json::find(s, "backendRef")), mirrored_share(s)});
    if (const Json& s = json::find(filter, "cors"); s.is_object()) {
      const auto all = [&](const char* field) { return json::strings(json::find(s, field)); };
      out->cors = {all("allowOrigins"),
                   all("allowMethods"),
                   all("allowHeaders"),
                   all("exposeHeaders"),
                   json::boolean(s, "allowCredentials"),
                   json::integer(s, "maxAge", 5)};
    }
  }
  return out;
}

ingress::Policy policy_of(const Json& rule, const std::string& identity, bool grpc) {
  ingress::Policy policy{.underscores = true};
  const Json& timeouts = json::find(rule, "timeouts");
  policy.patience.request = time_in(timeouts, "request");
  policy.patience.attempt = time_in(timeouts, "backendRequest");
  // Who says how long an answer may take means that, and streams of gRPC are silent for long.
  if (grpc || !timeouts.empty())
    policy.patience.silence = std::max(
        kLongestSilence, std::chrono::ceil<seconds>(std::max(policy.patience.request, policy.patience.attempt)));
  if (const Json& retry = json::find(rule, "retry"); retry.is_object()) {
    policy.retry = {{},
                    static_cast<int>(std::clamp<int64_t>(json::integer(retry, "attempts", 1), 0, kMostRetries)),
                    time_in(retry, "backoff")};
    for (const Json& code : json::list_of(retry, "codes"))
      if (code.is_number_integer()) policy.retry->codes.push_back(code.get<int>());
  }
  if (const Json& session = json::find(rule, "sessionPersistence"); session.is_object())
    add_session(session, identity, policy);
  return policy;
}

}  // namespace skerry::gateway
