#include "net/ingress/middleware_reader.h"

#include <algorithm>
#include <set>

#include "kube/api/object.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "net/ingress/references.h"

namespace skerry::ingress {
namespace {

constexpr size_t kMostPatternStepsOfChain = 1000;

// One kind's settings. It remembers the fields that were not read or could not be used.
class MiddlewareFields {
 public:
  MiddlewareFields(const Json& fields, size_t& pattern_steps)
      : fields_(json::object_or_empty(fields)), pattern_steps_(pattern_steps) {
    for (const auto& item : fields_.items())
      if (!item.value().empty()) unused_.insert(item.key());
  }

  const Json& take(const std::string& name) {
    unused_.erase(name);
    return json::find(fields_, name);
  }
  std::string text(const std::string& name) {
    const Json& value = expect(name, &Json::is_string);
    return value.is_null() ? "" : std::string(trim(value.get_ref<const std::string&>()));
  }
  std::string required_text(const std::string& name) {
    std::string value = text(name);
    if (value.empty()) refuse(name);
    return value;
  }
  bool flag(const std::string& name) { return expect(name, &Json::is_boolean) == true; }
  int64_t number(const std::string& name, int64_t fallback = 0) {
    const Json& value = expect(name, &Json::is_number_integer);
    return value.is_null() ? fallback : value.get<int64_t>();
  }
  std::vector<std::string> list(const std::string& name) {
    const Json& values = expect(name, &Json::is_array);
    std::vector<std::string> items = json::strings(values);
    if (items.size() != values.size()) refuse(name);
    for (std::string& item : items) item = std::string(trim(item));
    return items;
  }
  http::Headers headers(const std::string& name) {
    http::Headers headers;
    for (const auto& item : json::object_or_empty(expect(name, &Json::is_object)).items()) {
      const std::string value(trim(json::str(fields_, {name, item.key()})));
      if (item.value().is_string() && may_be_edited(item.key(), value)) headers.add(item.key(), value);
      else refuse(name + "." + item.key());
    }
    return headers;
  }
  middleware::Pattern compile(const std::string& name, const std::string& expression) {
    auto pattern = GroupedRegex::compile(expression);
    pattern_steps_ += pattern ? pattern->regex.size() : 0;
    if (pattern && pattern_steps_ <= kMostPatternStepsOfChain)
      return std::make_shared<GroupedRegex>(std::move(*pattern));
    refuse(name);
    return nullptr;
  }
  std::vector<middleware::Pattern> patterns(const std::string& name) {
    std::vector<middleware::Pattern> all;
    for (const std::string& expression : list(name))
      if (auto pattern = compile(name, expression)) all.push_back(std::move(pattern));
    return all;
  }

  // The field is reported, and the route is served without it.
  void ignore(const std::string& name) {
    const Json& value = take(name);
    if (!value.empty() && value != false && value != 0 && value != "") ignored_.insert(name);
  }
  void refuse(const std::string& name) { refused_.insert(name); }

  const std::set<std::string>& ignored() const { return ignored_; }
  std::set<std::string> unusable() const {
    std::set<std::string> all = unused_;
    all.insert(refused_.begin(), refused_.end());
    return all;
  }

 private:
  // Null if the field is absent or has another type.
  const Json& expect(const std::string& name, bool (Json::*has_type)() const noexcept) {
    static const Json kAbsent;
    const Json& value = take(name);
    if (value.is_null() || (value.*has_type)()) return value;
    refuse(name);
    return kAbsent;
  }

  const Json& fields_;
  size_t& pattern_steps_;
  std::set<std::string> unused_, refused_, ignored_;
};

middleware::RedirectScheme read_redirect_scheme(MiddlewareFields& in) {
  middleware::RedirectScheme step{.scheme = in.required_text("scheme"), .permanent = in.flag("permanent")};
  const Json& port = in.take("port");
  step.port = port.is_string() ? port.get<std::string>() : port.is_null() ? "" : json::dump(port);
  if (!step.port.empty() && !parse_int(step.port)) in.refuse("port");
  return step;
}

std::optional<middleware::CrossOrigin> read_cross_origin(MiddlewareFields& in) {
  middleware::CrossOrigin cors{.origins = in.list("accessControlAllowOriginList"),
                               .methods = in.list("accessControlAllowMethods"),
                               .headers = in.list("accessControlAllowHeaders"),
                               .exposed = in.list("accessControlExposeHeaders"),
                               .origin_patterns = in.patterns("accessControlAllowOriginListRegex"),
                               .credentials = in.flag("accessControlAllowCredentials"),
                               .vary = in.flag("addVaryHeader")};
  if (!in.take("accessControlMaxAge").is_null()) cors.max_age_s = in.number("accessControlMaxAge");
  const size_t listed = cors.origins.size() + cors.methods.size() + cors.headers.size() + cors.exposed.size() +
                        cors.origin_patterns.size();
  if (listed == 0 && !cors.max_age_s && !cors.credentials && !cors.vary) return std::nullopt;
  return cors;
}

middleware::Headers read_header_middleware(MiddlewareFields& in) {
  middleware::Headers step{.request = in.headers("customRequestHeaders"),
                           .response = in.headers("customResponseHeaders"),
                           .allowed_hosts = in.list("allowedHosts"),
                           .cors = read_cross_origin(in)};
  if (in.flag("frameDeny")) step.response.set("X-Frame-Options", "DENY");
  if (in.flag("contentTypeNosniff")) step.response.set("X-Content-Type-Options", "nosniff");
  if (in.flag("browserXssFilter")) step.response.set("X-XSS-Protection", "1; mode=block");
  static constexpr std::pair<const char*, const char*> kHeaderOfField[] = {
      {"customFrameOptionsValue", "X-Frame-Options"},
      {"customBrowserXSSValue", "X-XSS-Protection"},
      {"contentSecurityPolicy", "Content-Security-Policy"},
      {"contentSecurityPolicyReportOnly", "Content-Security-Policy-Report-Only"},
      {"referrerPolicy", "Referrer-Policy"},
      {"permissionsPolicy", "Permissions-Policy"}};
  for (const auto& [field, header] : kHeaderOfField) {
    std::string value = in.text(field);
    std::ranges::replace(value, '\n', ' ');
    if (!may_be_edited(header, value)) in.refuse(field);
    else if (!value.empty()) step.response.set(header, value);
  }
  const int64_t age_s = in.number("stsSeconds");
  std::string strict = "max-age=" + std::to_string(age_s);
  if (in.flag("stsIncludeSubdomains")) strict += "; includeSubDomains";
  if (in.flag("stsPreload")) strict += "; preload";
  const bool always = in.flag("forceSTSHeader"), development = in.flag("isDevelopment");
  if (development) step.allowed_hosts.clear();
  else if (age_s > 0 && always) step.response.set("Strict-Transport-Security", strict);
  else if (age_s > 0) step.strict_transport = strict;
  // Scheme and host come from the connection, or from a proxy in ingress-forwarded-from.
  in.take("sslProxyHeaders");
  in.take("hostsProxyHeaders");
  // Traefik 3 accepts these and gives them no effect, except publicKey, which no browser reads.
  for (const char* field :
       {"sslRedirect", "sslTemporaryRedirect", "sslHost", "sslForceHost", "featurePolicy", "publicKey"})
    in.ignore(field);
  return step;
}

middleware::AllowList read_allow_list(MiddlewareFields& in) {
  middleware::AllowList step;
  for (const std::string& text : in.list("sourceRange")) {
    if (const auto range = IpRange::parse(text)) step.ranges.push_back(*range);
    else in.refuse("sourceRange");
  }
  if (step.ranges.empty()) in.refuse("sourceRange");
  if (const int64_t status = in.number("rejectStatusCode"); status >= 200 && status < 600)
    step.reject_status = static_cast<int>(status);
  for (const auto& item : json::object_or_empty(in.take("ipStrategy")).items())
    if (item.key() != "depth" || item.value() != 0) in.refuse("ipStrategy." + item.key());
  return step;
}

middleware::BasicAuth read_basic_auth_middleware(MiddlewareFields& in, const Json& resolved) {
  in.take("secret");  // the server has read it
  Json secret;
  secret["data"]["auth"] = json::str(resolved, "users");
  middleware::BasicAuth step{.passwords = std::make_shared<Passwords>(secret),
                             .realm = in.text("realm"),
                             .user_header = in.text("headerField"),
                             .remove_header = in.flag("removeHeader")};
  std::erase_if(step.realm, [](unsigned char c) { return c == '"' || c == '\\' || c < ' ' || c == 0x7f; });
  if (step.realm.empty()) step.realm = "traefik";
  if (!step.user_header.empty() && !may_be_edited(step.user_header)) in.refuse("headerField");
  return step;
}

// Only a Service may be asked, because the proxy reaches what pods do not.
middleware::ForwardAuth read_forward_auth(MiddlewareFields& in, const std::string& ns, Table& table) {
  middleware::ForwardAuth step{.request_headers = in.list("authRequestHeaders"),
                               .response_headers = in.list("authResponseHeaders"),
                               .cookies = in.list("addAuthCookiesToResponse"),
                               .sign_in = in.text("authSigninURL"),
                               .same_method = in.flag("preserveRequestMethod")};
  if (const std::string expression = in.text("authResponseHeadersRegex"); !expression.empty())
    step.response_header_pattern = in.compile("authResponseHeadersRegex", expression);
  if (!may_be_edited("Location", step.sign_in)) in.refuse("authSigninURL");
  if (in.flag("forwardBody")) in.refuse("forwardBody");
  for (const char* field :
       {"trustForwardHeader", "preserveLocationHeader", "headerField", "maxBodySize", "maxResponseBodySize"})
    in.take(field);

  const std::string address = in.text("address");
  const bool tls = address.starts_with("https://");
  const Json& trust = in.take("tls");
  if (tls && (trust.size() != 1 || !json::boolean(trust, "insecureSkipVerify"))) in.refuse("tls");
  const std::string rest = tls || address.starts_with("http://") ? address.substr(address.find('/') + 2) : "";
  step.host = rest.substr(0, rest.find_first_of("/?"));
  step.path = rest.substr(step.host.size());
  if (!step.path.starts_with('/')) step.path.insert(0, "/");
  const auto parts = split(step.host, ':');
  const std::string name(parts[0]);
  const std::string service = service_of_dns_name(std::ranges::count(name, '.') == 1 ? name + ".svc" : name);
  if (service.empty() || !plain_host(step.host) ||
      std::ranges::any_of(step.path, [](unsigned char c) { return c <= ' ' || c >= 0x7f; })) {
    in.refuse("address");
    return step;
  }
  step.target = table.id_of({.service = service,
                             .port = std::string(parts.size() > 1 ? parts[1]
                                                 : tls            ? "443"
                                                                  : "80"),
                             .tls = tls,
                             .guest = api::split_key(service).first == ns ? "" : ns});
  return step;
}

// Its burst is a number of requests. None: it sets no limit.
std::optional<middleware::Limit> read_rate_limit(MiddlewareFields& in, size_t scope) {
  constexpr int64_t kMostRequests = 1'000'000;
  constexpr seconds kLongestPeriod{30 * 24 * 3600};
  const Json& written = in.take("period");
  std::string text = written.is_null() ? "1" : written.is_string() ? written.get<std::string>() : json::dump(written);
  if (parse_int(text)) text += "s";
  const std::chrono::nanoseconds period = parse_duration(text).value_or(std::chrono::nanoseconds(0));
  const int64_t average = std::min(in.number("average"), kMostRequests), burst = in.number("burst", 1);
  if (period < milliseconds(1) || period > kLongestPeriod) in.refuse("period");
  if (period < milliseconds(1) || period > kLongestPeriod || average <= 0) return std::nullopt;
  middleware::Limit step{.limits = {.scope = scope}};
  Limits::Rate& rate = step.limits.rates[0];
  rate.period = std::chrono::ceil<seconds>(period);
  rate.requests = period < seconds(1) ? average * (seconds(1) / period) : average;
  step.limits.burst_requests = std::clamp<int64_t>(burst, 1, rate.requests * (kLongestPeriod / rate.period) * 100);
  return step;
}

std::optional<middleware::Compress> read_compress(MiddlewareFields& in) {
  const auto media_types = [&](const char* field) {
    std::vector<std::string> types = in.list(field);
    for (std::string& type : types) type = to_lower(trim(std::string_view(type).substr(0, type.find(';'))));
    return types;
  };
  middleware::Compress step{media_types("includedContentTypes"), media_types("excludedContentTypes")};
  if (const int64_t bytes = in.number("minResponseBodyBytes"); bytes > 0) step.min_bytes = static_cast<uint64_t>(bytes);
  in.ignore("defaultEncoding");
  const auto encodings = in.list("encodings");
  if (encodings.empty() || std::ranges::count(encodings, "gzip") > 0) return step;
  in.ignore("encodings");
  return std::nullopt;
}

class ChainReader {
 public:
  ChainReader(const std::string& ingress_key, Table& table) : ingress_key_(ingress_key), table_(table) {}

  void read(const std::string& reference, const Json& entry) {
    if (!entry.is_array())
      return out.closed_by.push_back(reference + " (" + json::str(entry, "error", "it is not resolved yet") + ")");
    for (const Json& resolved : entry) read_object(resolved);
  }

  MiddlewareChain out;

 private:
  void read_object(const Json& resolved) {
    const std::string name = "Middleware " + json::str(resolved, "key");
    const Json& spec = json::object_or_empty(json::find(resolved, "spec"));
    if (spec.size() != 1 || !spec.front().is_object())
      return out.closed_by.push_back(name + " (its spec needs exactly one kind)");
    if (out.steps.size() >= kMostMiddlewaresOfIngress) return out.closed_by.push_back(name + " (there are too many)");
    const std::string kind = spec.begin().key();
    const auto is_among_kinds = [&](std::string_view kinds) { return std::ranges::count(split(kinds, ' '), kind) > 0; };
    MiddlewareFields in(spec.front(), pattern_steps_);
    if (!read_kind(kind, in, resolved)) {
      const bool harmless = is_among_kinds("errors circuitBreaker contentType grpcWeb");
      return (harmless ? out.not_honoured : out.closed_by).push_back(name + ": " + kind);
    }
    const std::string prefix = name + ": " + kind + ".";
    for (const std::string& field : in.ignored()) out.not_honoured.push_back(prefix + field);
    for (const std::string& field : in.unusable())
      (is_among_kinds("compress retry") ? out.not_honoured : out.closed_by).push_back(prefix + field);
  }

  template <class Step>
  void add(Step step) {
    out.steps.push_back({std::move(step)});
  }
  template <class Step>
  void add(std::optional<Step> step) {
    if (step) add(std::move(*step));
  }

  // False: Skerry does not have this kind.
  bool read_kind(const std::string& kind, MiddlewareFields& in, const Json& resolved) {
    using namespace middleware;
    const auto regex = [&] { return in.compile("regex", in.required_text("regex")); };
    const size_t scope = std::hash<std::string>()(ingress_key_ + " " + json::str(resolved, "key"));
    if (kind == "redirectScheme") add(read_redirect_scheme(in));
    else if (kind == "redirectRegex") add(RedirectRegex{regex(), in.text("replacement"), in.flag("permanent")});
    else if (kind == "stripPrefix") in.take("forceSlash"), add(StripPrefix{.prefixes = in.list("prefixes")});
    else if (kind == "stripPrefixRegex") add(StripPrefix{.patterns = in.patterns("regex")});
    else if (kind == "addPrefix") add(AddPrefix{in.required_text("prefix")});
    else if (kind == "replacePath") add(ReplacePath{nullptr, in.text("path")});
    else if (kind == "replacePathRegex") add(ReplacePath{regex(), in.text("replacement")});
    else if (kind == "headers") add(read_header_middleware(in));
    else if (kind == "ipAllowList" || kind == "ipWhiteList") add(read_allow_list(in));
    else if (kind == "basicAuth") read_passwords(in, resolved);
    else if (kind == "forwardAuth") add(read_forward_auth(in, api::split_key(ingress_key_).first, table_));
    else if (kind == "rateLimit") add(read_rate_limit(in, scope));
    else if (kind == "inFlightReq") add(Limit{{.scope = scope, .at_once = in.number("amount")}, false});
    else if (kind == "compress") add(read_compress(in));
    else if (kind == "buffering") read_buffering(in);
    else if (kind == "retry") in.take("attempts"), in.take("initialInterval");  // every request is retried where safe
    else return false;
    return true;
  }

  void read_passwords(MiddlewareFields& in, const Json& resolved) {
    middleware::BasicAuth step = read_basic_auth_middleware(in, resolved);
    if (!step.passwords->all_understood())
      out.not_honoured.push_back("Middleware " + json::str(resolved, "key") + ": hashes other than " +
                                 kHashesUnderstood);
    add(std::move(step));
  }

  // Bodies are streamed, so only the limit applies.
  void read_buffering(MiddlewareFields& in) {
    if (const int64_t bytes = in.number("maxRequestBodyBytes"); bytes > 0)
      out.most_body_bytes = std::min(out.most_body_bytes, static_cast<uint64_t>(bytes));
    in.take("memRequestBodyBytes");
    in.take("memResponseBodyBytes");
    in.ignore("maxResponseBodyBytes");
    in.ignore("retryExpression");
  }

  const std::string& ingress_key_;
  Table& table_;
  size_t pattern_steps_ = 0;
};

}  // namespace

MiddlewareChain read_middlewares(const std::vector<std::pair<std::string, const Json*>>& resolved,
                                 const std::string& ingress_key, Table& table) {
  ChainReader reader(ingress_key, table);
  for (const auto& [reference, entry] : resolved) reader.read(reference, *entry);
  if (!reader.out.closed_by.empty()) reader.out.steps.clear();  // some may be incomplete
  return std::move(reader.out);
}

}  // namespace skerry::ingress
