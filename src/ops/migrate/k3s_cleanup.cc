#include "ops/migrate/k3s_cleanup.h"

#include <algorithm>
#include <csignal>
#include <functional>

#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "net/podnet/links.h"
#include "node/runtime/local_runtime.h"
#include "ops/migrate/k3s_runtime.h"
#include "ops/migrate/progress.h"

namespace skerry::migrate {
namespace {

// A host may lack any of the programs. $1 matches the rules to remove, and $2 is a directory for a copy of all.
constexpr char kRemoveRules[] = R"(for tool in iptables ip6tables; do
  $tool-save >"$2/$tool.new" || continue
  [ -e "$2/$tool.rules" ] || cp "$2/$tool.new" "$2/$tool.rules"
  grep -vE "$1" "$2/$tool.new" | $tool-restore
done
for family in ip ip6; do nft delete table $family kube-proxy; done 2>/dev/null
true)";
constexpr char kTaskDirectory[] = "/run/k3s/containerd/io.containerd.runtime.v2.task/k8s.io/";
constexpr char kFlannelLeases[] = "/var/lib/cni/networks/cbr0";

std::vector<std::string> names_or_none(const std::string& directory) {
  return os::list_directory(directory).value_or(std::vector<std::string>());
}

// A process that has exited has no command line, and is left out.
std::vector<pid_t> find_processes(
    const std::function<bool(const std::string& command, const std::string& cgroups)>& matches) {
  std::vector<pid_t> found;
  for (const std::string& name : names_or_none("/proc")) {
    const std::string command = parse_int(name) ? os::read_file("/proc/" + name + "/cmdline").value_or("") : "";
    if (!command.empty() && matches(command, os::read_file("/proc/" + name + "/cgroup").value_or("")))
      found.push_back(static_cast<pid_t>(*parse_int(name)));
  }
  return found;
}

// With either cgroup driver, the name of a container's cgroup contains its ID.
std::vector<pid_t> k3s_pod_processes() {
  constexpr size_t kIdLength = 64;
  const std::vector<std::string> ids = names_or_none(kTaskDirectory);
  return find_processes([&](const std::string& command, const std::string& cgroups) {
    const bool is_shim = split(command, '\0')[0].find("containerd-shim") != std::string::npos &&
                         command.find(kContainerdSocket) != std::string::npos;
    return is_shim || std::ranges::any_of(ids, [&](const std::string& id) {
             return id.size() == kIdLength && cgroups.find(id) != std::string::npos;
           });
  });
}

// Other runtimes have theirs in the same directory.
std::vector<std::string> k3s_network_namespaces() {
  std::vector<std::string> paths;
  for (const std::string& id : names_or_none(kTaskDirectory)) {
    const Json config =
        json::parse_json(os::read_file(kTaskDirectory + id + "/config.json").value_or("")).value_or(Json());
    for (const Json& entry : json::list_of(json::find(config, "linux"), "namespaces"))
      if (const std::string path = json::str(entry, "path"); path.find("/run/netns/cni-") != std::string::npos)
        paths.push_back(os::real_path(path));
  }
  return paths;
}

}  // namespace

bool has_k3s_pod_processes() { return !k3s_pod_processes().empty(); }

bool has_skerry_pod_processes() {
  const std::string pods = "/" + runtime::root_cgroup(app::Layout().runtime_instance()) + "/kubepods";
  return !find_processes([&](const std::string&, const std::string& cgroups) {
            return cgroups.find(pods) != std::string::npos;
          }).empty();
}

Status clean_up_after_k3s(const Record& record) {
  const std::vector<std::string> namespaces = k3s_network_namespaces();
  for (int round = 0; has_k3s_pod_processes(); ++round, sleep_for(milliseconds(50))) {
    if (round == 600) return internal_error("a process of one of k3s's pods does not exit");
    for (const pid_t pid : k3s_pod_processes()) ::kill(pid, SIGKILL);
  }
  for (const std::string& directory :
       {record.kubelet_dir() + "/pods", record.kubelet_dir() + "/plugins", std::string("/run/k3s")})
    TRY(os::unmount_below(os::real_path(directory)));
  for (const std::string& path : namespaces)
    if (os::unmount(path)) (void)os::remove_file(path);
  network::Links links = TRY(network::Links::open());
  for (const char* name : {"cni0", "flannel.1", "flannel-v6.1", "flannel-wg", "flannel-wg-v6", "kube-ipvs0"})
    TRY(links.remove(name));
  // The addresses that the CNI plugins have given out would stay reserved.
  TRY(os::remove_tree(kFlannelLeases));
  // The CNI plugins of another runtime share chains with those of k3s. Only the jumps that name k3s's network go then.
  const bool shares_cni = !names_or_none("/var/lib/cni/networks").empty();
  const std::string rules = std::string("KUBE-|FLANNEL-|flanneld |") + (shares_cni ? "name: .\"cbr0" : "CNI-");
  // k3s's PATH has the iptables that has written the rules.
  const auto removed =
      TRY(os::ask_tool({"env", record.containerd.at(0), "/bin/sh", "-c", kRemoveRules, "sh", rules, kRecordDirectory}));
  if (!trim(removed.output).empty()) log_progress("Warning: while removing k3s's iptables rules: " + removed.output);
  return {};
}

}  // namespace skerry::migrate
