// `skerry kubectl`, and the executable under the name kubectl.
#include <iostream>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "app/commands/commands.h"
#include "app/config/layout_settings.h"
#include "app/config/options.h"
#include "kube/kubeconfig/environment.h"
#include "kubectl/commands/main.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// On a node without a kubeconfig kubectl asks the node itself (local_api.h), unless it is told of a server: what stands
// in this variable is the last thing kubectl turns to. So whether the node answers is no concern of ours here.
void offer_local_api() {
  constexpr const char* kLastResort = "KUBERNETES_MASTER";
  const auto environment = kubeconfig::Environment::of_process();
  if (::geteuid() != 0 || std::getenv(kLastResort) || ::access(environment.node_kubeconfig.c_str(), F_OK) == 0) return;
  Options options(all_options());
  options.forgive_files();
  if (!options.load({}, process_environment())) return;
  const Layout layout = layout_of(options);
  const bool is_node = ::access(layout.agent_dir().c_str(), F_OK) == 0;
  if (!is_node && ::access(layout.api_socket().c_str(), F_OK) != 0) return;
  ::setenv(kLastResort, ("unix://" + layout.api_socket()).c_str(), 0);
}

// After a failure: if who names no other server has asked this machine's own, and that does not serve, why not.
void tell_of_own_server(const Args& args) {
  const auto environment = kubeconfig::Environment::of_process();
  const auto names_server = [](const std::string& arg) {
    return arg.starts_with("--kubeconfig") || arg.starts_with("--server") || arg.starts_with("-s") ||
           arg.starts_with("--context");
  };
  if (::geteuid() != 0 || !environment.get("KUBECONFIG").empty() ||
      std::any_of(args.begin(), args.end(), names_server) ||
      ::access((environment.get("HOME") + "/.kube/config").c_str(), F_OK) == 0 ||
      ::access(environment.node_kubeconfig.c_str(), F_OK) != 0)
    return;
  Options options(all_options());
  options.forgive_files();
  if (!options.load({}, process_environment())) return;
  const Layout layout = layout_of(options);
  if (running_process(layout) == 0)
    std::cerr << "skerry is not running on this host. For the cause, see `systemctl status skerry` and `journalctl -u "
                 "skerry`\n";
  else if (auto trouble = os::read_file(layout.trouble_file()))
    std::cerr << "this host's API server is unavailable: " << escape_for_terminal(trim(*trouble)) << "\n";
}

// --local means this node; but behind a command that has a flag of that name (set, patch, label) it means that one.
Args with_local_server(Args args) {
  const auto end = std::find(args.begin(), args.end(), "--"), flag = std::find(args.begin(), end, "--local");
  if (flag == end) return args;
  const kubectl::Command* command = kubectl::find_command({args.begin(), flag}, "kubectl").command;
  if (command != nullptr && command->flags != nullptr)
    for (const kubectl::Flag& own : command->flags())
      if (own.name == "local") return args;
  Options options(all_options());
  options.forgive_files();
  (void)options.load({}, process_environment());
  Layout layout = layout_of(options);
  layout.run_dir = absolute_folder(options.text("run-dir"));  // A node runs as root, whoever owns its data directory.
  *flag = "--server=unix://" + (::geteuid() == 0 ? layout.api_socket() : layout.public_socket());
  return args;
}

}  // namespace

int run_kubectl(const Args& given) {
  const Args args = with_local_server(given);
  offer_local_api();
  std::ios::sync_with_stdio(false);
  const int code = kubectl::run_kubectl(args, {std::cin, std::cout, std::cerr});
  if (code != 0) tell_of_own_server(args);
  return code;
}

}  // namespace skerry::app
