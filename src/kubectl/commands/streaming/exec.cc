// `kubectl exec`: runs a command in a container.
#include <unistd.h>

#include "kubectl/commands/select.h"
#include "kubectl/commands/streaming/attach.h"
#include "kubectl/commands/streaming/commands.h"
#include "kubectl/commands/streaming/pods.h"
#include "kubectl/commands/streaming/remote.h"
#include "lib/base/terminal_text.h"

namespace skerry::kubectl {
namespace {

std::vector<Flag> flags_exec() {
  using enum FlagType;
  return std::vector<Flag>{
             {"container", 'c', kString, "",
              "Which container of the pod. Default: the one that the annotation "
              "kubectl.kubernetes.io/default-container names, or else the first."},
             {"filename", 'f', kStrings, "", "Manifest that names the pod or workload."},
             {"quiet", 'q', kBool, "false", "Leave out kubectl's own notices."},
             {"stdin", 'i', kBool, "false", "Connect standard input to the process."},
             {"tty", 't', kBool, "false", "Use a terminal. Needs --stdin."},
         } +
         std::vector<Flag>{pod_timeout_flag("1m0s")};
}

Result<int> run_exec(Session& session) {
  const Flags& f = session.flags;
  const auto& words = session.words();
  auto filenames = f.list("filename");
  std::string resource;
  std::vector<std::string> command;
  int dash = f.words_before_dash();
  if (!words.empty() && dash != 0) resource = words[0];
  if (dash > -1) {
    command.assign(words.begin() + dash, words.end());
  } else if (words.size() > 1 || (!words.empty() && !filenames.empty())) {
    return usage_error("exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead");
  }
  auto timeout = TRY(pod_timeout_of(session));
  if (resource.empty() && filenames.empty()) return plain_error("pod, type/name or --filename must be specified");
  if (command.empty()) return plain_error("you must specify at least one command for the container");

  bool quiet = f.boolean("quiet");
  Target target = TRY(target_of(session, resource, filenames, "cannot exec into multiple objects at a time"));
  Json pod = TRY(pod_of(session, target, timeout, PodOrder::kActive));
  std::string phase = json::str(pod, {"status", "phase"});
  if (phase == "Succeeded" || phase == "Failed") {
    return plain_error("cannot exec into a container in a completed pod; current phase is " + phase);
  }
  const Json* container = TRY(container_or_default(session, pod, f.text("container"), quiet));
  TerminalChoice terminal = choose_terminal(session, f.boolean("stdin"), f.boolean("tty"), quiet);
  RemoteCommand remote;
  remote.path = pod_path(pod, "exec");
  remote.query.emplace_back("container", json::str(*container, "name"));
  for (const std::string& word : command) remote.query.emplace_back("command", word);
  remote.tty = terminal.tty;
  remote.in_fd = terminal.in ? STDIN_FILENO : -1;
  remote.terminal_fd = STDIN_FILENO;
  remote.on_out = writer_to(unescaped(session.out));
  remote.on_err = writer_to(unescaped(session.err));
  return finish_remote(session, TRY(run_remote(session, remote)));
}

}  // namespace

const Command kExec{
    .use = "exec (POD | TYPE/NAME) [-c CONTAINER] [flags] -- COMMAND [args...]",
    .brief = "Run a program inside a running container",
    .text = "",
    .examples =
        "  # Read a file in the pod \"till\"; the program and its flags follow the two dashes\n"
        "  kubectl exec till -- head -n 3 /data/prices.csv\n\n"
        "  # Open a shell in its container \"db\"\n"
        "  kubectl exec till -c db -it -- sh\n\n"
        "  # Let kubectl choose a pod of a deployment or Service\n"
        "  kubectl exec deployment/web -- env\n"
        "  kubectl exec service/web -- env\n",
    .flags = flags_exec,
    .run = run_exec,
};

}  // namespace skerry::kubectl
