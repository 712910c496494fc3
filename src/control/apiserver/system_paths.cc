#include "control/apiserver/system_paths.h"

#include <algorithm>

#include "control/apiserver/authentication.h"
#include "control/apiserver/heartbeats.h"
#include "control/apiserver/media.h"
#include "control/apiserver/usage/metrics_api.h"
#include "control/registry/messages.h"
#include "kube/api/discovery.h"
#include "kube/api/estate.h"
#include "kube/api/heartbeat.h"
#include "kube/api/node.h"
#include "kube/api/openapi.h"
#include "kube/client/metrics.h"
#include "lib/base/architecture.h"
#include "lib/base/process_metrics.h"
#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

// What others know the cluster's tokens by changes once in years.
constexpr const char* kMayBeKept = "public, max-age=3600";

// The names that kube-apiserver's checks have. "controllers" passes once all those steps of the start are complete.
// The log has no buffer whose flush could hang.
constexpr HealthChecks::Alias kKubernetesCheckNames[] = {
    {"log", "ping"},
    {"etcd", "store"},
    {"informer-sync", "controllers"},
    {"autoregister-completion", "controllers", true},
    {"poststarthook/start-apiserver-admission-initializer", "controllers", true},
    {"poststarthook/generic-apiserver-start-informers", "controllers", true},
    {"poststarthook/start-apiextensions-informers", "controllers", true},
    {"poststarthook/start-apiextensions-controllers", "controllers", true},
    {"poststarthook/crd-informer-synced", "controllers", true},
    {"poststarthook/bootstrap-controller", "controllers", true},
    {"poststarthook/start-system-namespaces-controller", "controllers", true},
    {"poststarthook/start-service-ip-repair-controllers", "controllers", true},
    {"poststarthook/scheduling/bootstrap-system-priority-classes", "controllers", true},
    {"poststarthook/rbac/bootstrap-roles", "controllers", true},
    {"poststarthook/start-cluster-authentication-info-controller", "controllers", true},
    {"poststarthook/start-kube-aggregator-informers", "controllers", true},
    {"poststarthook/apiservice-registration-controller", "controllers", true},
    {"poststarthook/apiservice-status-local-available-controller", "controllers", true},
    {"poststarthook/apiservice-status-remote-available-controller", "controllers", true},
    {"poststarthook/kube-apiserver-autoregistration", "controllers", true},
    {"poststarthook/apiservice-openapi-controller", "controllers", true},
    {"poststarthook/storage-readiness", "controllers", true},
};

Error no_such_path() { return Error(Reason::kNotFound, "the server could not find the requested resource"); }

// Open to everybody who can connect: what a machine needs before it has credentials.
bool is_public(std::string_view path) {
  return path == "/cacerts" || path == "/ping" || path == "/v1-skerry/challenge";
}

// Authorised by who is allowed to join, not by roles.
bool is_join(std::string_view path) {
  return path == "/v1-skerry/config" || path == "/v1-skerry/join" || path == "/v1-skerry/join-server";
}

std::vector<std::string> segments(std::string_view path) {
  std::vector<std::string> out;
  for (auto part : split(path, '/'))
    if (!part.empty()) out.emplace_back(part);
  return out;
}

}  // namespace

SystemPaths::SystemPaths(const ServerOptions& options, Server::Parts parts, Metrics& metrics, JoinCredentials& joining)
    : options_(options),
      parts_(parts),
      metrics_(metrics),
      join_(joining, parts.pki, options.cluster, options.git_version, parts.clock),
      checks_(kKubernetesCheckNames) {}

bool SystemPaths::takes_body(const http::Request& request) {
  return request.path.starts_with("/v1-skerry/") && request.method == "POST";
}

bool SystemPaths::allows_method(const http::Request& request) const {
  const bool posts = request.method == "POST";
  if (request.path == "/v1-skerry/join") return posts;
  return request.method == "GET" || request.method == "HEAD" || (posts && options_.commands.contains(request.path));
}

Status SystemPaths::serve(const http::Request& request, http::ResponseWriter& writer, const Asker& asker) {
  const api::UserInfo& user = asker.user;
  if (request.path == api::kBeatPath)
    return serve_heartbeat(request, writer, asker, parts_.pipeline, parts_.clock.now(), options_.node_grace);
  const auto authorize = [&](api::Request asked) -> Status {
    if (is_anonymous(user)) return unauthorized();
    asked.user = user;
    return parts_.pipeline.authorize(asked, asker.record.get());
  };
  if (options_.page && (request.path == "/ui" || request.path.starts_with("/ui/")) && allows_method(request))
    return options_.page(request, writer, authorize);
  if (const std::string node(api::node_of_user(user.name)); request.path.starts_with("/v1-skerry/differences") &&
                                                            options_.differences && !node.empty() &&
                                                            std::ranges::count(user.groups, "system:nodes") > 0)
    return options_.differences(node, request, writer);
  if (!is_public(request.path) && request.path != api::estate::kServerPath && !is_join(request.path)) {
    auth::Attributes a;
    a.user = user;
    a.verb = to_lower(request.method == "HEAD" ? "GET" : request.method);
    a.path = request.path;
    auth::Decision decision = parts_.pipeline.authorizer().authorize(a);
    if (asker.record) asker.record->decided(decision);
    if (!decision.allowed()) return is_anonymous(user) ? unauthorized() : auth::denial(a, decision);
  }
  if (!allows_method(request)) return registry::wrong_method();
  if (const auto remote = openapi_elsewhere(request.path)) {
    auto room = TRY(asker.memory.keep_open(cost_to_pass_on(request)));
    parts_.pipeline.aggregation().forward(request, writer, remote->api, user, nullptr, std::move(room));
    return {};
  }
  Answer a = TRY(answer(request, user));
  writer.headers().set("Cache-Control", a.cache_control);
  writer.send(a.code, a.type, make_bytes(std::move(a.body)));
  return {};
}

RemoteApiPtr SystemPaths::openapi_elsewhere(std::string_view path) const {
  constexpr std::string_view prefix = "/openapi/v3/apis/";
  const RemoteApis& apis = parts_.pipeline.aggregation().apis();
  if (apis.empty() || !path.starts_with(prefix)) return nullptr;
  const auto [group, version] = api::split_api_version(path.substr(prefix.size()));
  return apis.find(group, version);
}

Result<SystemPaths::Answer> SystemPaths::answer(const http::Request& request, const api::UserInfo& user) {
  const auto parts = segments(request.path);
  const std::string first = parts.empty() ? "" : parts[0];
  const std::string path = request.path.substr(0, request.path.size() - (request.path.ends_with('/') ? 1 : 0));
  auto as_json = [&](const Json& value) -> Result<Answer> {
    Form form = TRY(negotiate(request.headers.get("Accept"), false));
    if (form.encoding == Form::Encoding::kProtobuf) form.encoding = Form::Encoding::kJson;
    form.pretty = true;
    std::string body = TRY(encode(value, form));
    return Answer{200, std::string(form.content_type()), std::move(body)};
  };
  if (parts.empty())
    return as_json({{"paths",
                     {"/.well-known/openid-configuration", "/api", "/api/v1", "/apis", "/cacerts", "/healthz", "/livez",
                      "/metrics", "/metrics/slis", "/openapi/v2", "/openapi/v3", "/openid/v1/jwks", "/ping", "/readyz",
                      "/version"}}});
  if (first == "api" || first == "apis") return discovery(request, parts);
  if (first == "openapi") return openapi(request, parts);
  if (first == "version" && parts.size() == 1) return as_json(version());
  if (first == "healthz" || first == "livez" || first == "readyz") return health(request, parts);
  if (request.path == "/metrics") return Answer{200, kExpositionType, metrics_text()};
  if (request.path == "/metrics/slis") return Answer{200, kExpositionType, health_metrics_text()};
  if (request.path == "/cacerts")
    return Answer{200, "text/plain", std::string(parts_.pki.server_ca_named(request.query().get("sha256")))};
  if (request.path == "/v1-skerry/challenge") return Answer{200, "application/json", json::dump(join_.challenge())};
  if (request.path == "/ping") return Answer{200, "text/plain", "pong"};
  if (path == "/.well-known/openid-configuration" || path == "/openid/v1/jwks") {
    const Json about = parts_.signer.openid_configuration();
    if (about.is_null()) return no_such_path();
    if (path == "/openid/v1/jwks")
      return Answer{200, "application/jwk-set+json", json::dump(parts_.signer.jwks()), kMayBeKept};
    return Answer{200, "application/json", json::dump(about), kMayBeKept};
  }
  if (request.path == "/v1-skerry/config") {
    Json config = TRY(join_.config(user));
    return Answer{200, "application/json", json::dump(config)};
  }
  if (request.path == "/v1-skerry/join") {
    if (is_anonymous(user)) return unauthorized();
    Body body = TRY(decode_body("application/json", request.body));
    Json identity = TRY(join_.join(user, body.value));
    return Answer{200, "application/json", json::dump(identity)};
  }
  if (auto command = options_.commands.find(request.path); command != options_.commands.end()) {
    Body body = TRY(decode_body("application/json", request.method == "POST" ? request.body : ""));
    if (request.path == api::estate::kServerPath) {  // open to all: its questions bear their own proof
      if (!body.value.is_object()) return Error(Reason::kBadRequest, "the request is invalid");
      body.value["mayJoin"] = auth::in_group(user, kJoinGroup);
      body.value["from"] = request.remote_address;
    }
    Json result = TRY(command->second(body.value));
    return Answer{200, "application/json", json::dump(result)};
  }
  return no_such_path();
}

Result<SystemPaths::Answer> SystemPaths::discovery(const http::Request& request,
                                                   const std::vector<std::string>& parts) {
  const api::Catalog& catalog = parts_.pipeline.catalog();
  Form form = TRY(negotiate_discovery(request.headers.get("Accept")));
  const auto apis = parts_.pipeline.aggregation().apis().all();
  std::vector<api::RemotePart> remotes{MetricsApi::discovery()};  // a later one takes its place
  for (const auto& remote : apis) remotes.push_back({&remote->api, &remote->documents->resources});
  std::optional<Json> document;
  std::string type(form.content_type());
  bool core = parts[0] == "api";
  if (parts.size() == 1 && form.as == Form::As::kDiscovery) {
    document = api::aggregated_discovery(catalog, core, form.version, remotes);
    type += ";g=apidiscovery.k8s.io;v=" + form.version + ";as=APIGroupDiscoveryList";
  } else if (parts.size() == 1) {
    document = core ? api::api_versions(request.local_address) : api::api_group_list(catalog, remotes);
  } else if (core && parts.size() == 2) {
    document = api::api_resource_list(catalog, "", parts[1]);
  } else if (!core && parts.size() == 2) {
    document = api::api_group(catalog, parts[1], remotes);
  } else if (!core && parts.size() == 3) {
    // What that server said last, not what it says now: nobody's discovery waits for it.
    if (const auto remote = parts_.pipeline.aggregation().apis().find(parts[1], parts[2])) {
      if (!remote->api.available || remote->documents->resources.is_null())
        return Error(Reason::kServiceUnavailable, "service unavailable");
      document = remote->documents->resources;
    } else if (MetricsApi::serves(parts[1], parts[2])) {
      document = *MetricsApi::discovery().resources;
    } else {
      document = api::api_resource_list(catalog, parts[1], parts[2]);
    }
  }
  if (!document) return no_such_path();
  auto text = encode(*document, form);
  if (!text && form.encoding == Form::Encoding::kProtobuf) {
    form.encoding = Form::Encoding::kJson;
    type = "application/json";
    text = encode(*document, form);
  }
  std::string body = TRY(std::move(text));
  return Answer{200, type, std::move(body)};
}

Result<SystemPaths::Answer> SystemPaths::openapi(const http::Request& request, const std::vector<std::string>& parts) {
  const api::Catalog& catalog = parts_.pipeline.catalog();
  const auto apis = parts_.pipeline.aggregation().apis().all();
  if (parts.size() == 2 && parts[1] == "v2") {
    std::vector<Json> remotes;
    for (const auto& remote : apis)
      if (auto part = json::parse_json(remote->documents->openapi_v2)) remotes.push_back(std::move(*part));
    std::string_view accept = request.headers.get("Accept");
    if (accept.find("spec.v2") != std::string_view::npos && accept.find("protobuf") != std::string_view::npos)
      return Answer{200, "application/com.github.proto-openapi.spec.v2.v1.0+protobuf",
                    api::openapi_v2_protobuf(catalog, remotes)};
    return Answer{200, "application/json", api::openapi_v2(catalog, remotes)};
  }
  if (parts.size() == 2 && parts[1] == "v3") {
    std::vector<std::pair<std::string, std::string>> remotes;
    for (const auto& remote : apis)
      if (!remote->documents->openapi_v3.empty())
        remotes.emplace_back(remote->api.api_version(), remote->documents->openapi_v3);
    return Answer{200, "application/json", api::openapi_v3_index(catalog, remotes)};
  }
  std::optional<std::string> text;
  if (parts.size() == 4 && parts[1] == "v3" && parts[2] == "api") text = api::openapi_v3(catalog, "", parts[3]);
  if (parts.size() == 5 && parts[1] == "v3" && parts[2] == "apis") text = api::openapi_v3(catalog, parts[3], parts[4]);
  if (!text) return no_such_path();
  return Answer{200, "application/json", std::move(*text)};
}

SystemPaths::Answer SystemPaths::health(const http::Request& request, const std::vector<std::string>& parts) {
  const http::Query query = request.query();
  auto [code, body] = checks_.serve(
      {parts[0], join({parts.begin() + 1, parts.end()}, "/"), query.all("exclude"), query.has("verbose")});
  return {code, "text/plain; charset=utf-8", std::move(body)};
}

Json SystemPaths::version() const {
  // "v1.36.0+skerry1" -> "1", "36".
  auto parts = split(std::string_view(options_.git_version).substr(options_.git_version.find('v') == 0 ? 1 : 0), '.');
  return {{"major", parts[0]},
          {"minor", parts.size() > 1 ? parts[1] : ""},
          {"gitVersion", options_.git_version},
          {"gitCommit", options_.git_commit},
          {"gitTreeState", "clean"},
          {"buildDate", options_.build_date},
          {"goVersion", ""},
          {"compiler", "g++ " __VERSION__},
          {"platform", "linux/" + std::string(kArchitecture)}};
}

std::string SystemPaths::metrics_text() const {
  Exposition out;
  const Json build = version();
  out.add("kubernetes_build_info",
          {{"git_commit", options_.git_commit},
           {"git_version", options_.git_version},
           {"major", json::str(build, "major")},
           {"minor", json::str(build, "minor")},
           {"platform", json::str(build, "platform")}},
          1);
  metrics_.write(out);
  parts_.pipeline.client_metrics().write(out);
  parts_.pipeline.aggregation().apis().write_metrics(out);
  client::work_queue_metrics().write(out);
  write_storage_metrics(out, parts_.pipeline.registry(), parts_.pipeline.catalog());
  write_process_metrics(out);
  std::string text = out.text();
  for (const auto& more : texts_) text += more();
  return text;
}

std::string SystemPaths::health_metrics_text() const {
  constexpr std::string_view kEndpoints[] = {"healthz", "livez", "readyz"};
  Exposition out;
  checks_.write(out, kEndpoints);
  write_process_start_time(out);
  return out.text();
}

}  // namespace skerry::apiserver
