#include "ops/local_api/local_api.h"

#include <thread>

#include "control/apiserver/connect.h"
#include "control/apiserver/connect_options.h"
#include "control/apiserver/kubelet_path.h"
#include "control/apiserver/media.h"
#include "control/apiserver/render.h"
#include "control/registry/messages.h"
#include "kube/api/catalog.h"
#include "kube/api/discovery.h"
#include "kube/api/selector.h"
#include "kube/api/table.h"
#include "kube/api/version.h"
#include "kube/kubeconfig/proof.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/sync/event_notes.h"
#include "ops/local_api/rights.h"

namespace skerry::app {
namespace {

// Discovery names everything, so that a kind this node has no copy of is told apart from a kind that does not exist.
std::optional<Json> system_document(const std::vector<std::string_view>& parts) {
  const api::Catalog catalog;
  if (parts.size() == 1 && parts[0] == "version") {
    auto numbers = split(api::kKubernetesVersion.substr(api::kKubernetesVersion.find('v') == 0 ? 1 : 0), '.');
    return Json{{"major", numbers[0]},
                {"minor", numbers.size() > 1 ? numbers[1] : ""},
                {"gitVersion", api::kKubernetesVersion}};
  }
  if (parts.size() == 1 && parts[0] == "api") return api::api_versions("");
  if (parts.size() == 1 && parts[0] == "apis") return api::api_group_list(catalog);
  if (parts.size() == 2 && parts[0] == "api") return api::api_resource_list(catalog, "", parts[1]);
  if (parts.size() == 2 && parts[0] == "apis") return api::api_group(catalog, parts[1]);
  if (parts.size() == 3 && parts[0] == "apis") return api::api_resource_list(catalog, parts[1], parts[2]);
  return std::nullopt;
}

constexpr seconds kProofLasts{600};
constexpr milliseconds kWatchLooks{200};

bool is_copied(const api::Gvr& gvr) {
  return gvr == api::kPods || gvr == api::kNodes || gvr == api::kServices || gvr == api::kEndpointSlices ||
         gvr == api::kConfigMaps || gvr == api::kEvents || gvr == api::kPersistentVolumes;
}

bool is_in_book(const api::Gvr& gvr) {
  return onsite::is_workload(gvr) || gvr == api::kReplicaSets || gvr == api::kControllerRevisions;
}

// The copy has no revisions. This tells a watch whether it begins with what was listed.
int64_t version_of_list(const api::List& list) {
  size_t hash = 0;
  for (const api::ObjectPtr& object : list.items) hash = hash * 31 + std::hash<std::string>()(*object->bytes());
  return static_cast<int64_t>(hash % INT32_MAX) + 1;
}

}  // namespace

std::string silence_text(const Uplink& uplink) {
  if (uplink.among_servers) return "no server that has quorum (or access to its etcd) is reachable";
  if (!uplink.silence && uplink.earlier_silence)
    return "the server cannot be reached, it last answered at least " + api::human_duration(*uplink.earlier_silence) +
           " ago";
  if (!uplink.silence) return "the server has not answered since skerry was started here";
  return "the server cannot be reached, it last answered " + api::human_duration(*uplink.silence) + " ago";
}

std::string copy_warning(const std::string& node, const Uplink& uplink) {
  const std::string copy = "this is the local data of node " + node;
  if (uplink.reachable && uplink.silence)
    return copy + "; its server answered " + api::human_duration(*uplink.silence) + " ago";
  return silence_text(uplink) + "; " + copy;
}

Result<api::Response> read_copies(const api::Resource& row, const apiserver::Route& route, const api::Options& options,
                                  const std::vector<api::ObjectPtr>& copies) {
  api::Response response;
  if (route.verb == api::Verb::kGet) {
    for (const api::ObjectPtr& object : copies)
      if (object->meta().name == route.name && object->meta().ns == route.ns) response.object = object;
    if (!response.object) return registry::not_found(row, route.name);
    return response;
  }
  const auto labels = TRY(api::LabelSelector::parse(options.label_selector));
  const auto fields = TRY(api::FieldSelector::parse(row, options.field_selector));
  auto list = std::make_shared<api::List>();
  for (const api::ObjectPtr& object : copies)
    if ((route.ns.empty() || object->meta().ns == route.ns) && labels.matches(object->meta().labels) &&
        fields.matches(*object))
      list->items.push_back(object);
  std::sort(list->items.begin(), list->items.end(), [](auto& a, auto& b) { return a->key() < b->key(); });
  list->revision = version_of_list(*list);
  response.list = std::move(list);
  return response;
}

LocalApi::LocalApi(const std::string& socket, std::string node, agent::Agent& agent, agent::KubeletServer& kubelet,
                   onsite::Site* site, const Clock& clock, std::function<Uplink()> uplink)
    : node_(std::move(node)),
      agent_(agent),
      kubelet_(kubelet),
      site_(site),
      clock_(clock),
      uplink_(std::move(uplink)),
      server_(socket, [this](const http::Request& request, http::ResponseWriter& writer) {
        Status served = serve(request, writer);
        if (!served && !writer.answered())
          writer.send(served.error().http_code(), "application/json", json::dump(api::status_json(served.error())));
      }) {}

Status LocalApi::start(const std::string& public_socket) {
  TRY(server_.start());
  if (const Status open = site_ != nullptr ? server_.open_to_all(public_socket) : Status(); !open)
    LOG_WARN("node", "only root can use this node's local API: " << open.error().message);
  return {};
}

void LocalApi::stop() {
  stopped_ = true;
  server_.stop();
}

Uplink LocalApi::uplink() const {
  Uplink state = uplink_();
  if (const auto since = site_ != nullptr && !state.silence ? site_->silent_since() : std::nullopt;
      since && *since < clock_.now())
    state.earlier_silence = clock_.now() - *since;
  return state;
}

Result<LocalApi::Person> LocalApi::authenticate(const http::Request& request) const {
  Person person{request.remote_address == http::UnixServer::kRoot, {}, ""};
  if (request.headers.has("Impersonate-User"))
    return Error(Reason::kBadRequest, "the local API of node " + node_ + " does not support impersonation");
  const auto words = split(request.headers.get(kubeconfig::kPersonHeader), ' ');
  const auto known = site_ != nullptr ? site_->known() : std::make_shared<const Json>();
  const int64_t now = std::chrono::floor<seconds>(clock_.now().time_since_epoch()).count();
  const int64_t signed_at = parse_int(words[0]).value_or(INT64_MIN);
  Result<api::UserInfo> user =
      Error(Reason::kUnauthorized, "users other than root need a kubeconfig with a client certificate");
  if (known->is_null()) {
    user = Error(Reason::kUnauthorized, "this node has not received the RBAC rules: only root may use its local API");
  } else if (words.size() == 3 && signed_at >= now - kProofLasts.count() && signed_at <= now + kProofLasts.count()) {
    person.certificate = base64_decode(words[2]).value_or("");
    user = onsite::signer_of(person.certificate, kubeconfig::kToAsk, words[0], words[1],
                             json::str(*known, "authorities"), clock_.now());
  }
  if (!user && !person.root) return user.error();
  if (user) person.user = std::move(*user);
  else person.certificate.clear();
  return person;
}

Status LocalApi::authorize(const Person& person, const apiserver::Route& route, const api::Options& options) const {
  if (person.root) return {};
  api::Request asked;
  const bool enters = apiserver::Connect::is_stream(route) && route.subresource != "log";
  asked.verb = enters ? api::Verb::kCreate : route.verb;  // also by WebSocket, which is a GET
  asked.gvr = route.gvr;
  asked.ns = route.ns;
  asked.name = route.name;
  asked.subresource = route.subresource;
  asked.options = options;
  asked.user = person.user;
  const auth::Attributes attributes = auth::attributes_of(asked);
  if (!onsite::is_granted(json::find(*site_->known(), "grants"), attributes))
    return auth::forbidden(attributes, "according to the RBAC rules that node " + node_ + " last received");
  if (enters)
    LOG_INFO("on-site", person.user.name << ": " << route.subresource << " in pod " << url_encode(route.ns) << "/"
                                         << url_encode(route.name));
  return {};
}

std::vector<api::ObjectPtr> LocalApi::copies(const api::Gvr& gvr) const {
  if (gvr == api::kEndpointSlices) return agent_.source(gvr).all();
  const bool of_site = site_ != nullptr && (is_in_book(gvr) || gvr == api::kConfigMaps || gvr == api::kEvents);
  std::vector<api::ObjectPtr> all = of_site ? site_->copies(gvr) : agent_.copies(gvr);
  if (gvr == api::kEvents)  // those that the server does not have yet
    for (std::string& text : agent::event_notes(agent_.state()).load())
      if (auto event = api::Object::from_bytes(make_bytes(std::move(text)))) all.push_back(std::move(*event));
  return all;
}

Status LocalApi::serve(const http::Request& request, http::ResponseWriter& writer) {
  const Person person = TRY(authenticate(request));
  const apiserver::Route route = apiserver::parse_route(request.method, request.raw_path, request.query());
  if (request.path == kUplinkPath) {
    const Uplink state = uplink();
    writer.send(200, "text/plain", state.reachable ? std::string() : silence_text(state));
    return {};
  }
  if (request.path == kPodNetworkPath) {
    writer.send(200, "text/plain", agent_.network_fault());
    return {};
  }
  if (!route.is_resource) {
    std::vector<std::string_view> parts;
    for (auto part : split(request.path, '/'))
      if (!part.empty()) parts.push_back(part);
    auto document = system_document(parts);
    if (!document) return Error(Reason::kNotFound, "the server could not find the requested resource");
    writer.send(200, "application/json", json::dump(*document));
    return {};
  }
  const api::Options options = TRY(apiserver::parse_options(request.query()));
  TRY(authorize(person, route, options));
  if (route.gvr == api::kPods && apiserver::Connect::is_stream(route) && route.subresource != "proxy")
    return serve_stream(request, writer, route);
  api::ResourcePtr row = api::Catalog().find(route.gvr);
  const bool has_book = site_ != nullptr && !site_->known()->is_null();
  const bool scales =
      route.subresource == "scale" && (route.gvr == api::kDeployments || route.gvr == api::kStatefulSets);
  if (!row || !(is_copied(route.gvr) || (has_book && is_in_book(route.gvr))) || (!route.subresource.empty() && !scales))
    return Error(Reason::kNotFound,
                 "the local API of node " + node_ + " has no " + route.gvr.group_resource() +
                     (route.subresource.empty() ? "" : "/" + route.subresource) +
                     ": only pods, services, endpointslices, nodes, events, persistentvolumes, and the configmaps " +
                     (has_book ? "and workloads " : "") + "of its pods");
  const auto form = TRY(apiserver::negotiate(request.headers.get("Accept"), !scales));
  api::TableOptions table;
  table.include = TRY(api::parse_include_object(request.query().get("includeObject")));
  if (!form.version.empty()) table.version = form.version;
  const auto warn = [&](const std::string& text) {
    if (!text.empty()) writer.headers().add("Warning", "299 - \"" + text + "\"");
  };
  if (route.verb == api::Verb::kWatch) {
    apiserver::EventRenderer renderer(row.get(), form, table, clock_);
    return serve_watch(*row, route, options, renderer, writer);
  }
  api::Response response;
  if (route.reads()) {
    response = TRY(read_copies(*row, route, options, copies(route.gvr)));
    warn(copy_warning(node_, uplink()));
    if (site_ != nullptr && person.root) warn(site_->remark());
  } else {
    response.object = TRY(write(request, writer, person, route, options, *row));
    if (!response.object) return {};
  }
  if (scales) response.object = api::Object::from_json(scale_of_workload(response.object->json()));
  auto rendered = TRY(apiserver::render(response, scales ? nullptr : row.get(), form, table, clock_.now()));
  writer.send(200, rendered.content_type, std::move(rendered.parts));
  return {};
}

// It has a thread anyway, and people are few.
Status LocalApi::serve_watch(const api::Resource& row, const apiserver::Route& route, const api::Options& options,
                             apiserver::EventRenderer& renderer, http::ResponseWriter& writer) {
  apiserver::Route listing = route;
  listing.verb = api::Verb::kList;
  std::map<std::string, api::ObjectPtr> told;
  std::shared_ptr<http::ResponseStream> stream;
  const MonoTime end =
      clock_.mono() + seconds(std::clamp<int64_t>(options.timeout_s > 0 ? options.timeout_s : 3600, 1, 3600));
  for (; !stopped_ && clock_.mono() < end; std::this_thread::sleep_for(kWatchLooks)) {
    const auto list = TRY(read_copies(row, listing, options, copies(route.gvr))).list;
    const bool has_them = !stream && options.resource_version == std::to_string(list->revision);
    if (!stream) stream = writer.stream(200, renderer.content_type());
    std::vector<api::WatchEvent> events;
    std::map<std::string, api::ObjectPtr> before = std::exchange(told, {});
    for (const api::ObjectPtr& object : list->items) {
      if (!route.name.empty() && object->meta().name != route.name) continue;
      const std::string key = object->key() + object->meta().uid;
      const auto was = before.extract(key);
      told[key] = object;
      if (!has_them && (!was || *was.mapped()->bytes() != *object->bytes()))
        events.push_back({was ? api::EventType::kModified : api::EventType::kAdded, object});
    }
    for (auto& [key, object] : before) events.insert(events.begin(), {api::EventType::kDeleted, object});
    std::vector<Bytes> parts;
    if (!events.empty()) renderer.render(events, parts);
    if (stream->closed() || !stream->write(parts)) break;
  }
  if (stream) stream->finish();
  return {};
}

Status LocalApi::serve_stream(const http::Request& request, http::ResponseWriter& writer,
                              const apiserver::Route& route) {
  for (const api::ObjectPtr& pod : agent_.copies(api::kPods)) {
    if (pod->meta().name != route.name || pod->meta().ns != route.ns) continue;
    http::Request inner = request;
    const http::Query query = request.query();
    inner.target =
        TRY(apiserver::kubelet_path(route, pod->json(), query, apiserver::connect_options(route, {}, query)));
    inner.raw_path = inner.path = inner.target.substr(0, inner.target.find('?'));
    inner.raw_query = inner.target.size() > inner.raw_path.size() ? inner.target.substr(inner.raw_path.size() + 1) : "";
    return kubelet_.serve_trusted(inner, writer);
  }
  return registry::not_found(*api::Catalog().find(api::kPods), route.name);
}

}  // namespace skerry::app
