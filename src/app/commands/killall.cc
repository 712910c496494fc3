// `skerry killall`: ends every pod of this node and takes down what was set up for them, also when skerry is broken.
#include <unistd.h>

#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/take_down.h"

namespace skerry::app {

int run_killall(const Args& args) {
  // --help counts even in the place of a flag's value, because this command is destructive.
  if (const auto code = handle_usage("killall", wants_help(args) ? Args{"--help"} : args)) return *code;
  auto found = find_targets(args);
  if (!found) {
    std::cerr << "skerry killall: " << found.error().message << "\n";
    return 2;
  }
  if (geteuid() != 0) {
    std::cerr << "skerry killall: this needs root. Run it with sudo\n";
    return 1;
  }
  Complaints complaints;
  for (const Target& target : found->targets) {
    if (!target.settings.complaint.empty())
      std::cerr << "skerry killall: " << target.settings.complaint
                << "; continuing with the settings that are readable\n";
    take_down(target, complaints);
  }
  return finish("killall", complaints);
}

}  // namespace skerry::app
