#include "control/apiserver/server.h"
#include "kube/api/estate.h"

#include <algorithm>

#include "control/admission/webhook_time.h"
#include "control/apiserver/asker.h"
#include "control/apiserver/audit_trail.h"
#include "control/apiserver/authentication.h"
#include "control/apiserver/behind.h"
#include "control/apiserver/connect.h"
#include "control/apiserver/feature_routes.h"
#include "control/apiserver/join_credentials.h"
#include "control/apiserver/local_client.h"
#include "control/apiserver/metrics.h"
#include "control/apiserver/pipeline.h"
#include "control/apiserver/render.h"
#include "control/apiserver/resource_paths.h"
#include "control/apiserver/system_paths.h"
#include "control/apiserver/tunnel_paths.h"
#include "control/apiserver/usage/metrics_api.h"
#include "control/registry/messages.h"
#include "kube/api/node_terms.h"
#include "kube/api/servers.h"
#include "kube/auth/node_authorizer.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/http/server.h"

namespace skerry::apiserver {
namespace {

// As Kubernetes bounds a request. The HTTP layer takes somewhat more, so that what is a little too large (a config map
// of a few megabytes) is answered with a Status; beyond that it answers by itself, without reading on.
constexpr size_t kMaxBody = 3 << 20;
constexpr size_t kMaxReadBody = 6 << 20;
// An idle connection takes 40 kB with its TLS and HTTP/2, which is about a tenth of this.
constexpr size_t kMemoryPerConnection = 384 << 10;
// In place of a status code: another server answers, and the audit record gets the code from there.
constexpr int kProxied = 0;

FrontProxyOptions own_front_proxy(const auth::Pki& pki) {
  return {.ca_pem = pki.trusted(pki.front_proxy_ca()), .allowed_names = {std::string(auth::kFrontProxyName)}};
}

std::string_view metric_verb(const Route& route) {
  if (Connect::is_stream(route)) return "CONNECT";
  switch (route.verb) {
    case api::Verb::kGet:
      return "GET";
    case api::Verb::kList:
      return "LIST";
    case api::Verb::kWatch:
      return "WATCH";
    case api::Verb::kCreate:
      return "POST";
    case api::Verb::kUpdate:
      return "PUT";
    case api::Verb::kPatch:
      return "PATCH";
    case api::Verb::kDelete:
      return "DELETE";
    case api::Verb::kDeleteCollection:
      return "DELETECOLLECTION";
    case api::Verb::kOther:
      return "OPTIONS";
  }
  return "GET";
}

bool asks_for_health(const http::Request& request) {
  return starts_with(request.path, "/readyz") || starts_with(request.path, "/livez") ||
         starts_with(request.path, "/healthz");
}

// Another server may split a path after decoding it, and then "one%2Fsecret" is what "one/secret" is: more than the
// name that somebody was let in for.
bool means_the_same_elsewhere(const Route& route) {
  for (const std::string* part : {&route.ns, &route.gvr.resource, &route.name, &route.subresource})
    if (*part == "." || *part == ".." || part->find_first_of("/%") != std::string::npos) return false;
  return true;
}

}  // namespace

struct Server::State {
  State(ServerOptions o, Parts p)
      : options(std::move(o)),
        parts(p),
        own_client(p.pipeline, p.executor, component_identity("system:skerry-server")),
        joining(own_client, options.join_secret, options.own_node, p.clock, p.random, options.server_secret),
        authentication(p.tokens, joining, p.pipeline.registry(), p.pki.trusted(p.pki.client_ca()), options.front_proxy,
                       own_front_proxy(p.pki)),
        budget(options.memory_bytes / 16),
        deliveries(1, p.clock, "deliveries"),
        rendering(2, p.clock, "rendering"),
        resources(p.pipeline, deliveries, rendering, p.clock, p.random, metrics, options.memory_bytes),
        connect(p.pipeline, p.pki, p.random, metrics),
        features(options, p.pipeline, p.pki),
        system(options, p, metrics, joining) {}

  bool gate(http::Request& request, http::ResponseWriter& writer);
  void handle(const http::Request& request, http::ResponseWriter& writer);
  // The header Audit-Id, by which an answer and what the audit log says of it belong together.
  void name_answer(const http::Request& request, http::ResponseWriter& writer) const;
  Need need_of(const http::Request& request, const Route& route) const;
  Status catch_up(const http::Request& request, const Route& route) const;
  Result<std::shared_ptr<const Asker>> identify(const http::Request& request, http::ResponseWriter& writer,
                                                const Route& route);
  std::shared_ptr<audit::Record> record_of(const http::Request& request, http::ResponseWriter& writer,
                                           const Route& route, const Result<api::UserInfo>& user) const;
  Result<int> serve(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                    const std::shared_ptr<const Asker>& asker, UnfinishedWrite& unfinished);
  // None: it is not this request's turn yet, and the handler is called again. An Error has not been answered.
  Result<std::optional<int>> dispatch(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                                      UnfinishedWrite& unfinished);
  Result<bool> is_its_turn(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                           const std::shared_ptr<const Asker>& asker);
  // Whose server answers, if it is another one.
  RemoteApiPtr goes_elsewhere(const Route& route) const {
    return route.is_resource ? parts.pipeline.aggregation().apis().find(route.gvr.group, route.gvr.version) : nullptr;
  }
  void count(const Route& route, int code, std::optional<RequestTime> time = {});
  http::ServerTls tls(const auth::KeyPair& serving) const {
    const auth::Pki& pki = parts.pki;
    return {serving.cert_pem, serving.key_pem,
            pki.trusted(pki.client_ca()) + pki.trusted(pki.front_proxy_ca()) + options.front_proxy.ca_pem};
  }

  const ServerOptions options;
  Parts parts;
  Metrics metrics{parts.clock};
  LocalClient own_client;
  JoinCredentials joining;
  Authentication authentication;
  WorkBudget budget;
  // For watches (resource_paths.h). Deliveries have one thread, as others would wait for its locks.
  Executor deliveries, rendering;
  ResourcePaths resources;
  Connect connect;
  FeatureRoutes features;
  SystemPaths system;
  std::unique_ptr<http::Server> http;  // last: its threads use all above
};

void Server::State::name_answer(const http::Request& request, http::ResponseWriter& writer) const {
  const auto asker = std::static_pointer_cast<const Asker>(request.admitted);
  const std::string_view given = request.headers.get("Audit-ID");
  writer.headers().set("Audit-Id", asker && asker->record               ? asker->record->id()
                                   : given.empty() || given.size() > 64 ? parts.random.uuid()
                                                                        : std::string(given));
}

// Null where the audit log is told nothing of the request, or all that there is to tell has been told.
std::shared_ptr<audit::Record> Server::State::record_of(const http::Request& request, http::ResponseWriter& writer,
                                                        const Route& route, const Result<api::UserInfo>& user) const {
  const audit::Auditor* auditor = parts.pipeline.auditor();
  if (auditor == nullptr || (user && is_tunnel_piece(request, *user))) return nullptr;
  audit::Asked asked = asked_over_http(request, route, user ? *user : api::UserInfo(),
                                       std::string(writer.headers().get("Audit-Id")), parts.clock.now());
  if (user) return auditor->begin(std::move(asked));
  auditor->refused(std::move(asked), failed_credentials(request));
  return nullptr;
}

Need Server::State::need_of(const http::Request& request, const Route& route) const {
  const bool from_outside = goes_elsewhere(route) || MetricsApi::serves(route.gvr.group, route.gvr.version);
  return apiserver::need_of(route, request.path, from_outside);
}

Status Server::State::catch_up(const http::Request& request, const Route& route) const {
  if (route.is_resource) return parts.pipeline.catch_up(&route.gvr);
  const Need need = need_of(request, route);
  // The administrator's commands are for mending a cluster that has no majority, too: they wait for none.
  const bool mends = need == Need::kRights && request.peer && request.peer->verified &&
                     std::ranges::count(request.peer->organizations, "system:masters") > 0;
  return need == Need::kNothing || mends ? Status() : parts.pipeline.catch_up(nullptr);
}

Result<std::shared_ptr<const Asker>> Server::State::identify(const http::Request& request, http::ResponseWriter& writer,
                                                             const Route& route) {
  if (request.admitted) return std::static_pointer_cast<const Asker>(request.admitted);
  const Status current = catch_up(request, route);
  Result<api::UserInfo> known = authentication.authenticate(request);
  // The client can present a renewed certificate only on a new connection.
  if (!known && has_expired_certificate(request)) writer.headers().set("Connection", "close");
  if (known && request.peer && request.peer->verified)
    metrics.record_client_certificate(
        std::chrono::duration<double>(request.peer->not_after - parts.clock.now()).count());
  const auto record = record_of(request, writer, route, known);
  auto asker = [&]() -> Result<std::shared_ptr<const Asker>> {
    // Who is not known may have got his token at another server.
    if (!current && !(known && may_be_answered_behind(need_of(request, route), *known))) {
      writer.headers().set(api::kCutOffHeader, "true");
      writer.headers().set("Connection", "close");  // the next one may lead elsewhere
      return current.error();
    }
    api::UserInfo user = TRY(std::move(known));
    if (is_anonymous(user)) {
      if (route.is_resource) return unauthorized();
      return std::make_shared<const Asker>(Asker{std::move(user), {}, WorkBudget::Share(budget, {}), record});
    }
    const http::Party party = party_of(user);
    writer.belongs_to(party);
    TRY(Authentication::impersonate(request, parts.pipeline.authorizer(), user));
    if (record && request.headers.has("Impersonate-User")) record->impersonates(user);
    return std::make_shared<const Asker>(
        Asker{std::move(user), party, WorkBudget::Share(budget, party), record, !current});
  }();
  if (!asker && record) record->answered(asker.error());
  return asker;
}

// A body is read only from who may send it, and where there is room for it. Of what is no resource only joining has
// one; the rest is answered without.
bool Server::State::gate(http::Request& request, http::ResponseWriter& writer) {
  const Route route = parse_route(request.method, request.raw_path, request.query());
  if (!route.is_resource && !SystemPaths::takes_body(request)) return handle(request, writer), false;
  name_answer(request, writer);
  std::shared_ptr<const Asker> asker;
  Status allowed = [&]() -> Status {
    asker = TRY(identify(request, writer, route));
    const bool of_heir = request.path == api::estate::kServerPath &&  // who has no certificate yet
                         parse_int(request.headers.get("Content-Length")).value_or(INT64_MAX) <= 4096;
    if (!route.is_resource && is_anonymous(asker->user) && !of_heir) return unauthorized();
    if (route.is_resource && features.find(request, route) == nullptr)
      TRY(Connect::is_stream(route) ? connect.authorize(route, *asker) : resources.authorize(request, route, *asker));
    const auto length = parse_int(request.headers.get("Content-Length"));
    TRY(asker->memory.resize(length ? static_cast<size_t>(*length) : kMaxBody));
    TRY(asker->memory.resize(0));  // what is under way counts as waiting, not as being worked on
    request.admitted = asker;
    return {};
  }();
  if (allowed) return true;
  if (asker && asker->record) asker->record->answered(allowed.error());
  send_error(request, writer, allowed.error());
  count(route, allowed.error().http_code());
  return false;
}

Result<bool> Server::State::is_its_turn(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                                        const std::shared_ptr<const Asker>& asker) {
  if (route.is_resource && Connect::is_stream(route)) return true;  // holds no thread
  if (is_tunnel_piece(request, asker->user)) return true;
  api::FlowRequest asked{.user = asker->user, .is_resource = route.is_resource};
  if (route.is_resource) {
    asked.verb = api::verb_name(route.verb);
    asked.group = route.gvr.group;
    asked.resource = route.gvr.resource + (route.subresource.empty() ? "" : "/" + route.subresource);
    asked.ns = route.gvr == api::kNamespaces ? route.name : route.ns;
  } else {
    asked.verb = to_lower(request.method);
    asked.path = request.path;
  }
  const FlowControl::Flow flow = parts.pipeline.flow_control().classify(asked);
  if (!flow.schema_uid.empty()) {
    writer.headers().set("X-Kubernetes-PF-FlowSchema-UID", flow.schema_uid);
    writer.headers().set("X-Kubernetes-PF-PriorityLevel-UID", flow.level_uid);
  }
  if (flow.exempt) return true;
  const http::Turn turn = writer.take_turn(flow.line, asker);
  if (turn == http::Turn::kRefused) return http::too_many_requests();
  return turn == http::Turn::kNow;
}

Result<std::optional<int>> Server::State::dispatch(const http::Request& request, http::ResponseWriter& writer,
                                                   const Route& route, UnfinishedWrite& unfinished) {
  if (request.path == "/version" && parts.pipeline.registry().cut_off())  // by which clients choose their server
    writer.headers().set(api::kCutOffHeader, "true");
  const auto asker = TRY(identify(request, writer, route));
  if (route.is_resource && route.verb == api::Verb::kWatch && !auth::node_of(asker->user).empty())
    writer.headers().set(api::kNodeTermsHeader, parts.pki.node_terms());
  audit::Record* record = asker->record.get();
  const Result<bool> now = is_its_turn(request, writer, route, asker);
  if (now && !*now) return std::nullopt;
  if (!now && record != nullptr) record->answered(now.error());
  if (!now) return now.error();
  if (record == nullptr) return TRY(serve(request, writer, route, asker, unfinished));
  const auto answering = record->hold();  // a watch or a stream does so for longer
  try {
    Result<int> code = serve(request, writer, route, asker, unfinished);
    if (!code) record->answered(code.error());
    else if (*code != kProxied) record->answered(*code);
    return TRY(std::move(code));
  } catch (const std::exception& e) {
    record->panicked(e.what());
    throw;
  }
}

Result<int> Server::State::serve(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                                 const std::shared_ptr<const Asker>& asker, UnfinishedWrite& unfinished) {
  if (asker->behind) writer.headers().add("Warning", warning_header(kBehindWarning));
  if (request.body.size() > kMaxBody)
    return Error(Reason::kRequestEntityTooLarge, "Request entity too large: limit is " + std::to_string(kMaxBody));
  TRY(check_timeout(route, request.query()));
  if (const client::ApiRoute* feature = features.find(request, route))
    return TRY(features.serve(*feature, request, writer, *asker)) == FeatureRoutes::Outcome::kProxied ? kProxied : 200;
  if (!route.is_resource) {
    TRY(is_tunnel_path(request) ? serve_tunnel(parts.pipeline.tunnels(), request, writer, asker->user)
                                : system.serve(request, writer, *asker));
    return 200;
  }
  if (const auto remote = goes_elsewhere(route)) {
    if (!means_the_same_elsewhere(route))
      return Error(Reason::kNotFound, "the server could not find the requested resource");
    TRY(resources.authorize(request, route, *asker));
    auto room = TRY(asker->memory.keep_open(cost_to_pass_on(request)));
    parts.pipeline.aggregation().forward(request, writer, remote->api, asker->user, asker->record, std::move(room));
    return kProxied;
  }
  if (Connect::is_stream(route)) {
    TRY(connect.serve(request, writer, route, *asker));
    return kProxied;
  }
  const Counted at_work(route.reads() ? metrics.reading : metrics.writing);
  unfinished.asker = asker;
  return resources.serve(request, writer, route, *asker, unfinished);
}

void Server::State::handle(const http::Request& request, http::ResponseWriter& writer) {
  const Route route = parse_route(request.method, request.raw_path, request.query());
  MonoTime started = parts.clock.mono();
  const double webhooks_before_s = admission::WebhookTime::total_s();
  name_answer(request, writer);
  UnfinishedWrite unfinished;
  Result<std::optional<int>> outcome = [&]() -> Result<std::optional<int>> {
    try {
      return dispatch(request, writer, route, unfinished);
    } catch (const std::exception& e) {
      LOG_ERROR("apiserver", request.method << " " << request.raw_path << ": " << e.what());
      return registry::internal_error_of(e);
    }
  }();
  if (outcome && !*outcome) return;
  const auto time = [this, started, webhooks_s = admission::WebhookTime::total_s() - webhooks_before_s] {
    return RequestTime{std::chrono::duration<double>(parts.clock.mono() - started).count(), webhooks_s};
  };
  if (outcome && unfinished.write) {
    auto at_work = std::make_shared<const Counted>(metrics.writing);
    return finish_write(std::move(unfinished), writer,
                        [this, route, time, at_work = std::move(at_work)](int code) { count(route, code, time()); });
  }
  int code = outcome ? **outcome : outcome.error().http_code();
  if (code == kProxied) code = 200;
  if (!outcome && !writer.answered()) send_error(request, writer, outcome.error());
  count(route, code, time());
}

void Server::State::count(const Route& route, int code, std::optional<RequestTime> time) {
  // Only what is served is counted by name: others could make up any number of them.
  const api::ResourcePtr row = route.is_resource ? parts.pipeline.catalog().find(route.gvr) : nullptr;
  if (!row) return metrics.count({}, code, time);
  RequestLabels labels{metric_verb(route),
                       route.gvr.group,
                       route.gvr.version,
                       route.gvr.resource,
                       "",
                       !route.name.empty() ? "resource"
                       : route.ns.empty()  ? "cluster"
                                           : "namespace"};
  if (row->subresource(route.subresource)) labels.subresource = route.subresource;
  metrics.count(labels, code, time);
}

Server::Server(ServerOptions options, Parts parts) : state_(std::make_unique<State>(std::move(options), parts)) {}

Server::~Server() { stop(); }

void Server::add_metrics(std::function<std::string()> text) { state_->system.add_metrics(std::move(text)); }

void Server::add_health_check(HealthCheck check) { state_->system.add_health_check(std::move(check)); }

Status Server::start() {
  http::ServerOptions options;
  options.address = state_->options.bind_address;
  options.port = state_->options.port;
  options.tls = state_->tls(state_->parts.pki.serving());
  options.max_body_bytes = kMaxReadBody;
  options.max_threads = state_->options.max_threads;
  options.max_threads_each = std::max<size_t>(1, options.max_threads / 4);
  const size_t memory = state_->options.memory_bytes;
  options.max_waiting_bytes = memory / 16;
  options.max_connections = std::clamp<size_t>(memory / kMemoryPerConnection, 500, 20000);
  State* state = state_.get();
  options.known = [state](const http::PeerCertificate& peer) { return state->authentication.party_of(peer); };
  options.urgent = asks_for_health;
  options.gate = [state](http::Request& request, http::ResponseWriter& writer) { return state->gate(request, writer); };
  options.refused = [state](const http::Request& request, int status) {
    state->count(parse_route(request.method, request.raw_path, request.query()), status);
  };
  state_->http = std::make_unique<http::Server>(
      std::move(options),
      [state](const http::Request& request, http::ResponseWriter& writer) { state->handle(request, writer); });
  FlowControl& flows = state_->parts.pipeline.flow_control();
  flows.set_seats(state_->options.max_threads);
  add_metrics([&flows] { return flows.metrics(); });
  add_metrics([http = state_->http.get()] {
    return "# HELP skerry_connections_cut_off_total Connections that had to make room for others.\n"
           "# TYPE skerry_connections_cut_off_total counter\nskerry_connections_cut_off_total " +
           std::to_string(http->cut_off()) + "\n";
  });
  tunnel::ServerEnd& tunnels = state_->parts.pipeline.tunnels();
  tunnels.start(state_->http->loop(), state_->options.own_node);
  add_metrics([&tunnels] {
    return "# HELP skerry_tunnels Nodes whose tunnel ends at this server.\n# TYPE skerry_tunnels "
           "gauge\nskerry_tunnels " +
           std::to_string(tunnels.held()) + "\n";
  });
  return state_->http->start();
}

void Server::stop() {
  if (!state_->http) return;
  state_->http->stop();
  state_->resources.stop();
  state_->deliveries.stop();
  state_->rendering.stop();
}

uint16_t Server::port() const { return state_->http ? state_->http->port() : 0; }

Status Server::reload_certificate(const auth::KeyPair& serving) {
  if (!state_->http) return {};
  return state_->http->reload_tls(state_->tls(serving));
}

}  // namespace skerry::apiserver
