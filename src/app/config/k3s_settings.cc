#include "app/config/k3s_settings.h"

#include <algorithm>
#include <utility>

#include "app/config/k3s_component_files.h"
#include "app/config/k3s_table.h"
#include "lib/base/similar.h"
#include "lib/base/strings.h"

namespace skerry::app {
namespace {

const K3sRow* exact_row(std::string_view scope, std::string_view name, std::string_view value) {
  for (const K3sRow& row : k3s_rows())
    if (row.scope == scope && is_listed(name, row.names) && (row.when.empty() || is_listed(value, row.when)))
      return &row;
  return nullptr;
}

const K3sRow* wildcard_row(std::string_view scope, std::string_view name) {
  for (const K3sRow& row : k3s_rows()) {
    if (row.scope != scope) continue;
    for (std::string_view pattern : split(row.names, ' '))
      if (pattern.ends_with('*') && name.starts_with(pattern.substr(0, pattern.size() - 1))) return &row;
  }
  return nullptr;
}

std::vector<std::string_view> names_in_scope(std::string_view scope) {
  std::vector<std::string_view> names;
  for (const K3sRow& row : k3s_rows()) {
    if (row.scope != scope) continue;
    for (std::string_view name : split(row.names, ' '))
      if (!name.ends_with('*')) names.push_back(name);
  }
  return names;
}

bool concerns_servers_only(const K3sRow& row) {
  return (row.action == K3sAction::kArguments || row.action == K3sAction::kFromFile) &&
         !is_listed(row.detail, "kubelet kube-proxy flannel");
}

// For a row that ignores or refuses. `subject`: "config.yaml:3: kubelet-arg fail-swap-on".
void report_row(const K3sRow& row, const std::string& subject, K3sTranslation& out) {
  if (row.action == K3sAction::kRefuse) out.errors.push_back(subject + " is not supported: " + std::string(row.detail));
  else out.warnings.push_back(subject + " is ignored: " + std::string(row.detail));
}

// Removes quotes that were meant for a shell from a line that no shell has read.
std::string_view without_shell_quotes(std::string_view text) {
  text = trim(text);
  const bool quoted = text.size() >= 2 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0];
  return quoted ? text.substr(1, text.size() - 2) : text;
}

// "--max-pods=50", with or without dashes; a name alone is a switch.
GivenValue component_argument(const GivenValue& flag) {
  std::string_view text = without_shell_quotes(flag.value);
  text.remove_prefix(std::min(text.find_first_not_of('-'), text.size()));
  const size_t equals = text.find('=');
  GivenValue argument{std::string(trim(text.substr(0, equals))), "true", flag.source, flag.layer};
  std::ranges::replace(argument.name, '_', '-');
  if (equals != std::string_view::npos) argument.value = without_shell_quotes(text.substr(equals + 1));
  return argument;
}

class K3sTranslator {
 public:
  K3sTranslation run(const std::vector<GivenValue>& flags, K3sRole role);

 private:
  void look_up(std::string_view scope, const GivenValue& given, const std::string& subject);
  void apply(const K3sRow& row, const GivenValue& given, const std::string& subject);
  void assign(const K3sRow& row, GivenValue given);
  void read_file(std::string_view scope, const GivenValue& path, const std::string& subject);

  K3sTranslation out_;
  bool in_file_ = false;
  size_t from_files_ = 0;  // so many of the assignments, the first ones, come from files: arguments win over them
};

K3sTranslation K3sTranslator::run(const std::vector<GivenValue>& flags, K3sRole role) {
  for (const GivenValue& flag : flags) {
    const K3sRow* row = flag.value == "true" ? exact_row("switch", flag.name, "") : nullptr;
    if (row == nullptr && !flag.value.empty()) row = exact_row("flag", flag.name, flag.value);
    if (row == nullptr) continue;  // a switch that is off, or an empty value
    const std::string subject = flag.source == "--" + flag.name ? flag.source : flag.source + ": " + flag.name;
    if (role == K3sRole::kAgent && concerns_servers_only(*row)) {
      out_.warnings.push_back(subject + " is ignored: it applies to servers only");
      continue;
    }
    const size_t errors = out_.errors.size();
    apply(*row, flag, subject);
    // This host may be an agent that shares its file with the servers.
    if (role == K3sRole::kEither && concerns_servers_only(*row)) out_.errors.resize(errors);
  }
  return std::move(out_);
}

void K3sTranslator::look_up(std::string_view scope, const GivenValue& given, const std::string& subject) {
  const K3sRow* row = exact_row(scope, given.name, given.value);
  if (row == nullptr) {
    if (const std::string_view meant = mistyped(given.name, names_in_scope(scope)); !meant.empty()) {
      out_.errors.push_back(subject + " is unknown (did you mean " + in_quotes(meant) + "?)");
      return;
    }
    row = wildcard_row(scope, given.name);
  }
  if (row != nullptr) apply(*row, given, subject);
}

void K3sTranslator::apply(const K3sRow& row, const GivenValue& given, const std::string& subject) {
  switch (row.action) {
    case K3sAction::kSet:
    case K3sAction::kAdd:
      assign(row, given);
      break;
    case K3sAction::kIgnore:
    case K3sAction::kRefuse:
      report_row(row, subject, out_);
      break;
    case K3sAction::kArguments: {
      const GivenValue argument = component_argument(given);
      if (argument.name.empty() || argument.name.find_first_of(" \t\n:") != std::string::npos)
        out_.errors.push_back(subject + " takes NAME=VALUE, such as max-pods=50");
      else look_up(row.detail, argument, subject + " " + argument.name);
      break;
    }
    case K3sAction::kEach:
      for (const std::string& item : comma_items(given.value))
        look_up(row.detail, {item, "", given.source, given.layer}, subject + "=" + item);
      break;
    case K3sAction::kFromFile:
      read_file(row.detail, given, subject);
      break;
  }
}

void K3sTranslator::assign(const K3sRow& row, GivenValue given) {
  const size_t equals = row.detail.find('=');
  if (!row.detail.empty()) given.name = row.detail.substr(0, equals);
  if (equals != std::string_view::npos) given.value = row.detail.substr(equals + 1);
  const size_t at = in_file_ ? from_files_++ : out_.assignments.size();
  out_.assignments.insert(out_.assignments.begin() + static_cast<std::ptrdiff_t>(at),
                          {std::move(given), row.action == K3sAction::kAdd});
}

void K3sTranslator::read_file(std::string_view scope, const GivenValue& path, const std::string& subject) {
  if (path.value.empty()) return;
  if (in_file_) {
    out_.errors.push_back(subject + " cannot name another file");
    return;
  }
  const auto arguments = read_component_files(scope, path.value);
  if (!arguments) {
    out_.errors.push_back(subject + ": " + arguments.error().message);
    return;
  }
  in_file_ = true;
  for (GivenValue argument : *arguments) {
    argument.layer = path.layer;
    look_up(scope, argument, argument.source + ": " + argument.name);
  }
  in_file_ = false;
}

}  // namespace

K3sTranslation translate_k3s_flags(const std::vector<GivenValue>& flags, K3sRole role) {
  return K3sTranslator().run(flags, role);
}

std::vector<std::string> translate_k3s_values(std::string_view setting, const std::vector<std::string>& values,
                                              const std::string& source, K3sTranslation& out) {
  std::vector<std::string> kept;
  for (const std::string& value : values) {
    const std::string name = value.substr(0, value.find_first_of("=<"));
    const K3sRow* row = exact_row(setting, name, "");
    if (row == nullptr) row = wildcard_row(setting, name);
    if (row == nullptr) {
      kept.push_back(value);
    } else if (row->action == K3sAction::kSet) {
      for (const std::string& item : comma_items(row->detail.substr(row->detail.find('=') + 1)))
        if (std::ranges::count(kept, item) + std::ranges::count(values, item) == 0) kept.push_back(item);
    } else {
      report_row(*row,
                 (source == "--" + std::string(setting) ? source : source + ": " + std::string(setting)) + " " + name,
                 out);
    }
  }
  return kept;
}

std::string_view mistyped(std::string_view name, const std::vector<std::string_view>& candidates) {
  if (name.size() < 4 || name.size() > 64 || std::ranges::count(candidates, name) > 0) return "";
  const size_t most = name.size() < 10 ? 1 : 2;
  for (size_t edits = 0; edits <= most; ++edits)
    for (std::string_view candidate : candidates)
      if (edit_distance(to_lower(name), to_lower(candidate), Edits::kLettersAndSwaps) == edits) return candidate;
  return "";
}

std::vector<std::string> comma_items(std::string_view text) {
  std::vector<std::string> items;
  for (std::string_view item : split(text, ','))
    if (!trim(item).empty()) items.emplace_back(trim(item));
  return items;
}

}  // namespace skerry::app
