// The commands of the executable. Help, usage errors, completion and docs/reference/cli.md all come from this table.
// After a change, run `make docs`.
#pragma once

#include <string_view>
#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"

namespace skerry::app {

// One way to call a command, shown as one usage line.
struct CommandForm {
  std::string_view subcommand;  // "list", "token create", or empty for the command by itself
  std::string_view arguments;   // "NAME [FILE]"
  std::string_view help{};
  std::string_view alias{};  // another name of the subcommand, which the command's own code must accept too
};

// What may follow the name of a command that has subcommands.
enum class FirstArgument { kSubcommand, kOptionalSubcommand, kAnything };

struct CommandUsage {
  std::vector<CommandForm> forms{};
  std::string_view notes{};  // paragraphs, one per line
  // Commands accept all settings of a server or an agent. These, separated by spaces, are the ones that the help shows.
  std::string_view settings{};
  FirstArgument first_argument = FirstArgument::kSubcommand;
  std::string_view alias{};  // another name of the command
  // The command runs a service, so its settings are documented in configuration.md.
  bool is_service = false;
};

struct Command {
  std::string_view name;
  std::string_view group;  // heading in `skerry --help`; empty for a command that is not listed
  int (*run)(const Args&);
  std::string_view help;
  std::vector<Option> (*options)() = nullptr;  // null if it has no flags
  CommandUsage usage{};
};

const std::vector<Command>& commands();
// By name or alias. Null if there is none.
const Command* find_command(std::string_view name);

}  // namespace skerry::app
