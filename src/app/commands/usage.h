// Help texts and usage errors, built from the command table. Nothing here prints or runs anything.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "app/commands/command_table.h"
#include "lib/base/result.h"

namespace skerry::app {

// The text of `skerry --help`.
std::string command_list();
// The text of `skerry COMMAND --help`, up to its flags.
std::string command_help(const Command& command);
// One aligned line for each form of the command.
std::string usage_lines(const Command& command, std::string_view indent);
// The flags that are not settings of a server or an agent.
std::vector<Option> own_flags(const Command& command);
// own_flags() and the settings that matter to the command.
std::vector<Option> shown_flags(const Command& command);
// Breaks each line of `text` at spaces, and starts each resulting line with `prefix`.
std::string wrap_help(std::string_view text, std::string_view prefix, size_t width);

// The subcommands that may follow `parent`, which is empty for the first level. Aliases are not included.
std::vector<std::string_view> subcommands_of(const Command& command, std::string_view parent);
// Fails if the subcommand among the positional `arguments` is missing or unknown.
Status check_subcommand(const Command& command, const Args& arguments);
// The error for a valid subcommand with the wrong arguments. It shows that subcommand's usage.
Error wrong_arguments(std::string_view command, const Args& arguments);
// The message for a name that find_command() does not know.
std::string unknown_command(std::string_view name);
// The last line of every usage error, with a newline before it.
std::string help_pointer(std::string_view command);

}  // namespace skerry::app
