#include "app/commands/reference.h"

#include <algorithm>
#include <iostream>
#include <vector>

#include "app/commands/command_table.h"
#include "app/commands/usage.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

struct SettingGroupNote {
  std::string_view group, note;
  std::string_view page;  // below docs/
};

constexpr SettingGroupNote kSettingGroupNotes[] = {
    {"Upgrades", "", "install/upgrade.md"},
    {"Joining", "", "operate/certificates-and-tokens.md"},
    {"Proxy", "A witness accepts these too.", "install/http-proxy.md"},
    {"TLS", "A witness accepts these too.", "operate/security.md"},
    {"Cluster network",
     "The address ranges are fixed once the cluster exists, except that you can add a second IP family. A new cluster "
     "picks other "
     "ranges if the defaults overlap a network of the host.",
     "networking/pod-network.md"},
    {"Ingress", "", "networking/ingress.md"},
    {"Authentication", "", "operate/users.md"},
    {"Audit log", "", "operate/security.md"},
    {"High availability", "Pass cluster-reset as a flag, for one start.", "install/high-availability.md"},
    {"External etcd", "", "install/external-etcd.md"},
    {"Datastore and snapshots", "", "operate/backup-restore.md"},
    {"Certificates", "", "networking/tls-certificates.md"},
    {"GitOps", "", "gitops/gitops.md"},
    {"Fleet", "Only a hub accepts hub-bind-address and hub-port.", "gitops/fleet.md"},
    {"Node replacement", "These apply to a host that has not joined yet.", "edge/node-replacement.md"},
    {"Images and registries", "", "workloads/images.md"},
};

struct SettingGroup {
  std::string name, note, page;
  std::vector<Option> settings;
};

SettingGroup group_starting_with(const Option& first) {
  SettingGroup group;
  group.name = first.group;
  group.note = "For servers and agents.";
  if (!Options(agent_options()).has(first.name)) group.note = "For servers.";
  else if (!Options(server_options()).has(first.name)) group.note = "For agents.";
  for (const SettingGroupNote& row : kSettingGroupNotes) {
    if (row.group != first.group) continue;
    if (!row.note.empty()) group.note.append(" ").append(row.note);
    group.page = row.page;
  }
  return group;
}

std::vector<SettingGroup> setting_groups() {
  std::vector<SettingGroup> groups;
  for (const Option& option : all_options()) {
    auto group = std::ranges::find_if(groups, [&](const SettingGroup& one) { return one.name == option.group; });
    if (group == groups.end()) group = groups.insert(group, group_starting_with(option));
    group->settings.push_back(option);
  }
  return groups;
}

std::string code_span(std::string_view text) { return text.empty() ? "" : "`" + std::string(text) + "`"; }

std::string reference_cell(std::string_view text) {
  std::string out;
  bool in_code = false;
  for (const char c : text) {
    if (c == '`') in_code = !in_code;
    if (c == '|' || (!in_code && (c == '<' || c == '*'))) out += '\\';
    out += c;
  }
  return "| " + out + (out.empty() ? "" : " ");
}

// `dashes` precedes each name: "--" for flags, and nothing for settings.
std::string reference_table(const std::vector<Option>& options, const std::string& dashes) {
  std::string out = dashes.empty() ? "\n| Setting" : "\n| Flag";
  out += " | Value | Default | Description |\n|---|---|---|---|\n";
  for (const Option& option : options) {
    Args names = {code_span(dashes + std::string(option.name))};
    if (option.letter != 0) names.push_back(code_span(std::string{'-', option.letter}));
    if (!option.variable.empty()) names.push_back(code_span(option.variable));
    if (!option.alias.empty()) names.push_back("alias " + code_span(dashes + std::string(option.alias)));
    const std::string value = std::string(placeholder_of(option)) + (option.type == OptionType::kList ? ",..." : "");
    out += reference_cell(join(names, ", ")) + reference_cell(code_span(value)) +
           reference_cell(code_span(option.fallback)) + reference_cell(option.help) + "|\n";
  }
  return out;
}

std::string command_reference(const Command& command) {
  std::string out = "\n### skerry " + std::string(command.name) + "\n\n" + std::string(command.help) + ".";
  if (!command.usage.alias.empty()) out += " Alias: `skerry " + std::string(command.usage.alias) + "`.";
  if (command.usage.is_service) out += " Its settings are in [Configuration](configuration.md).";
  out += "\n\n" + usage_lines(command, "    ");
  if (!command.usage.notes.empty()) out += "\n" + std::string(command.usage.notes) + "\n";
  if (const std::vector<Option> flags = own_flags(command); !flags.empty()) out += reference_table(flags, "--");
  if (command.usage.settings.empty()) return out;
  Args settings;
  for (const std::string_view name : split(command.usage.settings, ' ')) settings.push_back(code_span(name));
  return out + "\nSettings: " + join(settings, ", ") + ".\n";
}

std::string cli_reference() {
  std::string out;
  std::string_view group;
  for (const Command& command : commands()) {
    if (!command.group.empty() && command.group != group) {
      group = command.group;
      out += "\n## " + std::string(group) + "\n";
    }
    if (!command.usage.forms.empty()) out += command_reference(command);
  }
  return out;
}

std::string configuration_reference() {
  std::string out;
  for (const SettingGroup& group : setting_groups()) {
    out += "\n## " + group.name + "\n\n" + group.note;
    if (!group.page.empty()) out += " See [the guide](../" + group.page + ").";
    out += "\n" + reference_table(group.settings, "");
  }
  return out;
}

std::string example_entry(const Option& option, size_t width) {
  std::string help = std::string(option.help) + ".", value(option.fallback);
  if (option.takes.find_first_of("|=,") != std::string_view::npos) help += " Format: " + std::string(option.takes);
  if (option.type == OptionType::kList) value = "[" + value + "]";
  else if (value.empty() || option.takes == "MODE") value = in_quotes(value);
  return "\n" + wrap_help(help, "# ", width) + "#" + std::string(option.name) + ": " + value + "\n";
}

std::string example_configuration() {
  constexpr size_t kCommentWidth = 118;
  std::string out;
  for (const SettingGroup& group : setting_groups()) {
    out += "\n# ---- " + group.name + " ----\n";
    out += wrap_help(group.note + (group.page.empty() ? "" : " See docs/" + group.page + "."), "# ", kCommentWidth);
    for (const Option& option : group.settings)
      if (option.name != "config") out += example_entry(option, kCommentWidth);
  }
  return out;
}

constexpr GeneratedFile kGeneratedFiles[] = {
    {"docs/reference/cli.md", cli_reference},
    {"docs/reference/configuration.md", configuration_reference},
    {"config/config.yaml", example_configuration},
};

}  // namespace

std::span<const GeneratedFile> generated_files() { return kGeneratedFiles; }

int run_reference(const Args& args) {
  Args paths;
  for (const GeneratedFile& file : generated_files()) {
    if (args.size() == 1 && args[0] == file.path) {
      std::cout << file.generate() << std::flush;
      return std::cout.good() ? 0 : 1;
    }
    paths.emplace_back(file.path);
  }
  std::cerr << "skerry __reference: expected one of " << join(paths, ", ") << "\n";
  return 2;
}

}  // namespace skerry::app
