#include "net/ingress/middleware.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "lib/http/parser.h"
#include "lib/json/yaml.h"
#include "net/ingress/decide.h"
#include "net/ingress/external_names.h"
#include "net/ingress/translate.h"

namespace skerry::ingress {
namespace {

// Ingresses of the class traefik for the host h, and the objects that they refer to.
struct TraefikCluster {
  void add(const api::Gvr& gvr, const std::string& key, const std::string& yaml) {
    Json& object = objects[gvr][key] = *json::parse_yaml(yaml);
    object["metadata"]["namespace"] = api::split_key(key).first;
    object["metadata"]["name"] = api::split_key(key).second;
  }
  void add_middleware(const std::string& key, const std::string& spec) { add(kMiddlewares, key, "spec: " + spec); }

  // It routes to port 80 of the Service of its name.
  void add_ingress(const std::string& key, const std::string& path, const http::Headers& router = {}) {
    const auto [ns, name] = api::split_key(key);
    Json& ingress = ingresses.emplace_back(*json::parse_yaml(
        "{metadata: {namespace: " + ns + ", name: " + name + "}, spec: {ingressClassName: traefik, rules: [{host: h, " +
        "http: {paths: [{path: '" + path + "', backend: {service: {name: " + name + ", port: {number: 80}}}}]}}]}}"));
    for (const auto& [setting, value] : router)
      ingress["metadata"]["annotations"][kTraefikAnnotations + ("router." + setting)] = value;
  }

  // As a node does it, from what the server has published.
  Translation translation() {
    const auto keys = [this](const api::Gvr& gvr) {
      std::vector<std::string> all;
      for (const auto& item : json::object_or_empty(objects[gvr]).items()) all.push_back(item.key());
      return all;
    };
    ResolvedReferences server({[this](auto& gvr, auto& key) { return json::find(objects[gvr], key); }, keys});
    translate(ingresses, grant_hosts(ingresses, {}), server);
    PublishedReferences node([&](const std::string& key) { return server.service(key); }, server.published());
    return translate(ingresses, grant_hosts(ingresses, {}), node);
  }

  // "SERVICE TARGET", or the status with its Location. The headers of both directions are left in the members.
  std::string send(const std::string& line, const std::string& fields = "", bool tls = false) {
    const Setup setup{.table = std::make_shared<Table>(translation().table)};
    const Visitor visitor{.address = IpAddress::v4(0x0a000007), .tls = tls, .door_tls = tls};
    http::Request request;
    REQUIRE(http::parse_request_head(line + " HTTP/1.1\r\nHost: h\r\n" + fields + "\r\n", request));
    const Verdict verdict = decide(setup, request, visitor);
    if (verdict.status != 0) return std::to_string(verdict.status);
    const Policy& policy = *verdict.route->policy;
    question = {request.method, verdict.target, "h", forwarded_fields(request, visitor, policy)};
    response = {{"Server", "pod"}};
    for (const Middleware& step : policy.middlewares ? *policy.middlewares : std::vector<Middleware>()) {
      if (const Answer own = apply_to_request(step, request, visitor, question); own.status != 0) {
        response = own.headers;
        return std::to_string(own.status).append(own.headers.get("Location"));
      }
      apply_to_response(step, request, visitor, response);
    }
    return setup.table->targets[verdict.route->target].service + " " + question.target;
  }

  std::string remarks() {
    std::string all;
    for (const Remark& remark : translation().remarks) all += remark.reason + ": " + remark.message + "\n";
    return all;
  }

  std::map<api::Gvr, Json> objects;
  std::vector<Json> ingresses;
  Question question;
  http::Headers response;
};

TraefikCluster cluster_with_middleware(const std::string& spec) {
  TraefikCluster cluster;
  cluster.add_middleware("a/m", spec);
  cluster.add_ingress("a/s", "/", {{"middlewares", "a-m@kubernetescrd"}});
  return cluster;
}

TEST_CASE("middleware: paths and redirects are as in Traefik") {
  const char* const cases[][3] = {
      {"{stripPrefix: {prefixes: [/x, /app]}}", "GET /app/a%2Fb?q", "a/s /a%2Fb?q"},
      {"{stripPrefix: {prefixes: [/app]}}", "GET /%61pp", "a/s /"},
      {"{stripPrefix: {prefixes: [/app]}}", "GET /apple", "a/s /le"},
      {"{stripPrefix: {prefixes: [/app]}}", "GET /app../admin", "400"},
      {"{stripPrefixRegex: {regex: ['/v[0-9]+']}}", "GET /v12/a", "a/s /a"},
      {"{stripPrefixRegex: {regex: ['/v[0-9]+']}}", "GET /a/v12", "a/s /a/v12"},
      {"{addPrefix: {prefix: /a b}}", "GET /c?q", "a/s /a%20b/c?q"},
      {"{replacePath: {path: /new}}", "GET /old?q", "a/s /new?q"},
      {"{replacePathRegex: {regex: '^/a/(?P<rest>.*)', replacement: '/b/${rest}/$1/$$/$1x'}}", "GET /a/c",
       "a/s /b/c/c/$/"},
      {"{replacePathRegex: {regex: 'o*', replacement: '-'}}", "GET /fooa", "a/s /-/-f-a-"},
      {"{replacePathRegex: {regex: '^/a(.*)', replacement: '/b/$1'}}", "GET /a../c", "400"},
      {"{redirectScheme: {scheme: https}}", "GET /a?q", "302https://h/a?q"},
      {"{redirectScheme: {scheme: https, port: '8443', permanent: true}}", "POST /", "308https://h:8443/"},
      {"{redirectScheme: {scheme: http, port: '80'}}", "GET /", "a/s /"},
      {"{redirectRegex: {regex: '^http://h/(.*)', replacement: 'http://www.h/${1}', permanent: true}}", "GET /a?q",
       "301http://www.h/a?q"},
      {"{redirectRegex: {regex: '/old', replacement: '/new'}}", "POST //%6fld/a", "307http://h/new/a"},
      {"{redirectRegex: {regex: '(.*)', replacement: '$1'}}", "GET /a", "a/s /a"},
      {"{ipAllowList: {sourceRange: [10.0.0.0/8]}}", "GET /", "a/s /"},
      {"{ipWhiteList: {sourceRange: [10.0.0.8], rejectStatusCode: 404}}", "GET /", "404"},
      {"{headers: {allowedHosts: [other]}}", "GET /", "500"}};
  for (const auto& c : cases) CHECK_MESSAGE(cluster_with_middleware(c[0]).send(c[1]) == c[2], std::string(c[0]));
}

TEST_CASE("middleware: a protection that is not applied closes the route, and all that is unsupported is named") {
  const char* const cases[][3] = {
      {"{plugin: {firewall: {}}}", "503", "Middleware a/m: plugin"},
      {"{ipAllowList: {sourceRange: [10.0.0.0/8], ipStrategy: {depth: 1}}}", "503", "ipAllowList.ipStrategy.depth"},
      {"{ipAllowList: {sourceRange: [10.0.0.0/8, office]}}", "503", "ipAllowList.sourceRange"},
      {"{basicAuth: {secret: none}}", "503", "Secret a/none does not exist"},
      {"{forwardAuth: {address: 'http://127.0.0.1:10250'}}", "503", "forwardAuth.address"},
      {"{rateLimit: {average: 1, sourceCriterion: {requestHost: true}}}", "503", "rateLimit.sourceCriterion"},
      {"{redirectRegex: {regex: '(?!a)'}}", "503", "redirectRegex.regex"},
      {"{headers: {frameDeny: 'yes'}}", "503", "headers.frameDeny"},
      {"{compress: {}, digestAuth: {secret: s}}", "503", "exactly one kind"},
      {"{chain: {middlewares: [{name: m}]}}", "503", "contains itself"},
      {"{chain: {middlewares: [{name: auth@file}]}}", "503", "only NAMESPACE-NAME@kubernetescrd"},
      {"{circuitBreaker: {expression: x}}", "a/s /", "Middleware a/m: circuitBreaker"},
      {"{compress: {encodings: [br]}}", "a/s /", "compress.encodings"},
      {"{buffering: {retryExpression: x}}", "a/s /", "buffering.retryExpression"}};
  for (const auto& c : cases) {
    TraefikCluster cluster = cluster_with_middleware(c[0]);
    CHECK_MESSAGE(cluster.send("GET /") == c[1], std::string(c[0]));
    CHECK_MESSAGE(cluster.remarks().find(c[2]) != std::string::npos, cluster.remarks());
  }
}

TEST_CASE("middleware: headers are set in both directions, and preflights are answered") {
  TraefikCluster cluster = cluster_with_middleware(
      "{headers: {customRequestHeaders: {X-Role: guest, Cookie: ''}, customResponseHeaders: {Server: ''}, frameDeny: "
      "true, stsSeconds: 9, stsPreload: true, accessControlAllowOriginList: ['https://o'], accessControlAllowMethods: "
      "[GET, PUT]}}");
  CHECK(cluster.remarks() == "");
  cluster.send("GET /", "X_Role: admin\r\nCookie: a\r\nOrigin: https://evil\r\n");
  CHECK(cluster.question.fields.starts_with("Origin: https://evil\r\nX-Real-IP"));
  CHECK(cluster.question.fields.ends_with("X-Role: guest\r\n"));
  CHECK(cluster.response.size() == 1);
  CHECK(cluster.response.get("X-Frame-Options") == "DENY");
  cluster.send("GET /", "Origin: https://o\r\n", true);
  CHECK(cluster.response.get("Strict-Transport-Security") == "max-age=9; preload");
  CHECK(cluster.response.get("Access-Control-Allow-Origin") == "https://o");
  CHECK(cluster.send("OPTIONS /", "Origin: https://o\r\nAccess-Control-Request-Method: PUT\r\n") == "200");
  CHECK(cluster.response.get("Access-Control-Allow-Methods") == "GET,PUT");
}

TEST_CASE("middleware: no namespace can stand in for the Middleware of another") {
  TraefikCluster cluster;
  cluster.add_ingress("a-b/s", "/", {{"Middlewares", "a-b-c@kubernetescrd"}});
  cluster.add_middleware("a/b-c", "{compress: {}}");
  CHECK(cluster.send("GET /") == "503");
  cluster.add_middleware("a-b/c", "{ipAllowList: {sourceRange: [192.0.2.1]}}");
  CHECK(cluster.send("GET /") == "403");
  cluster.ingresses[0]["metadata"]["namespace"] = "third";
  CHECK(cluster.send("GET /") == "503");
}

TEST_CASE("middleware: priorities, path matchers and entry points choose the route") {
  TraefikCluster cluster;
  cluster.add_ingress("a/root", "/");
  cluster.add_ingress("a/api", "/api");
  cluster.add_ingress("a/exact", "/one", {{"pathmatcher", "Path"}});
  cluster.add_ingress("a/pattern", "/[0-9]+$", {{"pathmatcher", "PathRegexp"}});
  cluster.add_ingress("a/plain", "/plain", {{"entrypoints", "web"}});
  CHECK(cluster.send("GET /one") == "a/exact /one");
  CHECK(cluster.send("GET /one/two") == "a/root /one/two");
  CHECK(cluster.send("GET /x/12") == "a/pattern /x/12");
  CHECK(cluster.send("GET /plain") == "a/plain /plain");
  CHECK(cluster.send("GET /plain", "", true) == "404");
  cluster.add_ingress("a/low", "/api/low", {{"priority", "5"}});
  CHECK(cluster.send("GET /api/low") == "a/api /api/low");
  cluster.ingresses[0]["metadata"]["annotations"]["skerry.io/share-hosts-with"] = "b";
  cluster.add_ingress("b/guest", "/a", {{"priority", "1000"}});
  CHECK(cluster.send("GET /api") == "a/api /api");
  cluster.add_ingress("a/high", "/", {{"priority", "100"}});
  CHECK(cluster.send("GET /api") == "a/high /api");
}

TEST_CASE("middleware: a Service says how its pods are spoken to") {
  const std::pair<const char*, const char*> cases[] = {
      {"spec: {ports: [{port: 80}]}", "http"},
      {"spec: {ports: [{port: 80, name: https-web}]}", "https"},
      {"{metadata: {annotations: {traefik.ingress.kubernetes.io/service.serversscheme: http}}, spec: {ports: [{port: "
       "80, name: https}]}}",
       "http"},
      {"metadata: {annotations: {traefik.ingress.kubernetes.io/service.serversscheme: h2c}}", "h2c"},
      {"metadata: {annotations: {traefik.ingress.kubernetes.io/service.middlewares: a-m@kubernetescrd}}", "closed"}};
  for (const auto& [service, expected] : cases) {
    TraefikCluster cluster;
    cluster.add_ingress("a/s", "/");
    cluster.add(api::kServices, "a/s", service);
    const Table table = cluster.translation().table;
    const Route& route = table.hosts.at("h").routes.at(0);
    const Target& target = table.targets[route.target];
    const std::string got = route.policy->closed ? "closed" : target.tls ? "https" : target.http2 ? "h2c" : "http";
    CHECK(got == expected);
  }
}

TEST_CASE("middleware: an ExternalName reaches only the addresses that its namespace may call") {
  const struct {
    const char *list, *address;
    bool allowed;
  } cases[] = {{"public", "93.184.216.34", true}, {"public", "192.168.1.9", false},   {"", "93.184.216.34", false},
               {"*.lan", "192.168.1.9", true},    {"nas.lan", "127.0.0.1", false},    {"*", "169.254.169.254", false},
               {"*", "10.42.0.5", false},         {"10.0.0.0/8", "10.42.0.5", false}, {"nas.lan", "10.42.0.5", true}};
  const auto is_of_cluster = [](const IpAddress& address) { return address.str().starts_with("10.42."); };
  for (const auto& c : cases) {
    const Target target{.port = "80", .external_host = "nas.lan", .allowed_hosts = c.list};
    const auto endpoints = external_endpoints(target, {*IpAddress::parse(c.address)}, is_of_cluster);
    CHECK_MESSAGE(static_cast<bool>(endpoints) == c.allowed, (std::string(c.list) + " " + c.address));
  }
}

}  // namespace
}  // namespace skerry::ingress
