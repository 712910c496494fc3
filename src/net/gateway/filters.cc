#include "net/gateway/filters.h"

#include <algorithm>

#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "net/gateway/matches.h"
#include "net/ingress/message.h"

namespace skerry::gateway {
namespace {

using api::FieldPlace;
using ingress::NewPath;
constexpr int64_t kMostRetries = 10;
constexpr seconds kLongestSilence{3600};

// White space around a header's value is no part of it (RFC 9110, 5.5). YAML's `|` and `>` leave a line break there.
std::string header_text(const FieldPlace& place) { return std::string(trim(place.text())); }

bool is_editable(const FieldPlace& place, const std::string& name, const std::string& value) {
  if (ingress::may_be_edited(name, value)) return true;
  place.ignore(ingress::may_be_edited(name) ? "a header's value cannot have line breaks or control characters"
                                            : "it is not a valid header name, or is a connection or framing header");
  return false;
}

void add_edits(const FieldPlace& settings, bool of_request, ingress::HeaderEdits& edits) {
  settings.only("set add remove");
  const auto is_host = [&](const std::string& name) { return of_request && ingress::is_named(name, "Host"); };
  for (const FieldPlace& header : settings["set"].items()) {
    header.only("name value");
    const std::string name = header_text(header["name"]), value = header_text(header["value"]);
    if (edits.set.has(name)) header.ignore("it replaces an earlier entry for the same header");
    if (is_host(name) && (value.empty() || !ingress::plain_host(value))) header.ignore("its value is not a valid host");
    // Also if it cannot be set: what the client has sent under that name must not pass in its place.
    else if (!is_editable(header, name, value) && of_request) edits.remove.push_back(name);
    else edits.set.add(name, value);
  }
  for (const FieldPlace& header : settings["add"].items()) {
    header.only("name value");
    const std::string name = header_text(header["name"]), value = header_text(header["value"]);
    if (is_host(name)) header.ignore("Host can only be set");
    else if (is_editable(header, name, value)) edits.add.add(name, value);
  }
  for (const FieldPlace& header : settings["remove"].items()) {
    std::string name = header_text(header);
    if (is_host(name)) header.ignore("Host can only be set");
    else if (is_editable(header, name, "")) edits.remove.push_back(std::move(name));
  }
}

std::string new_host(const FieldPlace& place) {
  std::string host = header_text(place);
  if (ingress::plain_host(host)) return host;
  place.ignore("it is not a valid host name");
  return "";
}

NewPath new_path(const FieldPlace& path) {
  if (!path) return {};
  path.only("type replaceFullPath replacePrefixMatch");
  const std::string type = path["type"].one_of("ReplaceFullPath ReplacePrefixMatch");
  if (type.empty()) {
    if (!path["type"]) path.ignore("it has no type");
    return {};
  }
  const bool whole = type == "ReplaceFullPath";
  path[whole ? "replacePrefixMatch" : "replaceFullPath"].ignore("the type is " + type);
  return {whole ? NewPath::Of::kAll : NewPath::Of::kPrefix,
          std::string(trim(path[whole ? "replaceFullPath" : "replacePrefixMatch"].text()))};
}

ingress::Redirect redirect_of(const FieldPlace& settings) {
  settings.only("scheme hostname port path statusCode");
  const std::string host = new_host(settings["hostname"]);
  if (host.find(':') != host.npos && !host.ends_with(']')) settings["hostname"].ignore("its port belongs in `port`");
  return {static_cast<int>(settings["statusCode"].within(301, 308, 302)), settings["scheme"].one_of("http https"), host,
          static_cast<uint16_t>(settings["port"].within(1, 65535)), new_path(settings["path"])};
}

ingress::Fraction mirrored_share(const FieldPlace& settings) {
  settings.only("backendRef percent fraction");
  const FieldPlace fraction = settings["fraction"];
  fraction.only("numerator denominator");
  const int64_t whole = fraction["denominator"].within(1, INT32_MAX, 100);
  if (!fraction["numerator"]) return {settings["percent"].within(0, whole, std::min<int64_t>(100, whole)), whole};
  settings["percent"].ignore("fraction overrides it");
  return {fraction["numerator"].within(0, whole), whole};
}

ingress::CorsFilter cors_of(const FieldPlace& settings) {
  settings.only("allowOrigins allowMethods allowHeaders exposeHeaders allowCredentials maxAge");
  const auto all = [&](const char* field) {
    std::vector<std::string> values;
    for (const FieldPlace& item : settings[field].items())
      if (std::string value = header_text(item); is_editable(item, "Access-Control", value))
        values.push_back(std::move(value));
    return values;
  };
  for (const FieldPlace& origin : settings["allowOrigins"].items()) {
    const std::string text = header_text(origin);
    const size_t scheme = text.find("://");
    if (text != "*" && text != "null" && (scheme == text.npos || text.find('/', scheme + 3) != text.npos))
      origin.ignore("no request has this origin, which needs a scheme and no path");
  }
  return {all("allowOrigins"),
          all("allowMethods"),
          all("allowHeaders"),
          all("exposeHeaders"),
          settings["allowCredentials"].boolean(),
          settings["maxAge"].within(0, INT32_MAX, 5)};
}

milliseconds time_in(const FieldPlace& place) {
  const auto time = parse_duration(place.text("0s"));
  if (time && time->count() >= 0) return std::chrono::ceil<milliseconds>(*time);
  place.ignore("it is not a duration such as 500ms or 1h");
  return milliseconds(0);
}

// Sessions of two rules have nothing to do with each other.
std::string session_name(const FieldPlace& given, bool header, const std::string& identity) {
  const std::string name = given.text();
  if (!name.empty() && url_encode(name) == name && (!header || ingress::may_be_edited(name))) return name;
  if (!name.empty()) given.ignore("a cookie or header cannot have this name, so a generated one is used");
  uint32_t hash = 2166136261u;
  for (const char c : identity) hash = (hash ^ static_cast<uint8_t>(c)) * 16777619u;
  return "session-" + std::to_string(hash);
}

void add_session(const FieldPlace& session, const std::string& identity, ingress::Policy& policy) {
  session.only("sessionName absoluteTimeout idleTimeout type cookieConfig");
  policy.session_lasts = std::chrono::ceil<seconds>(time_in(session["absoluteTimeout"]));
  policy.session_idles = std::chrono::ceil<seconds>(time_in(session["idleTimeout"]));
  const bool header = session["type"].one_of("Cookie Header") == "Header";
  (header ? policy.session_header : policy.cookie) = session_name(session["sessionName"], header, identity);
  policy.cookie_attributes = "; Path=/; HttpOnly";
  session["cookieConfig"].only("lifetimeType");
  const FieldPlace lifetime = session["cookieConfig"]["lifetimeType"];
  if (lifetime.one_of("Session Permanent") != "Permanent") return;
  if (header || policy.session_lasts.count() == 0) lifetime.ignore("it needs the type Cookie and an absoluteTimeout");
  else policy.cookie_attributes += "; Max-Age=" + std::to_string(policy.session_lasts.count());
}

}  // namespace

ingress::FiltersPtr filters_of(const FieldPlace& holder,
                               const std::function<ingress::TargetId(const Json&)>& target_of) {
  const std::vector<FieldPlace> list = holder["filters"].items();
  if (list.empty()) return nullptr;
  auto out = std::make_shared<ingress::Filters>();
  bool rewrites = false;
  for (const FieldPlace& filter : list) {
    // In a plan a filter has no type, and only its own settings.
    const std::string type = filter["type"].text();
    const char* own = field_of_filter(type);
    if (own == nullptr && !type.empty()) continue;
    if (own != nullptr) filter.only(std::string("type ") + own);
    const auto has = [&](std::string_view field) {
      return (!own || field == own) && filter[field].value().is_object();
    };
    const auto only_once = [&](bool again) {
      if (again) filter.ignore("it replaces an earlier filter of the same type");
    };
    if (has("requestHeaderModifier")) add_edits(filter["requestHeaderModifier"], true, out->request);
    if (has("responseHeaderModifier")) add_edits(filter["responseHeaderModifier"], false, out->response);
    if (has("requestRedirect")) {
      only_once(out->redirect.has_value());
      out->redirect = redirect_of(filter["requestRedirect"]);
    }
    if (const FieldPlace settings = filter["urlRewrite"]; has("urlRewrite")) {
      only_once(std::exchange(rewrites, true));
      settings.only("hostname path");
      out->host = new_host(settings["hostname"]);
      out->path = new_path(settings["path"]);
    }
    if (const FieldPlace settings = filter["requestMirror"]; has("requestMirror"))
      out->mirrors.push_back({target_of(settings["backendRef"].value()), mirrored_share(settings)});
    if (has("cors")) {
      only_once(out->cors.has_value());
      out->cors = cors_of(filter["cors"]);
    }
  }
  if (out->redirect && !out->mirrors.empty()) holder["filters"].ignore("a request that is redirected is not mirrored");
  if (out->redirect && !holder["backendRefs"].value().empty())
    holder["backendRefs"].ignore("every request of the rule is redirected");
  return out;
}

ingress::Policy policy_of(const FieldPlace& rule, const std::string& identity, bool grpc) {
  ingress::Policy policy{.underscores = true};
  const FieldPlace timeouts = rule["timeouts"];
  timeouts.only("request backendRequest");
  policy.patience.request = time_in(timeouts["request"]);
  policy.patience.attempt = time_in(timeouts["backendRequest"]);
  // Who says how long an answer may take means that, and streams of gRPC are silent for long.
  if (grpc || !timeouts.value().empty())
    policy.patience.silence = std::max(
        kLongestSilence, std::chrono::ceil<seconds>(std::max(policy.patience.request, policy.patience.attempt)));
  if (const FieldPlace retry = rule["retry"]; retry.value().is_object()) {
    retry.only("attempts backoff codes");
    policy.retry = {{}, static_cast<int>(retry["attempts"].within(0, kMostRetries, 1)), time_in(retry["backoff"])};
    for (const FieldPlace& code : retry["codes"].items())
      if (const int64_t number = code.within(0, 999); number >= 100)
        policy.retry->codes.push_back(static_cast<int>(number));
      else code.ignore("it is not a valid status code");
  }
  if (const FieldPlace session = rule["sessionPersistence"]; session.value().is_object())
    add_session(session, identity, policy);
  return policy;
}

}  // namespace skerry::gateway
