#include "app/config/options.h"

#include <algorithm>
#include <set>

#include "app/config/k3s_table.h"
#include "lib/base/duration.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"

extern char** environ;

namespace skerry::app {
namespace {

constexpr std::chrono::nanoseconds kShortest = std::chrono::milliseconds(100), kLongest = std::chrono::hours(24);

Error usage(std::string message) { return {Reason::kBadRequest, std::move(message)}; }

std::optional<bool> parse_switch(std::string_view v) {
  std::string s = to_lower(v);
  if (s == "true" || s == "1" || s == "yes" || s == "on") return true;
  if (s == "false" || s == "0" || s == "no" || s == "off") return false;
  return std::nullopt;
}

// What a setting wants, as a sentence goes on: "https-listen-port must be a number, not ...".
std::string complaint(const Option& o, const std::string& value) {
  std::string not_this = ", not \"" + value + "\"";
  if (o.type == OptionType::kBool && !parse_switch(value)) return " must be true or false" + not_this;
  if (o.type == OptionType::kInt) {
    auto number = parse_int(value);
    if (!number) return " must be a number" + not_this;
    if (o.takes == "PORT" && (*number < 0 || *number > 65535)) return " must be a port from 0 to 65535" + not_this;
    if (*number < 0) return " must be 0 or greater" + not_this;
  }
  if (o.takes == "TTL" && parse_duration(value).value_or(-kShortest).count() < 0)
    return " must be a duration such as 2m or 0s" + not_this;
  if (o.takes == "DURATION") {
    auto time = parse_duration(value);
    if (!time || *time < kShortest || *time > kLongest)
      return " must be a duration from 100ms to 24h, such as 40s" + not_this;
  }
  // Where there is a default, there has to be one.
  if (o.takes == "DIR" && value.empty() && !o.fallback.empty()) return " must be a directory" + not_this;
  auto words = choices_of(o);
  if (!words.empty() && std::find(words.begin(), words.end(), value) == words.end()) {
    std::string all;
    for (size_t i = 0; i < words.size(); ++i)
      all += (i == 0 ? " must be " : i + 1 == words.size() ? " or " : ", ") + std::string(words[i]);
    return all + not_this;
  }
  return "";
}

std::string flag_help_line(const Option& option, std::string_view help, Options::Variables variables) {
  constexpr size_t kColumn = 42;
  std::string line = option.letter != 0 ? std::string("  -") + option.letter + ", --" : "      --";
  line += option.name;
  if (option.type != OptionType::kBool) line.append(" ").append(placeholder_of(option));
  line += line.size() < kColumn ? std::string(kColumn - line.size(), ' ') : "\n" + std::string(kColumn, ' ');
  line += help;
  if (option.type == OptionType::kList) line += " (repeatable)";
  if (!option.fallback.empty() && option.fallback != "false") line += " [" + std::string(option.fallback) + "]";
  if (variables == Options::Variables::kShown) line += " ($" + variable_of(option) + ")";
  return line + "\n";
}

}  // namespace

std::string variable_of(const Option& o) {
  if (!o.variable.empty()) return std::string(o.variable);
  std::string out = "SKERRY_";
  for (char c : o.name) out += c == '-' ? '_' : static_cast<char>(std::toupper(c));
  return out;
}

Option alias_of(const Option& option) { return {option.alias, 0, option.type, "", option.group, "", option.takes}; }

std::string_view placeholder_of(const Option& option) {
  if (option.type == OptionType::kBool) return "";
  if (!option.takes.empty()) return option.takes;
  return option.type == OptionType::kInt ? "N" : "TEXT";
}

std::vector<std::string_view> choices_of(const Option& o) {
  return o.takes.find('|') == std::string_view::npos ? std::vector<std::string_view>() : split(o.takes, '|');
}

Options::Options(std::vector<Option> table) : table_(std::move(table)) {}

const Option* Options::find(std::string_view name) const {
  // As k3s calls them.
  if (name.starts_with("etcd-snapshot-") || name.starts_with("etcd-s3") || name == "etcd-disable-snapshots")
    name.remove_prefix(5);
  for (auto& o : table_)
    if (o.name == name || (!name.empty() && o.alias == name)) return &o;
  return nullptr;
}

// "--name", "-n", or "-name" as Go programs accept it.
const Option* Options::find_flag(std::string_view flag) const {
  if (flag.size() > 2) return find_with_k3s(flag.substr(flag.starts_with("--") ? 2 : 1));
  for (std::span<const Option> table : {std::span<const Option>(table_), k3s_table()})
    for (const Option& option : table)
      if (flag.size() == 2 && option.letter == flag[1]) return &option;
  return nullptr;
}

std::vector<std::string_view> Options::names() const {
  std::vector<std::string_view> all;
  for (const Option& option : table_) all.push_back(option.name);
  for (const Option& option : table_)
    if (!option.alias.empty()) all.push_back(option.alias);
  for (const Option& option : k3s_table()) all.push_back(option.name);
  return all;
}

// What else somebody may have meant by a name that there is not, to go on after it.
std::string Options::hint(std::string_view name) const {
  if (name.starts_with("etcd-"))
    if (const std::string_view meant = mistyped(name.substr(5), names());
        !meant.empty() && has("etcd-" + std::string(meant)))
      return " (did you mean \"etcd-" + std::string(meant) + "\"?)";
  return did_you_mean(name, names());
}

Status Options::set(const Option& option, const std::vector<std::string>& values, const std::string& source,
                    bool append) {
  if (option.type != OptionType::kList && values.size() != 1)
    return usage(source + ": " + std::string(option.name) + " takes one value");
  for (auto& value : values)
    if (std::string wrong = complaint(option, value); !wrong.empty())
      return usage(source + ": " + std::string(option.name) + wrong);
  if (option.group == kK3sGroup) {
    if (!append) std::erase_if(state_.k3s_flags, [&](const GivenValue& flag) { return flag.name == option.name; });
    for (std::string value : values) {
      if (option.type == OptionType::kBool) value = parse_switch(value).value_or(false) ? "true" : "false";
      state_.k3s_flags.push_back({std::string(option.name), std::move(value), source, state_.layer});
    }
    return {};
  }
  auto& slot = state_.values[std::string(option.name)];
  if (!append) slot.values.clear();
  slot.values.insert(slot.values.end(), values.begin(), values.end());
  // Servers store and compare this list, and older versions know the component only as on-site.
  if (option.name == "disable") std::ranges::replace(slot.values, std::string("local-changes"), std::string("on-site"));
  slot.source = source;
  slot.layer = state_.layer;
  return {};
}

Status Options::pass(Status status) {
  if (status || !forgiving_) return status;
  state_.file_errors.push_back(status.error().message);
  return {};
}

Result<Options::Flags> Options::parse_flags(std::vector<std::string> args) {
  Flags flags;
  for (size_t i = 0; i < args.size(); ++i) {
    if (rest_.size() >= flag_words_) {
      if (args[i] == "--") ++i;
      rest_.insert(rest_.end(), args.begin() + static_cast<long>(i), args.end());
      break;
    }
    // -it: both letters, if they are switches.
    if (std::string letters = args[i]; letters.size() > 2 && letters[0] == '-' && letters[1] != '-' &&
                                       std::all_of(letters.begin() + 1, letters.end(), [&](char c) {
                                         return std::any_of(table_.begin(), table_.end(), [&](auto& o) {
                                           return o.letter == c && o.type == OptionType::kBool;
                                         });
                                       })) {
      args[i] = std::string("-") + letters[1];
      for (size_t l = 2; l < letters.size(); ++l)
        args.insert(args.begin() + static_cast<long>(i + l - 1), std::string("-") + letters[l]);
    }
    std::string_view a = args[i];
    if (a == "--help" || a == "-h") {
      help_ = true;
      break;
    }
    if (a == "--") {
      rest_.insert(rest_.end(), args.begin() + static_cast<long>(i) + 1, args.end());
      break;
    }
    if (a.size() < 2 || a[0] != '-') {
      rest_.emplace_back(a);
      continue;
    }
    size_t eq = a.find('=');
    std::string_view name = a.substr(0, eq);
    const Option* option = find_flag(name);
    if (option == nullptr) {
      const std::string meant = name.size() > 2 ? hint(name.substr(name.starts_with("--") ? 2 : 1)) : "";
      return usage("unknown flag " + std::string(name) + (meant.empty() ? did_you_mean(name, {"--help"}) : meant));
    }
    std::string value;
    if (eq != std::string_view::npos) {
      value = std::string(a.substr(eq + 1));
    } else if (option->type == OptionType::kBool) {
      value = "true";
      if (i + 1 < args.size() && args[i + 1] == "false")
        return usage(std::string(name) + " takes no separate value. Write " + std::string(name) + "=false");
      // "--cluster-init true", which k3s tolerates.
      if (i + 1 < args.size() && args[i + 1] == "true" &&
          (option->group == kK3sGroup || Options(server_options()).has(option->name)))
        ++i;
    } else {
      if (i + 1 >= args.size()) return usage(std::string(name) + " needs a value");
      value = args[++i];
    }
    flags.emplace_back(option, std::move(value));
  }
  return flags;
}

Status Options::check_not_empty(std::string_view name) const {
  if (given(name) && text(name).empty()) return usage("--" + std::string(name) + " needs a value");
  return {};
}

Status Options::check_flags(const std::vector<std::string>& args) {
  if (const auto flags = parse_flags(args); !flags) return flags.error();
  return {};
}

Status Options::load_own_files(const Flags& flags, const Environment& environment) {
  if (!has("config")) return {};
  std::string config = "/etc/skerry/config.yaml";
  bool required = false;
  if (auto it = environment.find("SKERRY_CONFIG_FILE"); it != environment.end()) config = it->second, required = true;
  for (auto& [option, value] : flags)
    if (option->name == "config") config = value, required = true;
  return load_files(config, required, FileOwner::kSkerry);
}

Status Options::load_variables(const Environment& environment) {
  ++state_.layer;
  TRY(load_k3s_variables(environment));
  for (auto& option : table_) {
    std::string variable = variable_of(option);
    auto it = environment.find(variable);
    if (!option.alias.empty() && (it == environment.end() || it->second.empty())) {
      variable = variable_of(alias_of(option));
      it = environment.find(variable);
    }
    if (it == environment.end() || it->second.empty()) continue;
    std::vector<std::string> values;
    if (option.type == OptionType::kList) {
      for (auto part : split(it->second, ',')) values.emplace_back(trim(part));
    } else {
      values.push_back(it->second);
    }
    TRY(set(option, values, variable, false));
  }
  return {};
}

Status Options::load_flags(const Flags& flags) {
  ++state_.layer;
  std::set<std::string_view> seen;
  for (auto& [option, value] : flags) {
    const std::string source = "--" + std::string(option->name);
    const bool is_list = option->type == OptionType::kList, repeated = !seen.insert(option->name).second;
    std::vector<std::string> values{value};
    if (is_listed(option->name, kK3sSplitsValues)) {
      values = comma_items(value);
    } else if (is_list && option->group != kK3sGroup) {
      values.clear();
      for (auto part : split(value, ',')) values.emplace_back(part);
    }
    if (repeated && is_listed(option->name, kK3sJoinsLists) && value != text(option->name))
      state_.warnings.push_back(
          source + " is given more than once, and only the last is used. Separate IPv4 and IPv6 with a comma");
    // k3s adds its flags to the lists in its files.
    const auto before = state_.values.find(option->name);
    const bool as_k3s =
        option->group == kK3sGroup || (before != state_.values.end() && before->second.layer <= state_.k3s_layers);
    TRY(set(*option, values, source, is_list && (repeated || as_k3s)));
  }
  return {};
}

Status Options::load(const std::vector<std::string>& args, const Environment& environment) {
  // Flags are read first, for --config, but applied last.
  const Flags flags = TRY(parse_flags(args));
  if (help_) return {};
  TRY(load_own_files(flags, environment));
  const bool has_own_settings = !state_.values.empty() || !state_.k3s_flags.empty();
  TRY(load_variables(environment));
  TRY(load_flags(flags));
  // Whether k3s's file is read depends on the data directory, which is known only now. It is the lowest layer.
  if (const std::string k3s_config = choose_k3s_config(environment, has_own_settings); !k3s_config.empty()) {
    state_ = {};
    TRY(load_files(k3s_config, k3s_config != kK3sConfigFile, FileOwner::kK3s));
    state_.k3s_layers = state_.layer;
    if (!state_.files.empty()) state_.notices.push_back("using k3s's configuration in " + join(state_.files, ", "));
    TRY(load_own_files(flags, environment));
    TRY(load_variables(environment));
    TRY(load_flags(flags));
  }
  choose_k3s_registries();
  TRY(translate_k3s());
  return pass(load_hub_settings());
}

std::string Options::text(std::string_view name) const {
  auto it = state_.values.find(name);
  if (it != state_.values.end()) return it->second.values.empty() ? "" : it->second.values.front();
  const Option* o = find(name);
  return o == nullptr ? "" : std::string(o->fallback);
}

bool Options::flag(std::string_view name) const { return parse_switch(text(name)).value_or(false); }

int64_t Options::number(std::string_view name) const { return parse_int(text(name)).value_or(0); }

size_t Options::count(std::string_view name) const {
  return static_cast<size_t>(std::clamp<int64_t>(number(name), 0, INT32_MAX));
}

std::chrono::milliseconds Options::duration(std::string_view name) const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
      parse_duration(text(name)).value_or(std::chrono::nanoseconds(0)));
}

std::vector<std::string> Options::list(std::string_view name) const {
  auto it = state_.values.find(name);
  if (it != state_.values.end()) return it->second.values;
  const Option* o = find(name);
  std::vector<std::string> out;
  if (o != nullptr && !o->fallback.empty())
    for (auto part : split(o->fallback, ',')) out.emplace_back(part);
  return out;
}

bool Options::given(std::string_view name) const { return state_.values.contains(name); }

std::string Options::source(std::string_view name) const {
  auto it = state_.values.find(name);
  return it == state_.values.end() ? "" : it->second.source;
}

std::string Options::help(Variables variables) const {
  std::vector<std::string_view> groups;  // in the order in which they first appear
  for (auto& o : table_)
    if (std::find(groups.begin(), groups.end(), o.group) == groups.end()) groups.push_back(o.group);
  std::string out;
  for (std::string_view group : groups) {
    out += (out.empty() ? "" : "\n") + std::string(group) + ":\n";
    for (auto& o : table_) {
      if (o.group != group) continue;
      out += flag_help_line(o, o.help, variables);
      if (!o.alias.empty()) out += flag_help_line(alias_of(o), "Alias of --" + std::string(o.name), variables);
    }
  }
  return out;
}

std::vector<std::string> strange_variables(const Options& options,
                                           const std::map<std::string, std::string>& environment) {
  std::vector<Option> all = all_options();
  for (const Option& option : all_options())
    if (!option.alias.empty()) all.push_back(alias_of(option));
  if (!options.has("config"))  // a witness has variables of its own
    for (const Option& option : witness_options()) all.push_back(option);
  std::vector<std::string> names;
  for (auto& o : all) names.push_back(variable_of(o));
  const std::vector<std::string_view> known(names.begin(), names.end());
  std::vector<std::string_view> of_k3s;
  for (const K3sVariable& variable : k3s_variables()) of_k3s.push_back(variable.name);
  std::vector<std::string> out;
  for (auto& [name, value] : environment) {
    if (name.starts_with("K3S_") && name != "K3S_CONFIG_FILE" && options.has("config"))
      if (const std::string_view meant = mistyped(name, of_k3s); !meant.empty())
        out.push_back(name + " is not a setting (did you mean " + in_quotes(meant) + "?)");
    // install.sh keeps what it was called with; where releases are is its own concern.
    if (!starts_with(name, "SKERRY_") || value.empty() || name == "SKERRY_RELEASE_URL") continue;
    const auto at = std::find(names.begin(), names.end(), name);
    if (at == names.end()) out.push_back(name + " is not a setting" + did_you_mean(name, known));
    else if (!options.has(all[static_cast<size_t>(at - names.begin())].name))
      out.push_back(name + " is ignored: it does not apply to this command");
  }
  return out;
}

std::map<std::string, std::string> process_environment() {
  std::map<std::string, std::string> out;
  for (char** e = environ; *e != nullptr; ++e) {
    std::string_view entry = *e;
    size_t eq = entry.find('=');
    if (eq != std::string_view::npos) out.emplace(entry.substr(0, eq), entry.substr(eq + 1));
  }
  return out;
}

}  // namespace skerry::app
