#include "kubectl/commands/read/history.h"

#include "kubectl/commands/discovery.h"
#include "kubectl/commands/moment.h"
#include "kubectl/commands/session.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {
namespace {

std::vector<Flag> flags_history() {
  using enum FlagType;
  return {
      {"since", 0, kString, "", "Begin at this time: RFC 3339, a duration such as 2h, or \"Tuesday 03:12\"."},
      {"until", 0, kString, "", "End at this time."},
      {"types", 0, kStrings, "", "Show only these types of entries: change, event, restart, link, power, gap."},
      {"limit", 0, kInt, "200", "Show at most this many of the latest entries, up to 5000."},
      {"output", 'o', kString, "", "Print the entries in this format: json."},
  };
}

// Text from the server must not begin a line, where it could pass for an entry.
std::string history_field(const Json& object, std::string_view key) {
  std::string text = json::str(object, key);
  std::ranges::replace(text, '\n', ' ');
  return text;
}

std::string history_time(const Json& object, std::string_view key) {
  return format_local_time(parse_rfc3339(json::str(object, key)).value_or(WallTime()));
}

std::string history_author(const Json& entry) {
  if (entry.contains("revision"))
    return " by GitOps (" + history_field(entry, "application") + ", commit " + history_field(entry, "revision") + ")";
  if (entry.contains("user")) return " by " + history_field(entry, "user");
  return entry.contains("manager") ? " by field manager " + history_field(entry, "manager") : "";
}

Result<Query> history_object_query(Session& session, std::vector<std::string> words) {
  if (words.empty()) {
    if (!session.ns_enforced()) return Query();
    const std::string ns = TRY(session.ns());
    return Query{{"namespace", ns}};
  }
  if (const size_t slash = words[0].find('/'); words.size() == 1 && slash != std::string::npos)
    words = {words[0].substr(0, slash), words[0].substr(slash + 1)};
  if (words.size() != 2 || words[1].empty()) return usage_error("name one object as TYPE/NAME, or none");
  auto* const discovery = TRY(session.discovery());
  const Mapping mapping = TRY(discovery->by_resource(words[0]));
  Query query{{"resource", mapping.group_resource()}, {"name", words[1]}};
  if (mapping.namespaced) query.emplace_back("namespace", TRY(session.ns()));
  return query;
}

Result<int> show_history(Session& session, const std::vector<std::string>& words) {
  const Flags& flags = session.flags;
  const std::string format = flags.text("output");
  if (!format.empty() && format != "json") return usage_error("--output must be json");
  RestRequest request{.path = "/v1-skerry/history/timeline", .retries = false};
  for (const char* name : {"since", "until"})
    if (flags.changed(name))
      request.query.emplace_back(name, TRY(parse_moment(flags.text(name), SystemClock().now())).parameter);
  request.query.emplace_back("types", join(flags.list("types"), ","));
  request.query.emplace_back("limit", std::to_string(flags.number("limit")));
  for (auto& parameter : TRY(history_object_query(session, words))) request.query.push_back(std::move(parameter));
  const Json answer = TRY(TRY(session.rest())->json(request));
  if (answer.contains("failure")) session.warn("the flight recorder has paused: " + history_field(answer, "failure"));
  if (format == "json") {
    session.out << answer.dump(4) << '\n';
    return 0;
  }
  const Json& entries = json::list_of(answer, "entries");
  if (json::boolean(answer, "truncated")) session.err << "There are earlier entries; use --limit or --until.\n";
  if (entries.empty())
    session.err << "No entries found. The history begins at " << history_time(answer, "recordedSince") << ".\n";
  for (const Json& entry : entries) session.out << history_entry_text(entry, words.empty() && !session.ns_enforced());
  return 0;
}

Result<int> run_recorded_history(Session& session) { return show_history(session, session.words()); }

Result<int> run_site_history(Session& session) {
  const std::vector<std::string>& words = session.words();
  if (words.empty() || !is_dns_label(words[0])) return usage_error("the first argument must be the name of a site");
  TRY(session.use_site(words[0]));
  return show_history(session, {words.begin() + 1, words.end()});
}

}  // namespace

std::string history_entry_text(const Json& entry, bool with_namespace) {
  std::string text = history_time(entry, "time") + "  " + history_field(entry, "type");
  text.resize(std::max<size_t>(text.size() + 1, 30), ' ');
  if (entry.contains("name")) {
    if (with_namespace && entry.contains("namespace")) text += history_field(entry, "namespace") + " ";
    text += to_lower(history_field(entry, "kind")) + "/" + history_field(entry, "name") + "  ";
  }
  text += history_field(entry, "reason") + history_author(entry);
  const Json& changes = json::list_of(entry, "changes");
  if (changes.empty() && json::str(entry, "type") != "change") text += ": " + history_field(entry, "message");
  if (json::boolean(entry, "inGap")) text += " while nothing was recorded";
  if (entry.contains("until")) text += " Recording resumed at " + history_time(entry, "until") + ".";
  text += '\n';
  for (const Json& change : changes) {
    const auto value = [&](const char* key) { return change.contains(key) ? history_field(change, key) : "<none>"; };
    const bool has_values = change.contains("from") || change.contains("to");
    text +=
        "    " + history_field(change, "path") + (has_values ? ": " + value("from") + " -> " + value("to") : "") + '\n';
  }
  for (const std::string& lines : json::strings(json::find(entry, "log")))
    for (const std::string_view line : split(lines, '\n')) text += "    | " + std::string(line) + '\n';
  return text;
}

const Command kHistory{
    .use = "history [TYPE/NAME]",
    .brief = "Show changes, events, restarts and outages from the flight recorder",
    .text =
        "Show changes, events, restarts and outages from the flight recorder, for the whole cluster, for one "
        "namespace, or for one object and all that it owns. Times are local.",
    .examples =
        "  # A Deployment with its ReplicaSets and pods\n"
        "  skerry history deployment/till -n shop\n\n"
        "  # Restarts and outages since Tuesday night\n"
        "  skerry history --since 'Tuesday 03:00' --types restart,link,power,gap\n",
    .flags = flags_history,
    .run = run_recorded_history,
};

const Command kSiteHistory{
    .use = "history SITE [TYPE/NAME]",
    .brief = "Show a site's changes, events, restarts and outages through the hub",
    .examples =
        "  # A Deployment at the site oslo\n"
        "  skerry hub history oslo deployment/till -n shop\n",
    .flags = flags_history,
    .run = run_site_history,
};

}  // namespace skerry::kubectl
