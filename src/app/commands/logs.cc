// `skerry logs`.
#include <unistd.h>

#include "app/commands/command_line.h"
#include "app/commands/containers.h"
#include "app/commands/usage.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "node/kubelet/log_reader.h"

namespace skerry::app {
namespace {

Status print_log(const Options& options) {
  if (options.rest().size() != 1) return wrong_arguments("logs", options.rest());
  SystemClock clock;
  agent::LogOptions log;
  log.follow = options.flag("follow");
  log.timestamps = options.flag("timestamps");
  if (const std::string tail = options.text("tail"); !tail.empty() && tail != "-1") {
    log.tail_lines = parse_int(tail);
    if (!log.tail_lines || *log.tail_lines < 0)
      return Error(Reason::kBadRequest, "--tail: \"" + tail + "\" is not a number of lines");
  }
  if (const std::string since = options.text("since"); !since.empty()) log.since = clock.now() - TRY(parse_age(since));

  auto runtime = TRY(open_containers(options, clock));
  const auto [pod, container] = TRY(choose_container(node_containers(*runtime), options.rest()[0],
                                                     options.text("namespace"), options.text("container")));
  const std::string directory = pod.config.log_directory + "/" + container.config.name;
  uint32_t attempt = container.config.attempt;
  if (options.flag("previous")) {
    if (attempt == 0 || !agent::log_exists(directory, attempt - 1))
      return Error(Reason::kNotFound, "container \"" + container.config.name +
                                          "\" has no previous log. Omit --previous for the current one");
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
      {.name = "logs", .table = logs_options(), .takes_words = true, .forgives_files = true, .run = print_log}, args);
}

}  // namespace skerry::app
