#include "app/local_api.h"

#include "api/catalog.h"
#include "api/discovery.h"
#include "api/selector.h"
#include "api/table.h"
#include "api/version.h"
#include "apiserver/connect.h"
#include "apiserver/kubelet_path.h"
#include "apiserver/media.h"
#include "apiserver/render.h"
#include "base/strings.h"
#include "registry/messages.h"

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

bool is_copied(const api::Gvr& gvr) {
  return gvr == api::kPods || gvr == api::kNodes || gvr == api::kServices || gvr == api::kEndpointSlices ||
         gvr == api::kConfigMaps;
}

}  // namespace

std::string silence_text(const Uplink& uplink) {
  if (uplink.among_servers) return "no server with a majority (or with its etcd) is reached";
  if (!uplink.silence) return "the server has not answered since skerry was started here";
  return "the server cannot be reached, it last answered " + api::human_duration(*uplink.silence) + " ago";
}

std::string copy_warning(const std::string& node, const Uplink& uplink) {
  const std::string copy = "this is what node " + node + " has itself";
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
  response.list = std::move(list);
  return response;
}

LocalApi::LocalApi(const std::string& socket, std::string node, agent::Agent& agent, agent::KubeletServer& kubelet,
                   const Clock& clock, std::function<Uplink()> uplink)
    : node_(std::move(node)),
      agent_(agent),
      kubelet_(kubelet),
      clock_(clock),
      uplink_(std::move(uplink)),
      server_(socket, [this](const http::Request& request, http::ResponseWriter& writer) {
        Status served = serve(request, writer);
        if (!served && !writer.answered())
          writer.send(served.error().http_code(), "application/json", json::dump(api::status_json(served.error())));
      }) {}

Status LocalApi::serve(const http::Request& request, http::ResponseWriter& writer) {
  const apiserver::Route route = apiserver::parse_route(request.method, request.raw_path, request.query());
  if (apiserver::Connect::is_stream(route) && route.subresource != "proxy") return serve_stream(request, writer, route);
  if (request.method != "GET" && request.method != "HEAD")
    return Error(Reason::kMethodNotAllowed,
                 "node " + node_ + " answers here itself, and only what is read: changes need the server");
  if (request.path == kUplinkPath) {
    const Uplink uplink = uplink_();
    writer.send(200, "text/plain", uplink.reachable ? std::string() : silence_text(uplink));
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
  const api::ResourcePtr row = api::Catalog().find(route.gvr);
  if (!row || !is_copied(route.gvr) || !route.subresource.empty())
    return Error(Reason::kNotFound, "node " + node_ + " answers here itself, and has no " + route.gvr.group_resource() +
                                        (route.subresource.empty() ? "" : "/" + route.subresource) +
                                        ": only pods, services, endpointslices, nodes, and the configmaps of its pods");
  if (route.verb == api::Verb::kWatch)
    return Error(Reason::kMethodNotAllowed,
                 "node " + node_ + " answers here itself: its copy can be read, not watched");
  const auto form = TRY(apiserver::negotiate(request.headers.get("Accept"), true));
  api::TableOptions table;
  table.include = TRY(api::parse_include_object(request.query().get("includeObject")));
  if (!form.version.empty()) table.version = form.version;
  const api::Response response =
      TRY(read_copies(*row, route, TRY(apiserver::parse_options(request.query())), agent_.copies(route.gvr)));
  auto rendered = TRY(apiserver::render(response, row.get(), form, table, clock_.now()));
  writer.headers().add("Warning", "299 - \"" + copy_warning(node_, uplink_()) + "\"");
  writer.send(200, rendered.content_type, std::move(rendered.parts));
  return {};
}

Status LocalApi::serve_stream(const http::Request& request, http::ResponseWriter& writer,
                              const apiserver::Route& route) {
  for (const api::ObjectPtr& pod : agent_.copies(api::kPods)) {
    if (pod->meta().name != route.name || pod->meta().ns != route.ns) continue;
    http::Request inner = request;
    inner.target = TRY(apiserver::kubelet_path(route, pod->json(), request.query()));
    inner.raw_path = inner.path = inner.target.substr(0, inner.target.find('?'));
    inner.raw_query = inner.target.size() > inner.raw_path.size() ? inner.target.substr(inner.raw_path.size() + 1) : "";
    return kubelet_.serve_trusted(inner, writer);
  }
  return registry::not_found(*api::Catalog().find(api::kPods), route.name);
}

}  // namespace skerry::app
