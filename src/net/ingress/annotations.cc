#include "net/ingress/annotations.h"

#include <algorithm>

#include "kube/api/ingress.h"
#include "kube/api/traffic.h"
#include "lib/base/strings.h"
#include "net/ingress/annotation_reader.h"
#include "net/ingress/message.h"
#include "net/ingress/middleware_reader.h"

namespace skerry::ingress {
namespace {

// Might somebody get in who should not, if this were ignored?
bool protects(std::string_view key) {
  const std::string name = to_lower(key.substr(key.find('/') + 1));
  for (const char* harmless : {"auth-cache-", "auth-keepalive", "auth-realm", "auth-signin", "auth-always-set-cookie",
                               "auth-tls-error-page", "proxy-ssl-verify-depth"})
    if (name.starts_with(harmless)) return false;
  for (const char* word : {"auth-", "-source-range", "snippet", "modsecurity", "owasp", "ssl-passthrough",
                           "proxy-ssl-verify", "backend-protocol", "force-ssl-redirect", "router.middlewares",
                           "router.tls.options", "router.entrypoints", "router.pathmatcher"})
    if (name.find(word) != name.npos) return true;
  return false;
}

void read_canary(AnnotationReader& in, Annotated& out) {
  out.share.whole = in.number("canary-weight-total", 100, 1);
  out.share.part = std::min(in.number("canary-weight", 0, 0), out.share.whole);
  const auto always_or_never = [&](bool cookie, const std::string& name) {
    if (name.empty()) return;
    out.pins.push_back({cookie, name, "always", nullptr, kToCanary});
    out.pins.push_back({cookie, name, "never", nullptr, kToMain});
  };
  const std::string header = in.text("canary-by-header"), value = in.text("canary-by-header-value");
  const auto pattern = in.pattern("canary-by-header-pattern");
  if (!value.empty()) out.pins.push_back({false, header, value, nullptr, kToCanary});
  else if (pattern) out.pins.push_back({false, header, "", pattern, kToCanary});
  else always_or_never(false, header);
  always_or_never(true, in.text("canary-by-cookie"));
}

void read_mirror(AnnotationReader& in, const std::string& ns, Annotated& out) {
  const std::string mirror = in.text(api::kMirrorService);
  if (mirror.empty()) return;
  const auto parts = split(mirror, ':');
  if (parts.size() > 2 || !is_dns_label(parts[0])) return in.refuse(api::kMirrorService);
  out.mirrored.only = in.pattern(api::kMirrorMatch);
  out.mirrored.share.part = in.number(api::kMirrorPercent, 100, 0, 100);
  if (!in.left().contains(api::kMirrorPercent) && !in.left().contains(api::kMirrorMatch))
    out.mirror = Target{api::make_key(ns, parts[0]), std::string(parts.size() == 2 ? parts[1] : "")};
}

void read_ranges(AnnotationReader& in, std::string_view name, std::vector<IpRange>& ranges) {
  for (const std::string& text : in.list(name)) {
    if (const auto range = IpRange::parse(text)) ranges.push_back(*range);
    else in.refuse(name);
  }
}

void read_basic_auth(AnnotationReader& in, const Json& ingress, const std::string& ns, Policy& policy) {
  const std::string type = in.text("auth-type"), secret = api::password_secret_of(ingress);
  if (type.empty()) return;
  if (type != "basic") in.refuse("auth-type");
  if (in.text("auth-secret").empty() || secret.empty()) return in.refuse("auth-secret");
  in.text("auth-secret-type");  // the Secret shows which it is
  policy.passwords = api::make_key(ns, secret);
  policy.realm = in.text("auth-realm");
  std::erase_if(policy.realm, [](char c) { return c == '"' || c == '\\'; });
}

// "http://NAME.NAMESPACE.svc.cluster.local:PORT". Only a Service may be asked: the proxy reaches what pods do not, such
// as the node's own ports.
std::optional<Target> service_at(std::string_view scheme, std::string_view host, const std::string& ns) {
  const auto place = split(host, ':');
  const std::string service = service_of_dns_name(place[0]);
  if (scheme != "http" || service.empty()) return std::nullopt;
  return Target{.service = service,
                .port = std::string(place.size() > 1 ? place[1] : "80"),
                .guest = api::split_key(service).first == ns ? "" : ns};
}

void read_doorman(AnnotationReader& in, const std::string& ns, Table& table, Policy& policy) {
  const std::string url = in.text("auth-url");
  if (url.empty()) return;
  const size_t scheme = url.find("://");
  if (scheme == url.npos) return in.refuse("auth-url");
  const size_t slash = std::min(url.find('/', scheme + 3), url.size());
  Doorman doorman{.target = kNoTarget,
                  .host = url.substr(scheme + 3, slash - scheme - 3),
                  .path = slash < url.size() ? url.substr(slash) : "/"};
  if (doorman.host == "$host" || doorman.host == "$http_host") doorman.host.clear();
  else if (const auto service = service_at(url.substr(0, scheme), doorman.host, ns))
    doorman.target = table.id_of(*service);
  else return in.refuse("auth-url");
  if ((doorman.host + doorman.path).find_first_of(" $") != url.npos) return in.refuse("auth-url");
  doorman.sign_in = in.text("auth-signin");
  doorman.headers = in.list("auth-response-headers");
  policy.doorman = std::move(doorman);
}

void read_rates(AnnotationReader& in, const Json& ingress, const std::string& ns, Policy& policy) {
  constexpr int64_t kMost = 1'000'000;
  Limits limits{.scope = std::hash<std::string>()(api::make_key(ns, json::str(ingress, {"metadata", "name"})))};
  limits.rates[0].requests = in.number("limit-rps", 0, 0, kMost);
  limits.rates[1].requests = in.number("limit-rpm", 0, 0, kMost);
  limits.burst = in.number("limit-burst-multiplier", limits.burst, 1, 1000);
  limits.at_once = in.number("limit-connections", 0, 0);
  read_ranges(in, "limit-whitelist", limits.exempt);
  read_ranges(in, "limit-allowlist", limits.exempt);
  if (limits.rates[0].requests + limits.rates[1].requests + limits.at_once > 0) policy.limits = std::move(limits);
}

void read_protocol(AnnotationReader& in, const Json& ingress, const std::string& ns, Target& spoken) {
  const std::string protocol = to_lower(in.text("backend-protocol", "http"));
  spoken.tls = protocol == "https" || protocol == "grpcs";
  spoken.http2 = protocol == "grpc" || protocol == "grpcs";
  if (protocol != "http" && protocol != "auto_http" && spoken == Target{}) in.refuse("backend-protocol");
  if (!spoken.tls) return;
  Trust& trust = spoken.trust;
  if (!in.text("proxy-ssl-secret").empty()) {
    const std::string secret = api::secret_named_by(ingress, "proxy-ssl-secret");
    if (secret.empty()) in.refuse("proxy-ssl-secret");
    else trust.secret = api::make_key(ns, secret);
  }
  trust.name = to_lower(in.word("proxy-ssl-name"));
  if (!trust.name.empty() && !is_dns_subdomain(trust.name)) trust.name.clear(), in.refuse("proxy-ssl-name");
  in.text("proxy-ssl-server-name");  // the name is always sent
  const std::string verify = in.text("proxy-ssl-verify", "off");
  trust.verify = verify != "off";
  if (trust.verify && (verify != "on" || trust.secret.empty() || trust.name.empty())) in.refuse("proxy-ssl-verify");
}

Cors read_cors(AnnotationReader& in) {
  Cors cors{.origins = in.list("cors-allow-origin", "*")};
  if (in.flag("cors-allow-credentials", true)) cors.headers.add("Access-Control-Allow-Credentials", "true");
  cors.headers.add("Access-Control-Allow-Methods",
                   in.text("cors-allow-methods", "GET, PUT, POST, DELETE, PATCH, OPTIONS"));
  cors.headers.add("Access-Control-Allow-Headers", in.text("cors-allow-headers",
                                                           "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-"
                                                           "Since,Cache-Control,Content-Type,Range,Authorization"));
  cors.headers.add("Access-Control-Max-Age", std::to_string(in.number("cors-max-age", 1728000, 0)));
  if (std::string shown = in.text("cors-expose-headers"); !shown.empty())
    cors.headers.add("Access-Control-Expose-Headers", shown);
  return cors;
}

void read_affinity(AnnotationReader& in, Policy& policy) {
  const std::string kind = in.text("affinity");
  if (kind.empty()) return;
  if (kind != "cookie") return in.refuse("affinity");
  if (in.text("affinity-mode", "persistent") != "persistent") in.refuse("affinity-mode");
  policy.cookie = in.word("session-cookie-name", "INGRESSCOOKIE");
  std::string& more = policy.cookie_attributes = "; Path=" + in.word("session-cookie-path", "/") + "; HttpOnly";
  if (const int64_t age = in.number("session-cookie-max-age", in.number("session-cookie-expires", 0, 0), 0))
    more += "; Max-Age=" + std::to_string(age);
  if (const std::string site = in.word("session-cookie-samesite"); !site.empty()) more += "; SameSite=" + site;
  if (const std::string domain = in.word("session-cookie-domain"); !domain.empty()) more += "; Domain=" + domain;
  if (in.flag("session-cookie-secure")) more += "; Secure";
}

void read_limits(AnnotationReader& in, Policy& policy) {
  policy.patience.connect = seconds(in.number("proxy-connect-timeout", 5, 1));
  const int64_t reading = in.number("proxy-read-timeout", 60, 1);
  policy.patience.silence = seconds(std::max(reading, in.number("proxy-send-timeout", reading, 1)));
  std::string size = to_lower(in.text("proxy-body-size", "0"));
  const int shift = size.ends_with('k') ? 10 : size.ends_with('m') ? 20 : size.ends_with('g') ? 30 : 0;
  if (shift != 0) size.pop_back();
  const int64_t number = parse_int(size).value_or(-1);
  if (number < 0 || number > INT64_MAX >> shift) in.refuse("proxy-body-size");
  else if (number > 0) policy.most_body_bytes = static_cast<uint64_t>(number) << shift;
  for (const char* name : {"proxy-buffering", "proxy-request-buffering"})
    if (in.text(name, "off") != "off") in.refuse(name);
}

void read_redirects(AnnotationReader& in, const Json& ingress, Policy& policy) {
  constexpr char kEntryPoints[] = "traefik.ingress.kubernetes.io/router.entrypoints";
  if (in.flag("ssl-redirect",
              in.flag("ingress.kubernetes.io/ssl-redirect", api::ingress_class_of(ingress) != "traefik")))
    policy.https = Policy::Https::kWithCertificate;
  const auto entries = in.list(kEntryPoints, "web");
  const bool plain = std::ranges::count(entries, "web") > 0;
  if (!plain && std::ranges::count(entries, "websecure") == 0) in.refuse(kEntryPoints);
  const bool tls_only = in.flag("traefik.ingress.kubernetes.io/router.tls");
  if (in.flag("force-ssl-redirect") || tls_only || !plain) policy.https = Policy::Https::kAlways;
  policy.app_root = in.word("app-root");
  policy.redirect = in.text("temporal-redirect");
  policy.redirect_status = 302;
  if (!policy.redirect.empty()) return;
  policy.redirect = in.text("permanent-redirect");
  policy.redirect_status = static_cast<int>(in.number("permanent-redirect-code", 301, 300, 308));
}

// Traefik's defaults, and its annotations other than those that redirect to HTTPS.
void read_router(AnnotationReader& in, const Json& ingress, References& references, Table& table, Annotated& out) {
  const auto key = [](const char* name) { return std::string(kTraefikAnnotations) + "router." + name; };
  Policy& policy = out.policy;
  policy.tolerant = out.for_traefik || out.for_nginx;
  policy.underscores = out.for_traefik;
  if (out.for_traefik && !in.has("proxy-read-timeout") && !in.has("proxy-send-timeout"))
    policy.patience.silence = std::chrono::hours(1);  // Traefik waits without a limit

  if (in.has(key("entrypoints")) && policy.https != Policy::Https::kAlways)
    out.plain_only = in.given(key("entrypoints")).find("websecure") == std::string::npos;
  out.priority = in.number(key("priority"), 0, INT64_MIN, INT64_MAX);
  const std::string matcher = in.text(key("pathmatcher"), "PathPrefix");
  if (matcher == "Path") out.own_match = Route::Match::kExact;
  else if (matcher == "PathRegexp") out.own_match = Route::Match::kPattern;
  else if (matcher != "PathPrefix") in.refuse(key("pathmatcher"));

  const std::string ns = json::str(ingress, {"metadata", "namespace"});
  const std::vector<std::string> names = in.list(key("middlewares"));
  if (names.size() > kMostMiddlewaresOfIngress || (out.passthrough && !names.empty()))
    return in.refuse(key("middlewares"));
  std::vector<std::pair<std::string, const Json*>> resolved;
  for (const std::string& name : names) resolved.emplace_back(name, &references.middlewares(ns, name));
  MiddlewareChain chain =
      read_middlewares(resolved, api::make_key(ns, json::str(ingress, {"metadata", "name"})), table);
  if (!chain.steps.empty()) policy.middlewares = std::make_shared<std::vector<Middleware>>(std::move(chain.steps));
  policy.most_body_bytes = std::min(policy.most_body_bytes, chain.most_body_bytes);
  out.not_honoured = std::move(chain.not_honoured);
  for (const std::string& why : chain.closed_by) out.closed_by.push_back(key("middlewares") + ": " + why);
}

void read_client_check(AnnotationReader& in, const Json& ingress, const std::string& ns, Annotated& out) {
  const std::string demand = in.text("auth-tls-verify-client", in.text("auth-tls-secret").empty() ? "off" : "on");
  ClientCheck check{.depth = static_cast<int>(in.number("auth-tls-verify-depth", 1, 0, 100)),
                    .tell_certificate = in.flag("auth-tls-pass-certificate-to-upstream")};
  if (demand == "off") return;
  if (demand == "optional") check.demand = ClientCheck::Demand::kValidIfGiven;
  else if (demand == "optional_no_ca") check.demand = ClientCheck::Demand::kNothing;
  else if (demand != "on") return in.refuse("auth-tls-verify-client");
  const std::string secret = api::secret_named_by(ingress, "auth-tls-secret");
  if (secret.empty()) return in.refuse("auth-tls-secret");
  check.authorities = {api::make_key(ns, secret)};
  out.clients = std::move(check);
}

void read_passthrough(AnnotationReader& in, Annotated& out) {
  if (!in.flag("ssl-passthrough")) return;
  const Policy& policy = out.policy;
  if (!policy.passwords.empty() || policy.doorman || out.clients)
    return in.refuse("ssl-passthrough");  // it sees no request
  const std::string version = in.text(api::kProxyProtocol);
  if (!version.empty() && version != "v1" && version != "v2") in.refuse(api::kProxyProtocol);
  out.passthrough = Stream{.proxy_protocol = version == "v1"   ? 1
                                             : version == "v2" ? 2
                                                               : 0,
                           .allowed = policy.allowed,
                           .denied = policy.denied};
}

void read_rewrite(AnnotationReader& in, Policy& policy) {
  const std::string form = in.text("rewrite-target");
  for (size_t i = 0; i < form.size(); i++)
    if (form[i] == ' ' || (form[i] == '$' && (form[i + 1] < '1' || form[i + 1] > '9')))
      return in.refuse("rewrite-target");
  policy.rewrite = form;
}

// Of those that decide.cc fills in.
bool has_unknown_variable(std::string_view form) {
  for (size_t at = form.find('$'); at != form.npos; at = form.find('$', at + 1))
    if (std::ranges::none_of(kAddressVariables,
                             [&](std::string_view name) { return form.substr(at).starts_with(name); }))
      return true;
  return false;
}

void note_idle_canary(AnnotationReader& in, const Annotated& out) {
  if (!out.canary) {
    if (!in.has("canary")) in.note_idle("canary-", "it needs canary: \"true\"");
    return;
  }
  if (in.given("canary-by-header").empty()) in.note_idle("canary-by-header-", "it needs canary-by-header");
  else if (!in.given("canary-by-header-value").empty())
    in.note_idle("canary-by-header-pattern", "canary-by-header-value overrides it");
  if (parse_int(trim(in.given("canary-weight"))).value_or(0) > out.share.whole)
    in.note_idle("canary-weight", "the weight is above the total, so the canary gets every request");
}

void note_idle_annotations(AnnotationReader& in, const Annotated& out) {
  const Policy& policy = out.policy;
  note_idle_canary(in, out);
  if (!in.has("enable-cors")) in.note_idle("cors-", "it needs enable-cors: \"true\"");
  if (!policy.limits)
    for (const char* name : {"limit-burst-multiplier", "limit-whitelist", "limit-allowlist"})
      in.note_idle(name, "it needs limit-rps, limit-rpm or limit-connections");
  if (!out.clients && !in.has("auth-tls-verify-client")) in.note_idle("auth-tls-", "it needs auth-tls-secret");
  if (!in.given("temporal-redirect").empty()) in.note_idle("permanent-redirect", "temporal-redirect overrides it");
  else if (policy.redirect.empty()) in.note_idle("permanent-redirect-code", "it needs permanent-redirect");
  for (const char* name : {"temporal-redirect", "permanent-redirect", "auth-signin"})
    if (has_unknown_variable(in.given(name))) in.note_idle(name, "it has a variable that Skerry does not fill in");
  if (policy.doorman && !std::ranges::all_of(policy.doorman->headers, [](auto& name) { return may_be_edited(name); }))
    in.note_idle("auth-response-headers", "it has a name that cannot be passed on; commas separate the names");
  if (!out.passthrough) return;
  for (const char* name : {"app-root", "permanent-redirect", "temporal-redirect", "use-regex", "rewrite-target",
                           "upstream-vhost", "x-forwarded-prefix", "limit-", "proxy-", "affinity", "session-cookie-",
                           "enable-cors", "cors-", "skerry.io/mirror-"})
    in.note_idle(name, "with ssl-passthrough Skerry sees no requests");
}

}  // namespace

Annotated read_annotations(const Json& ingress, References& references, Table& table) {
  const std::string ns = json::str(ingress, {"metadata", "namespace"});
  AnnotationReader in(ingress);
  Annotated out;
  Policy& policy = out.policy;
  const std::string class_name = api::ingress_class_of(ingress);
  out.for_nginx = class_name == "nginx";
  out.for_traefik = class_name == "traefik" || (class_name.empty() && in.has_any(kTraefikAnnotations));
  out.names_protocol = in.has("backend-protocol");
  out.canary = in.flag("canary");
  read_canary(in, out);
  read_mirror(in, ns, out);
  read_ranges(in, "whitelist-source-range", policy.allowed);
  read_ranges(in, "allowlist-source-range", policy.allowed);
  read_ranges(in, "denylist-source-range", policy.denied);
  read_basic_auth(in, ingress, ns, policy);
  read_doorman(in, ns, table, policy);
  read_client_check(in, ingress, ns, out);
  read_passthrough(in, out);
  if (Cors cors = read_cors(in); in.flag("enable-cors")) policy.cors = std::move(cors);
  read_affinity(in, policy);
  read_limits(in, policy);
  read_rates(in, ingress, ns, policy);
  read_redirects(in, ingress, policy);
  read_rewrite(in, policy);
  policy.host = in.word("upstream-vhost");
  out.patterns = in.flag("use-regex") || !policy.rewrite.empty();
  if (const std::string prefix = in.word("x-forwarded-prefix"); !prefix.empty())
    out.filters = std::make_shared<Filters>(Filters{.request = {.set = {{"X-Forwarded-Prefix", prefix}}}});
  read_protocol(in, ingress, ns, out.spoken);
  read_router(in, ingress, references, table, out);

  note_idle_annotations(in, out);
  out.idle = in.idle();
  for (const std::string& key : in.left()) {
    if (!protects(key)) out.not_honoured.push_back(key);
    else if (!in.is_off(key)) out.closed_by.push_back(key);
  }
  policy.closed = !out.closed_by.empty();
  return out;
}

}  // namespace skerry::ingress
