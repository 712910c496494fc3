#include "gitops/applications/record.h"

namespace skerry::gitops {
namespace {

constexpr std::pair<const char*, std::string Record::*> kRecordTexts[] = {
    {"latest", &Record::latest},    {"current", &Record::current}, {"healthy", &Record::healthy},
    {"failed", &Record::failed},    {"inputs", &Record::inputs},   {"failure", &Record::failure},
    {"occasion", &Record::occasion}};

}  // namespace

Record Record::from_status(const Json& status) {
  Record record;
  const Json& progress = json::find(status, "progress");
  for (const auto& [name, member] : kRecordTexts) record.*member = json::str(progress, name);
  record.run = json::integer(progress, "run") & 0x3fffffff;
  record.step = static_cast<size_t>(json::integer(progress, "step"));
  record.before = static_cast<size_t>(json::integer(progress, "before"));
  for (const Json& entry : json::list_of(status, "objects"))
    record.objects.push_back({ObjectId::from_entry(entry), json::boolean(entry, "onTrial"),
                              json::boolean(entry, "excused"), entry.contains("health")});
  return record;
}

void Record::to_status(Json& status) const {
  Json& progress = status["progress"] = Json::object();
  for (const auto& [name, member] : kRecordTexts)
    if (!(this->*member).empty()) progress[name] = this->*member;
  progress["run"] = run;
  progress["step"] = step;
  progress["before"] = before;
  Json& list = status["objects"] = Json::array();
  for (const Entry& object : objects) {
    Json& entry = list.emplace_back(object.id.entry());
    if (object.on_trial) entry["onTrial"] = true;
    if (object.excused) entry["excused"] = true;
    if (object.health.state == Health::kHealthy) continue;
    entry["health"] = object.health.name();
    entry["message"] = object.health.message;
  }
}

bool Record::excuses(const ObjectId& id) const {
  for (const Entry& entry : objects)
    if (entry.excused && entry.id.key() == id.key()) return true;
  return false;
}

void Record::forget_failure() {
  failed.clear();
  failure.clear();
}

void Record::begin(const std::string& id, const Release& release, const std::string& why,
                   const ChangedObjects& changes) {
  std::set<std::string> on_trial = changes.missing, excused;
  for (const Entry& entry : objects) {
    const std::string key = entry.id.key();
    if (entry.on_trial) on_trial.insert(key);
    if ((current == healthy ? entry.ailed : entry.excused) && !changes.all.contains(key)) excused.insert(key);
  }
  current = id;
  occasion = why;
  ++run;
  step = 0;
  before = objects.size();
  std::vector<Entry> all;
  for (const Release::Item& item : release.items)
    if (item.hooks.empty()) all.push_back({item.id, on_trial.contains(item.id.key()), excused.contains(item.id.key())});
  const std::set<std::string> wanted = object_keys(release);
  for (const Entry& entry : objects)
    if (!wanted.contains(entry.id.key())) all.push_back({entry.id, entry.on_trial});
  objects = std::move(all);
}

std::set<std::string> object_keys(const Release& release) {
  std::set<std::string> keys;
  for (const Release::Item& item : release.items)
    if (item.hooks.empty()) keys.insert(item.id.key());
  return keys;
}

Summary summarize(const Record& record, const Findings& f) {
  if (f.suspended)
    return {"Suspended", "Suspended", "nothing is applied" + (f.obstacle.empty() ? "" : "; " + f.obstacle_message)};
  if (!f.obstacle.empty())
    return {f.obstacle_is_fault ? "Failed" : "Waiting", f.obstacle, f.obstacle_message, false, f.obstacle_is_fault};
  if (record.has_returned()) return {"RolledBack", "RolledBack", record.failure, false, true};
  if (!record.failed.empty()) return {"Failed", "HealthCheckFailed", record.failure, false, true};
  if (!f.waits_for.empty()) return {"Progressing", "Progressing", f.waits_for};
  const bool well = f.health.state == Health::kHealthy;
  if (!f.unpruned.empty()) return {"OutOfSync", "PruneHeld", f.unpruned, false, true};
  if (!well)
    return {f.differences > 0 ? "OutOfSync" : "Synced", "Unhealthy", f.health.message, false,
            f.health.state >= Health::kMissing};
  if (f.differences > 0)
    return {"OutOfSync", "Drifted", "objects that differ from the Source: " + std::to_string(f.differences), true,
            true};
  return {"Synced", "Synced", "applied and healthy", true};
}

}  // namespace skerry::gitops
