#include "ops/history/timeline.h"

#include <algorithm>
#include <map>

#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "ops/history/journal.h"

namespace skerry::history {
namespace {

constexpr int64_t kMostEntries = 5000;

using TypeName = std::pair<RecordType, std::string_view>;
constexpr TypeName kTypeNames[] = {{RecordType::kChange, "change"},   {RecordType::kEvent, "event"},
                                   {RecordType::kRestart, "restart"}, {RecordType::kLink, "link"},
                                   {RecordType::kPower, "power"},     {RecordType::kGap, "gap"}};

// Decides as the API server would for the objects themselves, and remembers the decisions.
class EntryAccess {
 public:
  EntryAccess(const Subject& asked, const std::function<bool(api::Request)>& is_allowed)
      : asked_(asked.id()), is_allowed_(is_allowed) {}

  bool may_see(const RecordHead& head) {
    if (head.type == RecordType::kEvent) return may_list("events", head.ns);
    if (head.subject == 0) return head.type != RecordType::kLink || may_list("events", "kube-system");
    return head.subject == asked_ || may_list(head.resource, head.ns);
  }

  bool may_read_log(const std::string& ns, const std::string& pod) const {
    api::Request request = read_request("pods", ns, pod);
    request.subresource = "log";
    return is_allowed_(std::move(request));
  }

 private:
  bool may_list(const std::string& resource, const std::string& ns) {
    const auto [known, is_new] = decisions_.try_emplace({resource, ns});
    if (is_new) known->second = is_allowed_(read_request(resource, ns));
    return known->second;
  }

  const int64_t asked_;  // the caller has authorized it
  const std::function<bool(api::Request)>& is_allowed_;
  std::map<std::pair<std::string, std::string>, bool> decisions_;
};

}  // namespace

Result<Stamp> time_parameter(const http::Query& query, const std::string& name, Stamp now, Stamp fallback) {
  const std::string text = query.get(name);
  if (text.empty()) return fallback;
  if (const auto time = parse_rfc3339(text)) return stamp_of(*time);
  if (const auto ago = parse_duration(text); ago && ago->count() >= 0) return now - ago->count() / 1000;
  return Error(Reason::kBadRequest, name + " must be an RFC 3339 time, or a duration such as 2h");
}

std::string format_stamp(Stamp stamp) { return format_rfc3339(time_of(stamp), 6); }

api::Request read_request(const std::string& resource, const std::string& ns, const std::string& name) {
  const size_t dot = resource.find('.');
  api::Request request;
  request.verb = name.empty() ? api::Verb::kList : api::Verb::kGet;
  request.gvr = {dot == std::string::npos ? "" : resource.substr(dot + 1), "v1", resource.substr(0, dot)};
  request.ns = ns;
  request.name = name;
  return request;
}

Result<TimelineQuery> parse_timeline_query(const http::Query& query, Stamp now) {
  TimelineQuery parsed;
  parsed.since = TRY(time_parameter(query, "since", now, 0));
  parsed.until = TRY(time_parameter(query, "until", now, kEndOfTime));
  if (parsed.since > parsed.until) return Error(Reason::kBadRequest, "since must not be later than until");
  parsed.subject = {query.get("resource"), query.get("namespace"), query.get("name")};
  if (parsed.subject.resource.empty() != parsed.subject.name.empty())
    return Error(Reason::kBadRequest, "resource and name must be given together");
  if ((parsed.subject.resource + parsed.subject.ns).find('/') != std::string::npos)
    return Error(Reason::kBadRequest, "resource and namespace must not contain '/'");
  const std::string types = query.get("types");
  for (const std::string_view name : split(types, ',')) {
    if (name.empty()) continue;
    const auto* type = std::ranges::find(kTypeNames, name, &TypeName::second);
    if (type == std::end(kTypeNames))
      return Error(Reason::kBadRequest, "types must be a list of change, event, restart, link, power and gap");
    parsed.types.insert(type->first);
  }
  if (const std::string text = query.get("limit"); !text.empty()) {
    const int64_t limit = parse_int(text).value_or(0);
    if (limit < 1 || limit > kMostEntries)
      return Error(Reason::kBadRequest, "limit must be from 1 to " + std::to_string(kMostEntries));
    parsed.limit = static_cast<size_t>(limit);
  }
  return parsed;
}

Result<Json> read_timeline(Store& store, const TimelineQuery& query,
                           const std::function<bool(api::Request)>& is_allowed) {
  const Subject& asked = query.subject;
  std::vector<int64_t> subjects;
  if (!asked.name.empty()) subjects = TRY(store.with_dependents(asked.id()));
  const auto is_wanted = [&](const RecordHead& head) {
    if (!query.types.empty() && !query.types.contains(head.type)) return false;
    if (!asked.name.empty()) return std::ranges::binary_search(subjects, head.subject);
    return asked.ns.empty() || head.ns == asked.ns || head.type >= RecordType::kLink;
  };
  // A gap that began before the period may reach into it.
  const RecordHead previous = TRY(store.at_or_before(query.since));
  EntryAccess access(asked, is_allowed);
  Json entries = Json::array();
  bool is_truncated = false;
  const auto visit = [&](const RecordHead& head) -> Result<bool> {
    const auto* type = std::ranges::find(kTypeNames, head.type, &TypeName::first);
    if (type == std::end(kTypeNames) || !is_wanted(head) || !access.may_see(head)) return true;
    is_truncated = entries.size() == query.limit;
    if (is_truncated) return false;
    Json entry = TRY(store.body(head.stamp));
    if (entry.is_null()) return true;
    entry.update({{"time", format_stamp(head.stamp)}, {"type", type->second}});
    if (!head.resource.empty()) entry["resource"] = head.resource;
    if (!head.ns.empty()) entry["namespace"] = head.ns;
    if (head.is_gap()) entry["until"] = format_stamp(TRY(store.after(head.stamp)).stamp);
    if (entry.contains("log") && !access.may_read_log(head.ns, json::str(entry, "name"))) entry.erase("log");
    entries.push_back(std::move(entry));
    return true;
  };
  TRY(store.scan_entries(previous.is_gap() ? previous.stamp : query.since, query.until, visit));
  std::reverse(entries.begin(), entries.end());
  return Json{{"entries", std::move(entries)}, {"truncated", is_truncated}};
}

}  // namespace skerry::history
