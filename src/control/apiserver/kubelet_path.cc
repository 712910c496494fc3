#include "control/apiserver/kubelet_path.h"

#include <algorithm>
#include <vector>

#include "lib/base/strings.h"

namespace skerry::apiserver {
namespace {

bool names(const std::vector<std::string>& list, const std::string& name) {
  return std::find(list.begin(), list.end(), name) != list.end();
}

std::vector<std::string> names_of(const Json& spec, const char* list) {
  std::vector<std::string> names;
  for (const auto& c : json::array_or_empty(json::find(spec, list))) names.push_back(json::str(c, "name"));
  return names;
}

void add_parameter(std::string& query, const std::string& name, const std::string& value) {
  query += (query.empty() ? "?" : "&") + name + "=" + url_encode(value);
}

}  // namespace

Result<std::string> choose_container(const Json& pod, const std::string& asked) {
  const Json& spec = json::find(pod, "spec");
  const std::string pod_name = json::str(pod, {"metadata", "name"});
  auto containers = names_of(spec, "containers"), init = names_of(spec, "initContainers"),
       ephemeral = names_of(spec, "ephemeralContainers");
  if (asked.empty()) {
    if (containers.size() == 1 && init.empty()) return containers.front();
    std::string preferred = json::str(pod, {"metadata", "annotations", "kubectl.kubernetes.io/default-container"});
    if (!preferred.empty() && names(containers, preferred)) return preferred;
    if (containers.size() == 1) return containers.front();
    std::string message =
        "a container name must be specified for pod " + pod_name + ", choose one of: [" + join(containers, " ") + "]";
    if (!init.empty()) message += " or one of the init containers: [" + join(init, " ") + "]";
    if (!ephemeral.empty()) message += " or one of the ephemeral containers: [" + join(ephemeral, " ") + "]";
    return Error(Reason::kBadRequest, message);
  }
  if (names(containers, asked) || names(init, asked) || names(ephemeral, asked)) return asked;
  return Error(Reason::kBadRequest, "container " + asked + " is not valid for pod " + pod_name);
}

Result<std::string> kubelet_path(const Route& route, const Json& pod, const http::Query& query, const Json& options) {
  const std::string where = url_encode(route.ns) + "/" + url_encode(route.name);
  std::string parameters;
  if (route.subresource == "portforward") {
    for (const auto& port : query.all("ports")) add_parameter(parameters, "port", port);
    return "/portForward/" + where + parameters;
  }
  const bool is_log = route.subresource == "log";
  const std::string container =
      url_encode(TRY(choose_container(pod, is_log ? query.get("container") : json::str(options, "container"))));
  if (is_log) {
    for (const char* name : {"follow", "previous", "timestamps"})
      if (query.has(name)) add_parameter(parameters, name, query.flag(name) ? "true" : "false");
    for (const char* name : {"sinceSeconds", "sinceTime", "tailLines", "limitBytes", "stream"})
      if (query.has(name)) add_parameter(parameters, name, query.get(name));
    return "/containerLogs/" + where + "/" + container + parameters;
  }
  if (!json::boolean(options, "stdin") && !json::boolean(options, "stdout") && !json::boolean(options, "stderr"))
    return Error(Reason::kBadRequest, "you must specify at least one of stdin, stdout, stderr");
  if (route.subresource == "exec") {
    const std::vector<std::string> words = json::strings(json::find(options, "command"));
    if (words.empty()) return Error(Reason::kBadRequest, "you must specify at least one command for the container");
    for (const std::string& word : words) add_parameter(parameters, "command", word);
  }
  for (auto [theirs, kubelets] :
       {std::pair{"stdin", "input"}, {"stdout", "output"}, {"stderr", "error"}, {"tty", "tty"}})
    if (json::boolean(options, theirs)) add_parameter(parameters, kubelets, "1");
  return "/" + route.subresource + "/" + where + "/" + container + parameters;
}

}  // namespace skerry::apiserver
