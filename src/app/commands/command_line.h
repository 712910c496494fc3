// CommandLine: what all subcommands with settings share: reading them, --help, errors, the exit code.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"
#include "lib/base/result.h"

namespace skerry::app {

struct CommandLine {
  std::string name;  // as in the command table, which has its help
  std::vector<Option> table;
  bool lists_flags = false;      // server and agent: --help ends with the table, and all SKERRY_* are meant for them
  bool takes_words = false;      // words that are no flags are welcome
  size_t flag_words = SIZE_MAX;  // after so many words the rest is another program's command line
  bool forgives_files = false;   // runs whatever the configuration files hold; what is wrong there is a warning
  Status (*check)(const Options& options) = nullptr;  // of the settings together; may be null
  Status (*run)(const Options& options) = nullptr;
};

// 0; 1 if it failed; 2 if it was called wrongly. Errors go to stderr as "skerry <name>: ...".
int run_command(const CommandLine& command, const Args& args);
// The same for a command that runs a server.
int run_as_server(std::string name, std::vector<Option> table, const Args& args);
// The first step of run_command(), for commands that read their arguments themselves. It prints the help, or reports an
// unknown flag or subcommand, and returns the exit code. It returns nothing if the command should run.
std::optional<int> handle_usage(std::string_view name, const Args& args);

}  // namespace skerry::app
