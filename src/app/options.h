// Options: the settings of a command, from flags, SKERRY_* variables and configuration files.
//
// One table per command says what there is; help text, parsing, completion and the check of configuration files all
// follow from it. Later wins: defaults, /etc/skerry/config.yaml, config.yaml.d/*.yaml in name order, environment,
// flags. In a drop-in `name+:` appends to a list instead of replacing it. Names are those of k3s where k3s has them.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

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
};
// Its environment variable.
std::string variable_of(const Option& option);
// The words it may be; none if it may be anything.
std::vector<std::string_view> choices_of(const Option& option);

class Options {
 public:
  explicit Options(std::vector<Option> table);

  // Reads all sources. `args` are those after the command's name; anything that is no flag goes to rest().
  // `environment` is usually environ as a map. Errors name the file and line, the variable or the flag.
  Status load(const std::vector<std::string>& args, const std::map<std::string, std::string>& environment);
  // For commands that must work whatever the configuration files hold: what is wrong in those is left out, and what
  // load() would have said is kept in file_errors(). Before load().
  void forgive_files() { forgiving_ = true; }
  // What follows this many words belongs to rest(), flags included: the command line of something else. Before load().
  void end_flags_after(size_t words) { flag_words_ = words; }
  const std::vector<std::string>& file_errors() const { return file_errors_; }

  std::string text(std::string_view name) const;
  bool flag(std::string_view name) const;
  int64_t number(std::string_view name) const;
  std::chrono::milliseconds duration(std::string_view name) const;  // of one that takes "DURATION"
  std::vector<std::string> list(std::string_view name) const;
  bool given(std::string_view name) const;                                 // by any source but the default
  bool has(std::string_view name) const { return find(name) != nullptr; }  // does this command know it?
  // Where its value comes from, for messages: "/etc/skerry/config.yaml:3", "SKERRY_TOKEN", "--token"; "" for the
  // default.
  std::string source(std::string_view name) const;
  const std::vector<std::string>& rest() const { return rest_; }
  bool help_wanted() const { return help_; }

  // The flags under their headings, for --help.
  std::string help() const;

 private:
  struct Value {
    std::vector<std::string> values;
    std::string source;
  };
  const Option* find(std::string_view name) const;
  Status set(const Option& option, const std::vector<std::string>& values, const std::string& source, bool append);
  Status load_file(const std::string& path, bool required);
  Status pass(Status status);  // keeps it, where files are forgiven

  std::vector<Option> table_;
  std::map<std::string, Value, std::less<>> values_;
  std::vector<std::string> rest_, file_errors_;
  bool help_ = false, forgiving_ = false;
  size_t flag_words_ = SIZE_MAX;
};

// The tables of `skerry server`, `agent` and `hub`.
std::vector<Option> server_options();
std::vector<Option> agent_options();
std::vector<Option> hub_options();
std::vector<Option> proxy_options();  // part of each of them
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
// SKERRY_* variables that this command does not read, each with what may have been meant: one that is spelt wrongly
// would be silently without effect.
std::vector<std::string> strange_variables(const Options& options,
                                           const std::map<std::string, std::string>& environment);

}  // namespace skerry::app
