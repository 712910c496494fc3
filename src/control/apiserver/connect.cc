#include "control/apiserver/connect.h"

#include <algorithm>

#include "control/apiserver/connect_options.h"
#include "control/apiserver/kubelet_endpoint.h"
#include "control/apiserver/kubelet_path.h"
#include "control/apiserver/media.h"
#include "control/apiserver/proxy_rules.h"
#include "control/registry/messages.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"
#include "lib/http/parser.h"
#include "lib/http/websocket.h"

namespace skerry::apiserver {
namespace {

// A node keeps a thread for each log, exec and attach, and has 500. Some take a while to notice that they have ended.
constexpr size_t kNodeSessions = 400;

const std::vector<std::string> kPodStreams = {"log", "exec", "attach", "portforward"};

bool has(const std::vector<std::string>& list, const std::string& value) {
  return std::find(list.begin(), list.end(), value) != list.end();
}

// "https:name:port" -> its three parts; scheme and port may be missing.
struct Target {
  std::string scheme, name, port;
};
Target split_target(const std::string& text) {
  auto parts = split(text, ':');
  Target t;
  if (parts.size() == 3) t = {std::string(parts[0]), std::string(parts[1]), std::string(parts[2])};
  else if (parts.size() == 2) t = {"", std::string(parts[0]), std::string(parts[1])};
  else t.name = text;
  return t;
}

bool is_interactive(const Route& route) {
  return route.subresource == "exec" || route.subresource == "attach" || route.subresource == "portforward";
}

// Who does not report is nearly always out of reach, too, so nobody waits long for it. It is tried, though: the link
// may be open in this direction alone, and then its logs say why.
constexpr std::chrono::seconds kSilentNodeTimeout{2};

std::pair<std::string, std::string> error_as_status(const Error& error) {
  return {"application/json", json::dump(api::status_json(error)) + "\n"};
}

}  // namespace

bool Connect::is_stream(const Route& route) {
  if (!route.is_resource || !route.gvr.group.empty() || route.name.empty()) return false;
  if (route.gvr.resource == "pods") return has(kPodStreams, route.subresource) || route.subresource == "proxy";
  return (route.gvr.resource == "nodes" || route.gvr.resource == "services") && route.subresource == "proxy";
}

Status Connect::authorize(const Route& route, const Asker& asker) const {
  api::Request asked;
  asked.verb = route.wants_watch ? api::Verb::kGet : route.verb;
  asked.gvr = route.gvr;
  asked.ns = route.ns;
  asked.name = route.name;  // with scheme and port: a role may name one port of a pod
  asked.subresource = route.subresource;
  asked.user = asker.user;
  TRY(pipeline_.authorize(asked, asker.record.get()));
  // A node has no namespace, so what somebody may do in one says nothing about it.
  TRY(pipeline_.row_of(asked));
  // Whoever may only read pods must not get a shell through GET, as WebSockets use.
  if (!is_interactive(route)) return {};
  asked.verb = api::Verb::kCreate;
  return pipeline_.authorize(asked, asker.record.get());
}

// A log is read, nothing else is done there.
Result<Json> Connect::admit(Call& call, const Json& pod) const {
  const Route& route = call.route;
  if (route.subresource == "log") return Json();
  api::Request asked;
  asked.verb = route.wants_watch ? api::Verb::kGet : route.verb;
  asked.gvr = route.gvr;
  asked.ns = route.ns;
  asked.name = route.name;
  asked.subresource = route.subresource;
  asked.user = call.asker.user;
  const api::ResourcePtr row = TRY(pipeline_.row_of(asked));
  Json options = connect_options(route, *row->subresource(route.subresource), call.request.query());
  // Admission has to see the container that an annotation of the pod selects.
  if ((route.subresource == "exec" || route.subresource == "attach") && !options.contains("container") &&
      !pod.is_null())
    options["container"] = TRY(choose_container(pod, ""));
  Warnings warnings;
  Result<Json> admitted = pipeline_.admit_connection(asked, std::move(options), warnings, call.asker.record.get());
  for (const std::string& text : warnings.texts())
    call.writer.headers().add("Warning", call.warnings.emplace_back(warning_header(text)));
  return admitted;
}

Status Connect::serve(const http::Request& request, http::ResponseWriter& writer, const Route& route,
                      const Asker& asker) {
  TRY(authorize(route, asker));
  if (is_interactive(route)) {
    if (request.method != "GET" && request.method != "POST") return registry::wrong_method();
    if (!request.is_upgrade()) return Error(Reason::kBadRequest, "Upgrade request required");
  } else if (route.subresource == "log" && request.method != "GET" && request.method != "HEAD") {
    return registry::wrong_method();
  }
  Call call{request, writer, route, asker};
  if (route.subresource != "proxy") return to_kubelet(call);
  TRY(admit(call, Json()));
  // Relative links of what is behind need the slash.
  if (route.rest.empty() && (request.method == "GET" || request.method == "HEAD") && !request.is_upgrade()) {
    writer.headers().set("Location",
                         request.raw_path + "/" + (request.raw_query.empty() ? "" : "?" + request.raw_query));
    writer.send(301, "text/plain", std::string());
    if (asker.record) asker.record->answered(301);
    return {};
  }
  if (route.gvr.resource == "nodes") return to_node(call);
  if (route.gvr.resource == "pods") return to_pod(call);
  return to_service(call);
}

Result<http::Upstream> Connect::kubelet_of(const std::string& node, std::string& doubt) const {
  auto object = pipeline_.registry().find(api::kNodes, "", node);
  if (!object) return object_not_found("nodes", node);
  const Json value = object->json();
  http::Upstream upstream = TRY(kubelet_endpoint(value, pki_, pipeline_.tunnels()));
  if (const Json& ready = api::find_condition(value, "Ready"); json::str(ready, "status") == "Unknown") {
    upstream.connect_timeout = kSilentNodeTimeout;
    doubt = " (node " + node + " has stopped reporting, and is not ready since " +
            json::str(ready, "lastTransitionTime") + ")";
  }
  return upstream;
}

Status Connect::to_kubelet(Call& call) {
  const auto& [request, writer, route, asker, warnings] = call;
  const api::ObjectPtr object = pipeline_.registry().find(api::kPods, route.ns, route.name);
  const Json pod = object ? object->json() : Json();
  const Json options = TRY(admit(call, pod));
  if (!object) return object_not_found("pods", route.name);
  const std::string node = json::str(pod, {"spec", "nodeName"});
  if (node.empty() && route.subresource != "log")
    return Error(Reason::kBadRequest, "pod " + route.name + " does not have a host assigned");
  const std::string path = TRY(kubelet_path(route, pod, request.query(), options));
  if (node.empty()) {
    writer.send(204, "text/plain", std::string());  // nothing has been logged, as nothing has run
    if (asker.record) asker.record->answered(204);
    return {};
  }
  std::string doubt;
  const http::Upstream upstream = TRY(kubelet_of(node, doubt));
  return forward(call, upstream, path, "", TRY(session_at(node, asker.party)), doubt);
}

Result<FairShares::Share> Connect::session_at(const std::string& node, const http::Party& party) {
  auto share =
      sessions_.lock()->try_emplace(node, kNodeSessions, 2).first->second.take(party.grouped(), 1, claim_of(party));
  return share ? Result<FairShares::Share>(std::move(*share)) : http::too_many_requests();
}

Status Connect::to_node(const Call& call) {
  const auto& [request, writer, route, asker, warnings] = call;
  Target target = split_target(route.name);
  std::string doubt;
  http::Upstream upstream = TRY(kubelet_of(target.name, doubt));
  if (!target.port.empty()) {
    auto port = parse_int(target.port);
    if (!port || *port < 1 || *port > 65535) return Error(Reason::kBadRequest, "invalid port \"" + target.port + "\"");
    if (*port != upstream.port) upstream.detour = nullptr;  // a tunnel leads to no other port of the machine
    upstream.port = static_cast<uint16_t>(*port);
  }
  std::string path = route.rest.empty() ? "/" : route.rest;
  return forward(call, upstream, path + (request.raw_query.empty() ? "" : "?" + request.raw_query),
                 request.raw_path.substr(0, request.raw_path.size() - route.rest.size()),
                 TRY(session_at(target.name, asker.party)), doubt);
}

Status Connect::to_pod(const Call& call) {
  const auto& [request, writer, route, asker, warnings] = call;
  Target target = split_target(route.name);
  auto object = pipeline_.registry().find(api::kPods, route.ns, target.name);
  if (!object) return object_not_found("pods", target.name);
  const Json pod = object->json();
  http::Upstream upstream;
  upstream.host = json::str(pod, {"status", "podIP"});
  if (upstream.host.empty())
    return Error(Reason::kServiceUnavailable, "address not allowed: pod \"" + target.name + "\" has no address yet");
  TRY(endpoints_.check_address(pod, upstream.host));
  int64_t port = 80;
  if (target.port.empty()) {
    for (const auto& c : json::array_or_empty(json::find(pod, {"spec", "containers"})))
      if (const Json& ports = json::array_or_empty(json::find(c, "ports")); !ports.empty() && port == 80) {
        port = json::integer(ports[0], "containerPort", 80);
        break;
      }
  } else if (auto number = parse_int(target.port)) {
    port = *number;
  } else {
    port = 0;
    for (const auto& c : json::array_or_empty(json::find(pod, {"spec", "containers"})))
      for (const auto& p : json::array_or_empty(json::find(c, "ports")))
        if (json::str(p, "name") == target.port) port = json::integer(p, "containerPort");
  }
  if (port < 1 || port > 65535) return Error(Reason::kBadRequest, "invalid port \"" + target.port + "\"");
  upstream.port = static_cast<uint16_t>(port);
  upstream.detour = pipeline_.tunnels().way_to({json::str(pod, {"spec", "nodeName"}), upstream.host, upstream.port});
  if (target.scheme == "https") {
    upstream.tls.emplace();
    upstream.tls->insecure = true;  // pods have no certificate that could be checked, as in Kubernetes
  }
  return forward(call, upstream,
                 (route.rest.empty() ? "/" : route.rest) + (request.raw_query.empty() ? "" : "?" + request.raw_query),
                 request.raw_path.substr(0, request.raw_path.size() - route.rest.size()));
}

Status Connect::to_service(const Call& call) {
  const auto& [request, writer, route, asker, warnings] = call;
  Target target = split_target(route.name);
  const Endpoint endpoint = TRY(endpoints_.choose(route.ns, target.name, target.port));
  http::Upstream upstream;
  upstream.host = endpoint.host;
  upstream.port = endpoint.port;
  upstream.detour = endpoint.detour;
  if (target.scheme == "https") {
    upstream.tls.emplace();
    upstream.tls->insecure = true;
  }
  return forward(call, upstream,
                 (route.rest.empty() ? "/" : route.rest) + (request.raw_query.empty() ? "" : "?" + request.raw_query),
                 request.raw_path.substr(0, request.raw_path.size() - route.rest.size()));
}

Status Connect::forward(const Call& call, const http::Upstream& upstream, const std::string& target,
                        const std::string& prefix, std::optional<FairShares::Share> session, const std::string& doubt) {
  const auto& [request, writer, route, asker, warnings] = call;
  struct Open {
    Open(std::atomic<int>& counter, std::optional<FairShares::Share> s, std::shared_ptr<const void> a)
        : counted(counter), session(std::move(s)), answering(std::move(a)) {}
    Counted counted;
    std::optional<FairShares::Share> session;
    std::shared_ptr<const void> answering, room;
  };
  auto open =
      std::make_shared<Open>(metrics_.streaming, std::move(session), asker.record ? asker.record->hold() : nullptr);
  open->room = TRY(asker.memory.keep_open(cost_to_pass_on(request)));
  http::ProxyOptions options;
  options.keep = std::move(open);
  if (asker.record) options.answered = [record = asker.record](int status) { record->started(status); };
  options.target = target;
  if (!warnings.empty())
    options.filter_head = [warnings](http::ResponseHead& head) {
      for (const std::string& warning : warnings) head.headers.add("Warning", warning);
      return Status();
    };
  // A log is read through an ordinary answer or a WebSocket; no other protocol has a meaning there.
  if (route.subresource == "log") options.upgrades = http::WebSocket::wanted(request);
  leave_out_credentials(request, options);
  options.set_headers.set("X-Forwarded-For", request.remote_address.substr(0, request.remote_address.rfind(':')));
  options.error_body = [doubt](Error error) {
    error.message += doubt;
    return error_as_status(error);
  };
  options.redirects = !prefix.empty();
  if (!prefix.empty()) {
    options.set_headers.set("X-Forwarded-Uri", request.raw_path);
    const std::string own =
        std::string(upstream.tls ? "https://" : "http://") + upstream.host + ":" + std::to_string(upstream.port);
    options.map_location = [prefix, own](std::string_view location) {
      if (starts_with(location, own)) location.remove_prefix(own.size());
      if (starts_with(location, "/") && !starts_with(location, "//")) return prefix + std::string(location);
      return std::string(location);
    };
  }
  http::proxy(request, writer, upstream, std::move(options));
  return {};
}

}  // namespace skerry::apiserver
