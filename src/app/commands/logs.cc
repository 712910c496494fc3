// `skerry logs`.
#include <unistd.h>

#include "app/commands/command_line.h"
#include "app/commands/containers.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/kubelet/log_reader.h"

namespace skerry::app {
namespace {

Status print_log(const Options& options) {
  if (options.rest().size() != 1) return Error(Reason::kBadRequest, "one pod or container, please (see --help)");
  SystemClock clock;
  agent::LogOptions log;
  log.follow = options.flag("follow");
  log.timestamps = options.flag("timestamps");
  if (const std::string tail = options.text("tail"); !tail.empty() && tail != "-1") {
    log.tail_lines = parse_int(tail);
    if (!log.tail_lines || *log.tail_lines < 0)
      return Error(Reason::kBadRequest, "--tail: \"" + tail + "\" is no number of lines");
  }
  if (const std::string since = options.text("since"); !since.empty()) log.since = clock.now() - TRY(parse_age(since));

  auto runtime = TRY(open_containers(options, clock));
  const auto [pod, container] = TRY(choose_container(node_containers(*runtime), options.rest()[0],
                                                     options.text("namespace"), options.text("container")));
  const std::string directory = pod.config.log_directory + "/" + container.config.name;
  uint32_t attempt = container.config.attempt;
  if (options.flag("previous")) {
    if (attempt == 0 || !agent::log_exists(directory, attempt - 1))
      return Error(Reason::kNotFound, "container \"" + container.config.name + "\" has no log of before");
    --attempt;
    log.follow = false;
  }
  return agent::read_log(
      directory, attempt, log, [](std::string_view text) { return os::write_all(STDOUT_FILENO, text).has_value(); },
      [&, id = container.id] {
        auto now = runtime->container(id);
        return now && now->state != runtime::ContainerState::kExited;
      });
}

}  // namespace

int run_logs(const Args& args) {
  return run_command(
      {.name = "logs",
       .table = logs_options(),
       .help = "Prints the log of a container of this node, from its own disk: neither the server nor skerry has to "
               "run.\n\n"
               "Usage: skerry logs [-f] [-p] [-n NAMESPACE] [-c CONTAINER] POD\n\n"
               "POD is a pod's name, NAMESPACE/POD, or the beginning of a container's id (skerry ps).\n\n"
               "  -f, --follow           go on with what is written from now on\n"
               "  -p, --previous         of the container before its last restart\n"
               "      --tail LINES       only so many lines from the end\n"
               "      --since AGE        only what is not older, such as 90s, 5m or 2h\n"
               "      --timestamps       each line begins with its time\n\n"
               "Also: --data-dir, --run-dir and --instance, where the node was started with them.\n",
       .takes_words = true,
       .forgives_files = true,
       .run = print_log},
      args);
}

}  // namespace skerry::app
