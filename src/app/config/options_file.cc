// Options: reading config.yaml and its drop-ins.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <span>

#include "app/config/k3s_table.h"
#include "app/config/options.h"
#include "lib/base/strings.h"
#include "lib/json/yaml_tree.h"

namespace skerry::app {
namespace {

constexpr size_t kMaxFile = 1 << 20;

Error bad_file(const std::string& where, const std::string& what) { return {Reason::kBadRequest, where + ": " + what}; }

std::string place_of(const std::string& path, const json::YamlNode& node) {
  return path + ":" + std::to_string(node.line);
}

// The values of a setting as they are written: one, those of a list, or none.
Result<std::vector<std::string>> written_values(const Option& option, const json::YamlNode& value,
                                                const std::string& path, const std::string& where) {
  const std::string name(option.name);
  const bool is_list = option.type == OptionType::kList;
  std::vector<std::string> values;
  if (value.is_map())
    return bad_file(
        where, name + (is_list ? " must be a list of plain values, not a mapping" : " takes one value, not a mapping"));
  if (value.is_list() && !is_list && value.children.size() != 1 && !is_listed(name, kK3sJoinsLists))
    return bad_file(where, name + " takes one value, not a list");
  for (const json::YamlNode& item : value.is_list() ? std::span(value.children) : std::span(&value, 1)) {
    if (item.is_null()) continue;
    if (!item.is_scalar()) return bad_file(place_of(path, item), name + " must be a list of plain values");
    if (item.tag == json::YamlNode::Tag::kUnknown)
      return bad_file(place_of(path, item), name + ": put a value that starts with '!' in quotes");
    values.push_back(item.text);
  }
  return values;
}

// The same in the form that the setting takes.
std::vector<std::string> normalized_values(const Option& option, const std::vector<std::string>& values) {
  if (is_listed(option.name, kK3sSplitsValues)) return comma_items(join(values, ","));
  if (is_listed(option.name, kK3sJoinsLists)) return {join(comma_items(join(values, ",")), ",")};
  return values;
}

}  // namespace

Status Options::load_files(const std::string& path, bool required, FileOwner owner) {
  TRY(load_file(path, required, owner));
  std::vector<std::string> drop_ins;
  std::error_code ec;
  for (auto& e : std::filesystem::directory_iterator(path + ".d", ec))
    if (e.path().extension() == ".yaml" || e.path().extension() == ".yml") drop_ins.push_back(e.path());
  std::sort(drop_ins.begin(), drop_ins.end());
  for (auto& drop_in : drop_ins) TRY(load_file(drop_in, true, owner));
  return {};
}

Status Options::load_file(const std::string& path, bool required, FileOwner owner) {
  std::ifstream in(path);
  if (!in) {
    if (std::error_code ec; !required && !std::filesystem::exists(path, ec)) return {};
    return pass(Error(Reason::kBadRequest, "cannot read configuration file " + path));
  }
  ++state_.layer;
  state_.files.push_back(path);
  std::string text(kMaxFile + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(in.gcount()));
  if (text.size() > kMaxFile) return pass(bad_file(path, "a configuration file must not exceed 1 MiB"));
  const auto documents = json::read_all_yaml_trees(text);
  if (!documents) return pass(json::with_path(path, documents.error()));
  std::map<std::string, int> seen;
  const auto take = [&](const json::YamlEntry& entry) -> Status {
    const std::string &key = entry.key.text, where = place_of(path, entry.key);
    const Option* known = find(key);
    const std::string standard_key = known != nullptr && known->alias == key ? std::string(known->name) : key;
    if (!entry.merged)
      if (const auto [before, first] = seen.emplace(standard_key, entry.key.line); !first) {
        const std::string line = std::to_string(before->second);
        if (owner == FileOwner::kSkerry) return bad_file(where, key + " is already set in line " + line);
        state_.warnings.push_back(where + ": " + key + " is given in line " + line + " too");
      }
    const bool append = key.ends_with('+');
    const Option* option = TRY(option_of_key(key.substr(0, key.size() - append), where, owner));
    if (option == nullptr) return {};
    const std::vector<std::string> values = TRY(written_values(*option, entry.value, path, where));
    if (entry.value.is_null()) return skip_empty(*option, where);
    return set_from_file(*option, normalized_values(*option, values), where, append);
  };
  // All that is wrong is said at once: who comes with another program's configuration has several.
  std::vector<std::string> wrong;
  const auto note = [&](Status status) {
    if (Status kept = pass(std::move(status)); !kept) wrong.push_back(kept.error().message);
  };
  for (const json::YamlNode& root : *documents) {
    if (owner == FileOwner::kK3s && &root != &documents->front())
      state_.warnings.push_back(place_of(path, root) + ": this document is ignored: k3s reads only the first one");
    else if (!root.is_map()) note(bad_file(place_of(path, root), "a configuration file must be a mapping of settings"));
    else
      for (const json::YamlEntry& entry : json::entries_of(root)) note(take(entry));
  }
  if (!wrong.empty()) return Error(Reason::kBadRequest, join(wrong, "\n"));
  return {};
}

Result<const Option*> Options::option_of_key(const std::string& name, const std::string& where, FileOwner owner) {
  if (name == "config")
    return bad_file(where, "config cannot be set in a configuration file. Use --config or SKERRY_CONFIG_FILE");
  const auto skip = [&](const std::string& why) -> const Option* {
    state_.warnings.push_back(where + ": " + name + " is ignored: " + why);
    return nullptr;
  };
  if (const Option* option = find_with_k3s(name)) {
    if (owner == FileOwner::kK3s && is_listed(option->name, kK3sKeepsForItself))
      return skip("it concerns k3s's own data. To use it for Skerry, set it in /etc/skerry/config.yaml or as a flag");
    return option;
  }
  if (Options(server_options()).has(name)) return skip("it applies to servers only");
  if (owner == FileOwner::kK3s && mistyped(name, names()).empty()) return skip("it is not a setting of k3s or Skerry");
  return bad_file(where, "unknown setting " + in_quotes(name) + hint(name));
}

Status Options::skip_empty(const Option& option, const std::string& where) {
  const std::string name(option.name);
  // A switch could have been meant either way, and a directory decides which cluster this is.
  if (option.type == OptionType::kBool || (option.takes == "DIR" && !option.fallback.empty()))
    return bad_file(where, name + " has no value");
  if (option.type != OptionType::kList) state_.warnings.push_back(where + ": " + name + " is ignored: it has no value");
  return {};
}

Status Options::set_from_file(const Option& option, std::vector<std::string> values, const std::string& where,
                              bool append) {
  if (is_listed(option.name, kK3sEmptyIsDefault) && values == std::vector<std::string>{""}) {
    state_.values.erase(std::string(option.name));
    return {};
  }
  if (append && is_listed(option.name, kK3sJoinsLists)) {
    if (given(option.name)) values.insert(values.begin(), text(option.name));
    return set(option, normalized_values(option, values), where, false);
  }
  if (append && option.type != OptionType::kList)
    return bad_file(where, std::string(option.name) + " is not a list. Remove the '+'");
  return set(option, values, where, append);
}

}  // namespace skerry::app
