#include "app/commands/containers.h"

#include <unistd.h>

#include <algorithm>
#include <set>

#include "app/config/layout_settings.h"
#include "kube/api/table.h"
#include "kube/kubeconfig/client_config.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

using enum OptionType;

// The settings say where the node's folders are; their letters are the command's own.
std::vector<Option> container_options(std::vector<Option> own) {
  for (Option o : all_options()) {
    o.letter = 0;
    own.push_back(o);
  }
  return own;
}

const Option kNamespace = {"namespace", 'n', kString, "", "General", "Namespace to look for pods in (default: all)",
                           "NAME"};
const Option kContainer = {"container", 'c', kString, "", "General", "Name of the container, if the pod has several",
                           "NAME"};

std::string state_of(const runtime::ContainerInfo& c) {
  if (c.state == runtime::ContainerState::kRunning) return "Running";
  if (c.state == runtime::ContainerState::kCreated) return "Created";
  return "Exited (" + std::to_string(c.exit_code) + ")";
}

std::string pod_of(const NodeContainer& c) { return c.pod.config.pod_namespace + "/" + c.pod.config.pod_name; }

}  // namespace

std::vector<Option> ps_options() {
  return container_options(
      {{"all", 'a', kBool, "false", "General", "Include containers that are not running"},
       kNamespace,
       {"output", 'o', kString, "table", "General", "Output format of the list; json has more fields", "table|json"}});
}

std::vector<Option> logs_options() {
  return container_options(
      {kNamespace,
       kContainer,
       {"follow", 'f', kBool, "false", "General", "Keep printing new log lines"},
       {"previous", 'p', kBool, "false", "General", "Print the log from before the container's last restart"},
       {"timestamps", 0, kBool, "false", "General", "Prefix each line with its timestamp"},
       {"tail", 0, kString, "", "General", "Print only this many of the most recent lines", "LINES"},
       {"since", 0, kString, "", "General", "Print only lines newer than this, such as 90s, 5m or 2h", "AGE"}});
}

std::vector<Option> exec_options() {
  return container_options({kNamespace,
                            kContainer,
                            {"stdin", 'i', kBool, "false", "General", "Pass standard input to the command"},
                            {"tty", 't', kBool, "false", "General", "Allocate a terminal for the command"}});
}

Result<std::unique_ptr<runtime::Runtime>> open_containers(const Options& options, const Clock& clock) {
  if (::geteuid() != 0) return Error(Reason::kForbidden, "this needs root. Run it with sudo");
  log::set_level(log::Level::kError);
  const Layout layout = layout_of(options);
  runtime::RuntimeOptions o;
  o.data_dir = layout.data_dir;
  o.run_dir = layout.run_dir;
  o.instance = layout.runtime_instance();
  return runtime::look_at_runtime(o, clock);
}

std::vector<NodeContainer> node_containers(runtime::Runtime& runtime) {
  std::vector<NodeContainer> out;
  const auto pods = runtime.list_sandboxes();
  for (auto& container : runtime.list_containers())
    for (auto& pod : pods)
      if (pod.id == container.sandbox_id) out.push_back({pod, container});
  std::sort(out.begin(), out.end(), [](auto& a, auto& b) {
    return std::pair(pod_of(a), a.container.created_at) < std::pair(pod_of(b), b.container.created_at);
  });
  return out;
}

Result<NodeContainer> choose_container(const std::vector<NodeContainer>& all, const std::string& name,
                                       const std::string& ns, const std::string& container) {
  const size_t slash = name.find('/');
  const std::string pod = slash == std::string::npos ? name : name.substr(slash + 1),
                    in = slash == std::string::npos ? ns : name.substr(0, slash);
  std::vector<const NodeContainer*> found;
  std::set<std::string> pods, names, running;
  for (auto& c : all)
    if (c.pod.config.pod_name == pod && (in.empty() || c.pod.config.pod_namespace == in))
      found.push_back(&c), pods.insert(pod_of(c));
  if (found.empty() && name.size() >= 4)
    for (auto& c : all)
      if (starts_with(c.container.id, name)) found.push_back(&c), pods.insert(pod_of(c));
  auto list = [](const std::set<std::string>& words) {
    return join(std::vector<std::string>(words.begin(), words.end()), ", ");
  };
  if (found.empty())
    return Error(Reason::kNotFound, "no pod and no container \"" + name + "\" on this node (see skerry ps -a)");
  if (pods.size() > 1)
    return Error(Reason::kBadRequest, in_quotes(name) + " matches several pods. Give one of these: " + list(pods));
  for (auto* c : found) {
    names.insert(c->container.config.name);
    if (c->container.state == runtime::ContainerState::kRunning) running.insert(c->container.config.name);
  }
  std::string wanted = container;
  if (wanted.empty() && names.size() == 1) wanted = *names.begin();
  if (wanted.empty() && running.size() == 1) wanted = *running.begin();  // init containers have ended
  if (wanted.empty())
    return Error(Reason::kBadRequest,
                 "pod " + *pods.begin() + " has several containers. Choose one with -c: " + list(names));
  const NodeContainer* newest = nullptr;
  auto age = [](const NodeContainer* c) {
    return std::tuple(c->pod.config.attempt, c->container.config.attempt, c->container.created_at);
  };
  for (auto* c : found)
    if (c->container.config.name == wanted && (!newest || age(c) > age(newest))) newest = c;
  if (!newest)
    return Error(Reason::kNotFound,
                 "pod " + *pods.begin() + " has no container \"" + wanted + "\". Choose one with -c: " + list(names));
  return *newest;
}

std::string ps_table(const std::vector<NodeContainer>& all, WallTime now) {
  auto table = output::TabWriter::for_tables();
  table.write("NAMESPACE\tPOD\tCONTAINER\tIMAGE\tSTATE\tAGE\tRESTARTS\tID\n");
  for (auto& c : all)
    table.write(
        join({c.pod.config.pod_namespace, c.pod.config.pod_name, c.container.config.name, c.container.config.image_name,
              state_of(c.container), api::human_duration(now - c.container.created_at),
              std::to_string(c.container.config.attempt), c.container.id.substr(0, 12)},
             "\t") +
        "\n");
  return table.flush();
}

Json ps_json(const std::vector<NodeContainer>& all) {
  auto time = [](WallTime t) { return t == WallTime{} ? Json() : Json(format_rfc3339(t)); };
  Json list = Json::array();
  for (auto& [pod, c] : all) {
    Json one = {{"id", c.id},
                {"namespace", pod.config.pod_namespace},
                {"pod", pod.config.pod_name},
                {"podUID", pod.config.pod_uid},
                {"podIP", pod.ip},
                {"container", c.config.name},
                {"image", c.config.image_name},
                {"imageID", c.image_id},
                {"state", c.state == runtime::ContainerState::kRunning   ? "running"
                          : c.state == runtime::ContainerState::kCreated ? "created"
                                                                         : "exited"},
                {"restarts", c.config.attempt},
                {"pid", c.pid},
                {"createdAt", time(c.created_at)},
                {"startedAt", time(c.started_at)},
                {"finishedAt", time(c.finished_at)}};
    if (c.state == runtime::ContainerState::kExited) {
      one["exitCode"] = c.exit_code;
      one["reason"] = c.reason;
    }
    list.push_back(std::move(one));
  }
  return {{"containers", std::move(list)}};
}

Result<std::chrono::seconds> parse_age(const std::string& text) {
  auto parsed = kubeconfig::parse_timeout(text);
  if (!parsed || text.empty())
    return Error(Reason::kBadRequest, "\"" + text + "\" is not a duration such as 90s, 5m or 2h");
  return std::chrono::duration_cast<std::chrono::seconds>(*parsed);
}

}  // namespace skerry::app
