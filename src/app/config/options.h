// Options: the settings of a command, from flags, SKERRY_* variables and configuration files.
//
// One table per command says what there is; help text, parsing, completion and the check of configuration files all
// follow from it. Later wins: defaults, /etc/skerry/config.yaml, config.yaml.d/*.yaml in name order, environment,
// flags. In a drop-in `name+:` appends to a list instead of replacing it. Names are those of k3s where k3s has them.
// k3s's other flags, its K3S_* variables and its files are translated (options_k3s.cc, k3s_table.h).
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "app/config/k3s_files.h"
#include "app/config/k3s_settings.h"
#include "lib/base/result.h"

namespace skerry::app {

enum class OptionType { kString, kBool, kInt, kList };

struct Option {
  std::string_view name;  // "data-dir"
  char letter;            // 'd', or 0
  OptionType type;
  std::string_view fallback;  // default, as text
  std::string_view group;     // heading in --help
  std::string_view help;
  // What its value is, for --help and completion: "FILE", "DIR", "PORT", or the words it may be: "auto|ebpf|nftables".
  // Words, ports (0 to 65535) and durations ("40s", "1m30s") are checked.
  std::string_view takes = "";
  std::string_view variable = "";  // environment variable if not SKERRY_<NAME>
  std::string_view alias = "";     // an earlier name, accepted as a flag, a key and a variable
};
// The group of k3s's flags, which are in no command's table.
inline constexpr std::string_view kK3sGroup = "k3s";
// The source of the settings that a machine has from its hub. All its own settings override those.
inline constexpr std::string_view kFromHub = "settings from the hub";
// Its environment variable.
std::string variable_of(const Option& option);
// The option under its alias, for the places that list both names. It must have an alias.
Option alias_of(const Option& option);
// What the help shows for its value, such as "FILE" or "N". Empty for a switch.
std::string_view placeholder_of(const Option& option);
// The words it may be; none if it may be anything.
std::vector<std::string_view> choices_of(const Option& option);

class Options {
 public:
  explicit Options(std::vector<Option> table);

  // Reads all sources. `args` are those after the command's name; anything that is no flag goes to rest().
  // `environment` is usually environ as a map. Errors name the file and line, the variable or the flag.
  Status load(const std::vector<std::string>& args, const std::map<std::string, std::string>& environment);
  // Instead of load(): checks only that the flags exist and have values, and sets rest() and help_wanted().
  Status check_flags(const std::vector<std::string>& args);
  // For commands that must work whatever the configuration files hold: what is wrong in those is left out, and what
  // load() would have said is kept in file_errors(). Before load().
  void forgive_files() { forgiving_ = true; }
  // What follows this many words belongs to rest(), flags included: the command line of something else. Before load().
  void end_flags_after(size_t words) { flag_words_ = words; }
  // Uses this JSON object in place of the settings from the hub that the data directory has. Before load().
  void use_hub_settings(std::string settings) { hub_settings_ = std::move(settings); }
  const std::vector<std::string>& file_errors() const { return state_.file_errors; }
  // What was accepted but has no effect, with the reason.
  const std::vector<std::string>& warnings() const { return state_.warnings; }
  // Which of k3s's files are in use.
  const std::vector<std::string>& notices() const { return state_.notices; }
  // The configuration files that were read.
  const std::vector<std::string>& files() const { return state_.files; }
  // What a server or an agent has to record in its data directory.
  K3sFiles k3s_files() const { return k3s_files_; }

  std::string text(std::string_view name) const;
  bool flag(std::string_view name) const;
  int64_t number(std::string_view name) const;
  size_t count(std::string_view name) const;  // At most INT32_MAX, so that it does not wrap on 32-bit ARM.
  std::chrono::milliseconds duration(std::string_view name) const;  // of one that takes "DURATION"
  std::vector<std::string> list(std::string_view name) const;
  bool given(std::string_view name) const;  // by any source but the default
  // For a flag without which a command acts on more, so that an unset shell variable does not pass for its absence.
  Status check_not_empty(std::string_view name) const;
  bool has(std::string_view name) const { return find(name) != nullptr; }  // does this command know it?
  // Where its value comes from, for messages: "/etc/skerry/config.yaml:3", "SKERRY_TOKEN", "--token"; "" for the
  // default.
  std::string source(std::string_view name) const;
  const std::vector<std::string>& rest() const { return rest_; }
  bool help_wanted() const { return help_; }

  // The flags under their headings, for --help.
  enum class Variables { kShown, kHidden };
  std::string help(Variables variables) const;

 private:
  using Environment = std::map<std::string, std::string>;
  using Flags = std::vector<std::pair<const Option*, std::string>>;
  enum class FileOwner { kSkerry, kK3s };
  struct Value {
    std::vector<std::string> values;
    std::string source;
    size_t layer = 0;
  };
  // What has been read so far.
  struct State {
    std::map<std::string, Value, std::less<>> values;
    std::vector<GivenValue> k3s_flags;
    std::vector<std::string> files, file_errors, warnings, notices;
    size_t layer = 0;       // of what is being read
    size_t k3s_layers = 0;  // so many of the lowest are k3s's files
  };

  const Option* find(std::string_view name) const;
  const Option* find_flag(std::string_view flag) const;
  std::vector<std::string_view> names() const;
  std::string hint(std::string_view name) const;
  Status set(const Option& option, const std::vector<std::string>& values, const std::string& source, bool append);
  Status pass(Status status);  // keeps it, where files are forgiven
  Result<Flags> parse_flags(std::vector<std::string> args);
  Status load_own_files(const Flags& flags, const Environment& environment);
  Status load_variables(const Environment& environment);
  Status load_flags(const Flags& flags);

  // options_file.cc
  Status load_files(const std::string& path, bool required, FileOwner owner);  // with its drop-ins
  Status load_file(const std::string& path, bool required, FileOwner owner);
  // Null if the key is skipped with a warning.
  Result<const Option*> option_of_key(const std::string& name, const std::string& where, FileOwner owner);
  Status skip_empty(const Option& option, const std::string& where);
  Status set_from_file(const Option& option, std::vector<std::string> values, const std::string& where, bool append);

  // options_k3s.cc
  std::span<const Option> k3s_table() const;  // empty for commands that do not read a node's settings
  const Option* find_with_k3s(std::string_view name) const;
  Status load_k3s_variables(const Environment& environment);
  std::string choose_k3s_config(const Environment& environment, bool has_own_settings);  // "": none is read
  void choose_k3s_registries();
  Status apply_k3s_assignment(const K3sTranslation::Assignment& assignment);
  void drop_incomplete_audit_arguments(const K3sTranslation& translation);
  void correct_k3s_values();
  Status translate_k3s();

  // options_hub.cc
  Status load_hub_settings();

  std::vector<Option> table_;
  std::string hub_settings_;
  State state_;
  K3sFiles k3s_files_ = K3sFiles::kNever;
  std::vector<std::string> rest_;
  bool help_ = false, forgiving_ = false;
  size_t flag_words_ = SIZE_MAX;
};

// The tables of `skerry server`, `agent` and `hub`.
std::vector<Option> server_options();
std::vector<Option> agent_options();
std::vector<Option> hub_options();
std::vector<Option> connection_options();  // part of each of them
// All: for commands that read the configuration of whichever runs here.
std::vector<Option> all_options();
// all_options() and what the command takes beside them.
std::vector<Option> rollout_options();
std::vector<Option> policy_options();
std::vector<Option> snapshot_options();
std::vector<Option> backup_options();
std::vector<Option> check_config_options();
std::vector<Option> datastore_options();
std::vector<Option> token_options();
std::vector<Option> certificate_options();
std::vector<Option> swap_options();
std::vector<Option> witness_options();
std::vector<Option> member_options();
std::vector<Option> hub_command_options();
std::vector<Option> site_command_options();
std::vector<Option> ui_options();
std::vector<Option> upgrade_options();
std::vector<Option> support_bundle_options();
std::vector<Option> gitops_options();
std::vector<Option> api_options();

std::map<std::string, std::string> process_environment();
// SKERRY_* and K3S_* variables that this command does not read, each with what may have been meant: one that is spelt
// wrongly would be silently without effect.
std::vector<std::string> strange_variables(const Options& options,
                                           const std::map<std::string, std::string>& environment);

}  // namespace skerry::app
