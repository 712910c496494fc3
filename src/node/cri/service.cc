#include "node/cri/service.h"

#include <map>

#include "lib/base/strings.h"
#include "node/cri/messages.h"
#include "node/cri/protocol.h"

namespace skerry::cri {
namespace {

Json listing(const Json& items, const Json& request) {
  return {{"items", filtered(items, json::find(request, "filter"))}};
}

Result<Json> details(const Json& items, const Json& request) {
  const Json item = TRY(find_by_id(items, json::str(request, "id")));
  Json response = {{"status", item}};
  response["info"]["info"] = json::dump(item["info"]);
  return response;
}

}  // namespace

void Service::add_routes(agent::KubeletRoutes& routes) {
  const auto serve = [this](const http::Request& request, http::ResponseWriter& writer) -> Status {
    const http::Request exec = TRY(tickets_.redeem(request));
    return kubelet_->serve_trusted(exec, writer);
  };
  routes.add(
      {.path = ExecTickets::kPath, .handle = serve, .authorize = std::bind_front(&ExecTickets::check, &tickets_)});
}

Status Service::start(os::HostWatch& host, const std::string& socket, agent::KubeletServer& kubelet) {
  kubelet_ = &kubelet;
  return server_.listen(host, socket, routes());
}

std::vector<grpc::Route> Service::routes() {
  return {{rpc::kVersion, std::bind_front(&Service::version, this)},
          {rpc::kListImages, std::bind_front(&Service::list_images, this)},
          {rpc::kImageStatus, std::bind_front(&Service::image_status, this)},
          {rpc::kImageFsInfo, std::bind_front(&Service::image_usage, this)},
          {rpc::kListPodSandbox, [this](const Json& request) { return listing(sandboxes(), request); }},
          {rpc::kPodSandboxStatus, [this](const Json& request) { return details(sandboxes(), request); }},
          {rpc::kListContainers, [this](const Json& request) { return listing(containers(), request); }},
          {rpc::kContainerStatus, [this](const Json& request) { return details(containers(), request); }},
          {rpc::kListContainerStats, std::bind_front(&Service::list_stats, this)},
          {rpc::kContainerStats, std::bind_front(&Service::stats, this)},
          {rpc::kExec, std::bind_front(&Service::exec, this)}};
}

Json Service::sandboxes() const {
  Json known = node_.pods(), all = Json::array();
  std::map<std::string, Json> pods;
  for (Json& pod : known["items"]) pods[json::str(pod, {"metadata", "uid"})].swap(pod);
  for (const runtime::SandboxInfo& sandbox : runtime_.list_sandboxes())
    all.push_back(describe(sandbox, pods[sandbox.config.pod_uid]));
  return all;
}

Json Service::containers() const {
  std::map<std::string, runtime::SandboxConfig> configs;
  for (runtime::SandboxInfo& sandbox : runtime_.list_sandboxes()) configs[sandbox.id] = std::move(sandbox.config);
  Json all = Json::array();
  for (const runtime::ContainerInfo& container : runtime_.list_containers())
    if (const auto sandbox = configs.find(container.sandbox_id); sandbox != configs.end())
      all.push_back(describe(container, sandbox->second));
  return all;
}

Result<Json> Service::version(const Json& /*request*/) const {
  const std::string& url = options_.runtime_version;
  return Json{{"version", "0.1.0"},
              {"name", "skerry"},
              {"runtimeVersion", url.substr(url.rfind('/') + 1)},
              {"apiVersion", "v1"}};
}

Result<Json> Service::list_images(const Json& request) const {
  Json items = Json::array();
  if (json::str(request, {"filter", "image", "image"}).empty()) {
    for (const runtime::ImageInfo& image : runtime_.list_images()) items.push_back(describe(image));
  } else if (const Json one = TRY(image_status(request["filter"])); one.contains("image")) {
    items.push_back(one["image"]);
  }
  return Json{{"items", items}};
}

Result<Json> Service::image_status(const Json& request) const {
  const auto image = TRY(runtime_.find_image(json::str(request, {"image", "image"})));
  return image ? Json{{"image", describe(*image)}} : Json::object();
}

Result<Json> Service::image_usage(const Json& /*request*/) const {
  uint64_t bytes = 0;
  for (const runtime::ImageInfo& image : runtime_.list_images()) bytes += image.size_bytes;
  Json response;
  Json& usage = response["items"][0];
  usage["time"] = clock_.now().time_since_epoch().count();
  usage["fileSystem"]["id"] = image_dir_;
  usage["bytes"]["value"] = bytes;
  return response;
}

Result<Json> Service::list_stats(const Json& request) const {
  Json filter = json::find(request, "filter"), items = Json::array();
  filter["state"]["value"] = static_cast<int>(runtime::ContainerState::kRunning);
  for (const Json& container : filtered(containers(), filter))
    if (const auto measured = runtime_.container_stats(json::str(container, "id")))
      items.push_back(describe(*measured, container));
  return Json{{"items", items}};
}

Result<Json> Service::stats(const Json& request) const {
  const Json container = TRY(find_by_id(containers(), json::str(request, "id")));
  const runtime::Stats measured = TRY(runtime_.container_stats(json::str(container, "id")));
  return Json{{"stats", describe(measured, container)}};
}

Result<Json> Service::exec(const Json& request) {
  const Json container = TRY(find_by_id(containers(), json::str(request, "id")));
  if (container["state"] != static_cast<int>(runtime::ContainerState::kRunning))
    return Error(Reason::kConflict, "the container is not running");
  std::string path = "/exec", query;
  for (const std::string label : {"pod.namespace", "pod.name", "pod.uid", "container.name"})
    path += "/" + url_encode(json::str(container, {"labels", "io.kubernetes." + label}));
  for (const std::string& argument : json::strings(json::find(request, "command")))
    query += "command=" + url_encode(argument) + "&";
  for (const std::string stream : {"stdin", "stdout", "stderr", "tty"})
    if (json::boolean(request, stream)) query += stream + "=1&";
  return Json{{"url", "https://127.0.0.1:" + std::to_string(kubelet_->port()) + tickets_.issue(path, query)}};
}

}  // namespace skerry::cri
