// `skerry ps`.
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/containers.h"
#include "app/config/layout_settings.h"

namespace skerry::app {
namespace {

Status print_containers(const Options& options) {
  SystemClock clock;
  auto runtime = TRY(open_containers(options, clock));
  auto all = node_containers(*runtime);
  const std::string ns = options.text("namespace");
  std::erase_if(all, [&](auto& c) {
    return (!ns.empty() && c.pod.config.pod_namespace != ns) ||
           (!options.flag("all") && c.container.state != runtime::ContainerState::kRunning);
  });
  if (options.text("output") == "json") {
    std::cout << ps_json(all).dump(2, ' ', false, Json::error_handler_t::replace) << "\n";
  } else {
    std::cout << ps_table(all, clock.now()) << std::flush;
  }
  if (running_process(layout_of(options)) == 0)
    std::cerr << "skerry ps: skerry is not running on this host; its containers keep running\n";
  return {};
}

}  // namespace

int run_ps(const Args& args) {
  return run_command({.name = "ps", .table = ps_options(), .forgives_files = true, .run = print_containers}, args);
}

}  // namespace skerry::app
