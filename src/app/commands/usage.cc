#include "app/commands/usage.h"

#include <algorithm>

#include "lib/base/similar.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

constexpr size_t kHelpWidth = 100;

std::string synopsis_of(const Command& command, const CommandForm& form) {
  std::string out = "skerry " + std::string(command.name);
  for (const std::string_view part : {form.subcommand, form.arguments})
    if (!part.empty()) out += " " + std::string(part);
  return out;
}

std::string alias_remark(std::string_view alias) { return alias.empty() ? "" : " (alias: " + std::string(alias) + ")"; }

bool selects_form(const Args& arguments, const CommandForm& form) {
  if (!form.alias.empty() && !arguments.empty() && arguments[0] == form.alias) return true;
  const std::vector<std::string_view> names = split(form.subcommand, ' ');
  return !form.subcommand.empty() && arguments.size() >= names.size() &&
         std::equal(names.begin(), names.end(), arguments.begin());
}

// Commands of k3s and kubectl that users type out of habit.
std::string equivalent_command_hint(std::string_view name) {
  if (name == "crictl") return " (use `skerry ps`, `skerry logs` or `skerry exec`)";
  if (name == "ctr") return " (use `skerry images`)";
  for (const std::string_view verb : {"get", "describe", "apply", "create", "delete"})
    if (name == verb) return " (did you mean \"kubectl " + std::string(verb) + "\"?)";
  return "";
}

}  // namespace

std::string wrap_help(std::string_view text, std::string_view prefix, size_t width) {
  std::string out;
  for (std::string_view rest : split(text, '\n'))
    while (!rest.empty()) {
      const size_t end = rest.size() <= width ? rest.size() : std::min(rest.rfind(' ', width), rest.size());
      out.append(prefix).append(rest.substr(0, end)).append("\n");
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  return out;
}

std::string command_list() {
  size_t width = 0;
  for (const Command& command : commands())
    if (!command.group.empty()) width = std::max(width, command.name.size());
  std::string out = "Skerry is a Kubernetes distribution for the edge.\n\nUsage: skerry COMMAND [FLAGS]\n";
  std::string_view group;
  for (const Command& command : commands()) {
    if (command.group.empty()) continue;
    if (command.group != group) out += "\n" + std::string(command.group) + ":\n";
    group = command.group;
    out.append("  ").append(command.name).append(width + 2 - command.name.size(), ' ').append(command.help);
    out += alias_remark(command.usage.alias) + "\n";
  }
  return out + help_pointer("COMMAND") + "\n";
}

std::string usage_lines(const Command& command, std::string_view indent) {
  size_t width = 0;
  for (const CommandForm& form : command.usage.forms) width = std::max(width, synopsis_of(command, form).size());
  std::string out;
  for (const CommandForm& form : command.usage.forms) {
    const std::string synopsis = synopsis_of(command, form);
    out.append(indent).append(synopsis);
    if (!form.help.empty()) out.append(width + 2 - synopsis.size(), ' ').append(form.help);
    out += alias_remark(form.alias) + "\n";
  }
  return out;
}

std::string command_help(const Command& command) {
  std::string out =
      std::string(command.help) + alias_remark(command.usage.alias) + ".\n\nUsage:\n" + usage_lines(command, "  ");
  if (!command.usage.notes.empty()) out += "\n" + wrap_help(command.usage.notes, "", kHelpWidth);
  return out;
}

std::vector<Option> own_flags(const Command& command) {
  if (command.options == nullptr) return {};
  std::vector<Option> flags = command.options();
  // The variable tells apart a flag that only shares a setting's name, such as the witness's data-dir.
  for (const Option& setting : all_options())
    std::erase_if(flags,
                  [&](const Option& flag) { return flag.name == setting.name && flag.variable == setting.variable; });
  return flags;
}

std::vector<Option> shown_flags(const Command& command) {
  if (command.options == nullptr) return {};
  std::vector<Option> flags = own_flags(command);
  for (Option& flag : flags) flag.group = "Flags";
  const std::vector<std::string_view> settings = split(command.usage.settings, ' ');
  for (Option option : command.options()) {
    option.group = "Settings, also read from the configuration file";
    if (std::ranges::count(settings, option.name) > 0) flags.push_back(option);
  }
  return flags;
}

std::vector<std::string_view> subcommands_of(const Command& command, std::string_view parent) {
  std::vector<std::string_view> out;
  for (const CommandForm& form : command.usage.forms) {
    const std::vector<std::string_view> names = split(form.subcommand, ' ');
    if (!parent.empty() && (names.size() < 2 || names[0] != parent)) continue;
    const std::string_view name = names[parent.empty() ? 0 : 1];
    if (!name.empty() && std::ranges::count(out, name) == 0) out.push_back(name);
  }
  return out;
}

Status check_subcommand(const Command& command, const Args& arguments) {
  const CommandUsage& accepted = command.usage;
  std::vector<std::string_view> names = subcommands_of(command, "");
  if (names.empty() || accepted.first_argument == FirstArgument::kAnything) return {};
  if (arguments.empty() && accepted.first_argument == FirstArgument::kOptionalSubcommand) return {};
  for (const CommandForm& form : accepted.forms)
    if (selects_form(arguments, form)) return {};

  // If the first argument is known and no form matched, the mistake is in the second level.
  const size_t level = !arguments.empty() && std::ranges::count(names, arguments[0]) > 0 ? 1 : 0;
  if (level == 1) names = subcommands_of(command, arguments[0]);
  const std::string choices = " (available: " + join(Args(names.begin(), names.end()), ", ") + ")";
  std::string problem = "missing subcommand" + choices;
  if (level < arguments.size()) {
    const std::string suggestion = did_you_mean(arguments[level], names);
    problem = "unknown subcommand " + in_quotes(arguments[level]) + (suggestion.empty() ? choices : suggestion);
  }
  return Error(Reason::kBadRequest, problem + help_pointer(command.name));
}

Error wrong_arguments(std::string_view command, const Args& arguments) {
  Args selected, plain;
  if (const Command* found = find_command(command))
    for (const CommandForm& form : found->usage.forms) {
      if (form.subcommand.empty()) plain.push_back(synopsis_of(*found, form));
      else if (selects_form(arguments, form)) selected.push_back(synopsis_of(*found, form));
    }
  return {Reason::kBadRequest, "wrong arguments: expected `" + join(selected.empty() ? plain : selected, "` or `") +
                                   "`" + help_pointer(command)};
}

std::string unknown_command(std::string_view name) {
  std::vector<std::string_view> names;
  for (const Command& command : commands())
    if (!command.group.empty()) names.push_back(command.name);
  for (const Command& command : commands())
    if (!command.usage.alias.empty()) names.push_back(command.usage.alias);
  names.insert(names.end(), {"help", "--help", "--version"});
  const std::string hint = equivalent_command_hint(name);
  return "unknown command " + in_quotes(name) + (hint.empty() ? did_you_mean(name, names) : hint) + help_pointer("");
}

std::string help_pointer(std::string_view command) {
  return "\nRun `skerry " + std::string(command) + (command.empty() ? "" : " ") + "--help` for usage.";
}

}  // namespace skerry::app
