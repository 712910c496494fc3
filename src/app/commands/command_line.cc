#include "app/commands/command_line.h"

#include <unistd.h>

#include <cassert>
#include <iostream>

#include "app/commands/command_table.h"
#include "app/commands/exit_error.h"
#include "app/commands/usage.h"
#include "app/config/layout_settings.h"
#include "app/config/proxy_settings.h"
#include "app/config/settings.h"
#include "app/config/tls_settings.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

// A server or an agent reports everything. Other commands share its files, and report only on their own flags.
std::vector<std::string> warnings_to_print(const CommandLine& command, const Options& options) {
  std::vector<std::string> all = options.file_errors();
  for (const std::string& warning : options.warnings())
    if (command.lists_flags || warning.starts_with("--")) all.push_back(warning);
  if (!command.lists_flags) return all;
  for (std::string& strange : strange_variables(options, process_environment())) all.push_back(std::move(strange));
  for (std::string& warning : setting_warnings(options)) all.push_back(std::move(warning));
  return all;
}

// Before the first start makes the data directory look like that of an older installation.
void note_k3s_files(const std::string& command, const Options& options) {
  for (const std::string& notice : options.notices()) LOG_INFO(command, notice);
  if (options.k3s_files() == K3sFiles::kNever) return;
  const auto layout = make_layout(options);
  if (!layout) return;  // the command reports that
  if (const Status recorded = record_k3s_files(layout->data_dir, options.k3s_files()); !recorded)
    LOG_WARN(command, recorded.error().message);
}

std::optional<int> handle_usage_of(const CommandLine& line, const Args& args) {
  const Command* command = find_command(line.name);
  assert(command != nullptr);
  const auto report = [&](const std::string& message, int code) {
    std::cerr << "skerry " << line.name << ": " << message << "\n";
    return code;
  };
  Options options(line.table);
  options.end_flags_after(line.flag_words);
  if (const Status known = options.check_flags(args); !known)
    return report(known.error().message + help_pointer(line.name), 2);
  if (options.help_wanted()) {
    const std::string flags = line.lists_flags ? options.help(Options::Variables::kShown)
                                               : Options(shown_flags(*command)).help(Options::Variables::kHidden);
    std::cout << command_help(*command) << (flags.empty() ? "" : "\n") << flags;
    return 0;
  }
  if (!line.takes_words && !options.rest().empty())
    return report("unexpected argument " + in_quotes(options.rest()[0]) + help_pointer(line.name), 2);
  // Scripts may rely on exit code 1 for a wrong subcommand.
  if (const Status known = check_subcommand(*command, options.rest()); !known) return report(known.error().message, 1);
  return std::nullopt;
}

// The error is also printed, so a failure to save it loses nothing.
Status run_and_save_error(const CommandLine& command, const Options& options) {
  if (!command.lists_flags || !options.has("run-dir")) return command.run(options);
  const Layout layout = layout_of(options);
  (void)os::remove_file(exit_error_file(layout));
  Status result = command.run(options);
  // A second process that was refused the data directory says nothing about the first.
  if (!result && running_process(layout) == ::getpid())
    (void)os::write_file_atomic(exit_error_file(layout), result.error().message, 0600, os::Durability::kProcess);
  return result;
}

}  // namespace

std::optional<int> handle_usage(std::string_view name, const Args& args) {
  const Command* command = find_command(name);
  assert(command != nullptr);
  return handle_usage_of({.name = std::string(name),
                          .table = command->options != nullptr ? command->options() : std::vector<Option>(),
                          .takes_words = true},
                         args);
}

int run_command(const CommandLine& command, const Args& args) {
  if (const auto code = handle_usage_of(command, args)) return *code;
  Options options(command.table);
  if (command.forgives_files) options.forgive_files();
  options.end_flags_after(command.flag_words);
  auto loaded = options.load(args, process_environment());
  if (loaded) loaded = use_proxy_settings(options);
  if (loaded) loaded = use_tls_settings(options);
  if (loaded && command.name == "agent") allow_proxy_for_server(options);
  if (loaded && command.check != nullptr) loaded = command.check(options);
  const Status done = loaded;
  if (!done) {
    std::cerr << "skerry " << command.name << ": " << done.error().message << "\n";
    return 2;
  }
  for (const std::string& warning : warnings_to_print(command, options))
    std::cerr << "skerry " << command.name << ": warning: " << warning << "\n";
  if (command.lists_flags) note_k3s_files(command.name, options);
  if (options.flag("debug")) log::set_level(log::Level::kDebug);
  if (auto result = run_and_save_error(command, options); !result) {
    std::cerr << "skerry " << command.name << ": " << result.error().message << "\n";
    return 1;
  }
  return 0;
}

}  // namespace skerry::app
