#include "app/commands/history.h"

#include <iostream>

#include "app/commands/usage.h"
#include "kubectl/commands/main.h"
#include "kubectl/commands/read/history.h"
#include "lib/base/similar.h"
#include "lib/base/terminal_text.h"

namespace skerry::app {
namespace {

// The commands take kubectl's flags, but report a wrong one as Skerry's other commands do.
int run_history_command(const kubectl::Command& command, const std::string& name, const Args& args) {
  constexpr std::string_view kUnknown = "unknown flag: ";
  const std::vector<kubectl::Flag> table = kubectl::all_flags(command);
  const Status parsed = kubectl::Flags(table).parse(args);
  if (parsed) return kubectl::run_found({&command, "skerry " + name, args, ""}, {std::cin, std::cout, std::cerr});

  std::string message = parsed.error().message;
  if (message.starts_with(kUnknown)) {
    const std::string given = message.substr(kUnknown.size());
    std::vector<std::string> names;
    names.reserve(table.size());
    for (const kubectl::Flag& flag : table) names.push_back("--" + std::string(flag.name));
    message = "unknown flag " + given + did_you_mean(given, {names.begin(), names.end()});
  }
  std::cerr << "skerry " << name << ": " << escape_for_terminal(message) << help_pointer(name) << "\n";
  return 2;
}

}  // namespace

int run_history(const Args& args) { return run_history_command(kubectl::kHistory, "history", args); }

int run_hub_history(const Args& args) { return run_history_command(kubectl::kSiteHistory, "hub history", args); }

}  // namespace skerry::app
