#include "kube/api/apply/apply.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "kube/api/apply/merge.h"
#include "kube/api/apply/stand_in.h"
#include "lib/json/json_text.h"

namespace skerry::api {
namespace {

constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";
// Who applies under this name goes on with what he applied on the client's side.
constexpr std::string_view kKubectl = "kubectl";
constexpr size_t kLongestConflicts = 256 << 10;  // those of the last manager may go beyond

struct Owner {
  FieldManager manager;
  std::string time;
  FieldSet fields;
};

using Owners = std::vector<Owner>;

struct Conflict {
  const Owner* owner;
  FieldSet fields;
};

Error conflict_error(std::vector<Conflict> conflicts) {
  std::sort(conflicts.begin(), conflicts.end(), [](const Conflict& a, const Conflict& b) {
    const FieldManager &x = a.owner->manager, &y = b.owner->manager;
    return std::tie(x.name, x.applies, x.api_version, x.subresource) <
           std::tie(y.name, y.applies, y.api_version, y.subresource);
  });
  ErrorDetails details;
  std::string all;
  for (const Conflict& c : conflicts) {
    if (all.size() > kLongestConflicts) break;
    const std::string who = c.owner->manager.text();
    all.append(all.empty() ? "" : "\n").append("conflicts with ").append(who).append(":");
    for (const std::string& path : c.fields.paths()) {
      all.append("\n- ").append(path);
      details.causes.push_back({"FieldManagerConflict", "conflict with " + who, path});
    }
  }
  const size_t count = details.causes.size();
  Error error(Reason::kConflict, "Apply failed with " + std::to_string(count) + " conflicts: " + all);
  if (count == 1)
    error.message = "Apply failed with 1 conflict: " + details.causes[0].message + ": " + details.causes[0].field;
  error.details = std::make_shared<ErrorDetails>(std::move(details));
  return error;
}

class Applier {
 public:
  Applier(const MergeType& type, const Application& a, const Versions& versions)
      : type_(type), a_(a), versions_(versions) {}

  Result<Applied> run() {
    TRY(read_owners());
    auto own = std::find_if(owners_.begin(), owners_.end(), [&](const Owner& o) { return is_own(o); });
    Owner before;  // what he applied the last time
    if (own == owners_.end()) own = owners_.insert(owners_.end(), Owner{a_.manager, "", {}});
    else before = *own;
    own->manager.api_version = a_.manager.api_version;
    own->fields = fields_of(type_, a_.config);
    Json made = merge(type_, a_.live, a_.config);
    if (!before.fields.empty()) made = prune(std::move(made), before);

    const std::map<std::string, Changes> changes = changes_by_version(made);
    if (auto conflicts = conflicts_with(changes); !conflicts.empty()) return conflict_error(std::move(conflicts));
    const bool changed = made != a_.live;
    Applied out{std::move(made), {}};
    for (Owner& o : owners_) {
      if (is_own(o)) {
        o.fields.subtract(unowned_fields());
        if (o.time.empty() || changed) o.time = a_.now;
      } else {
        const Changes& taken = changes.at(o.manager.api_version);
        o.fields.subtract(taken.set);
        o.fields.subtract(taken.removed);
      }
      if (!o.fields.empty()) out.managed.push_back({std::move(o.manager), std::move(o.time), o.fields.encode()});
    }
    return out;
  }

 private:
  bool is_own(const Owner& owner) const { return owner.manager.same_entry(a_.manager); }

  std::optional<MergeType> type_in(const std::string& version) const {
    return version == a_.manager.api_version ? type_ : versions_.type(version);
  }
  // `object` is in the version that it names.
  Json convert(Json object, const std::string& version) const {
    return json::str(object, "apiVersion") == version ? std::move(object) : versions_.convert(object, version);
  }

  Status read_owners() {
    const size_t most = most_adapted(a_.live);
    for (const ManagedEntry& entry : a_.managed) {
      const std::string& version = entry.manager.api_version;
      const auto type = type_in(version);
      if (!type) continue;
      FieldSet fields = TRY(FieldSet::parse(TRY(json::parse_json(entry.fields))));
      if (owners_.size() < most) fields = adapted(*type, fields);
      owners_.push_back({entry.manager, entry.time, std::move(fields)});
    }
    if (!owners_.empty() || !a_.exists) return {};
    // Nobody has kept account until now: all that is there is somebody's.
    FieldSet fields = compare(type_, &a_.nothing, &a_.live).set;
    fields.subtract(unowned_fields());
    if (!fields.empty())
      owners_.push_back({{std::string(kBeforeFirstApply), a_.manager.api_version, a_.manager.subresource, false},
                         a_.now,
                         std::move(fields)});
    return {};
  }

  // What he owned and does not apply any more goes, unless somebody else owns it, or something in it.
  Json prune(Json made, const Owner& before) const {
    const std::string& version = before.manager.api_version;
    const auto type = type_in(version);
    if (!type) return made;
    Json merged = convert(std::move(made), version);
    const FieldSet last = with_named_fields(*type, before.fields);
    Json pruned = merged;
    remove_fields(*type, pruned, last);

    std::map<std::string, FieldSet> owned;
    for (const Owner& o : owners_) owned[o.manager.api_version].unite(o.fields);
    auto add_back = [&](const std::string& v, const FieldSet& fields) {
      const auto t = type_in(v);
      if (!t) return;
      merged = convert(std::move(merged), v);
      FieldSet gone = with_named_fields(*t, fields_of(*t, merged));
      gone.subtract(with_named_fields(*t, fields_of(*t, convert(std::move(pruned), v))));
      gone.subtract(with_named_fields(*t, fields));
      pruned = merged;
      remove_fields(*t, pruned, gone);
    };
    // That version first: what is pruned may be needed to convert the object.
    if (auto it = owned.find(version); it != owned.end()) add_back(version, it->second);
    for (const auto& [v, fields] : owned)
      if (v != version) add_back(v, fields);

    // Nothing else went with it.
    merged = convert(std::move(merged), version);
    FieldSet gone = with_named_fields(*type, fields_of(*type, merged));
    gone.subtract(with_named_fields(*type, fields_of(*type, convert(std::move(pruned), version))));
    gone.intersect(last);
    FieldSet applied;
    for (const Owner& o : owners_)
      if (o.manager.applies) applied.unite(o.fields);
    remove_fields(*type, merged, gone, applied);
    return convert(std::move(merged), a_.manager.api_version);
  }

  std::map<std::string, Changes> changes_by_version(const Json& made) const {
    std::map<std::string, Changes> out;
    for (const Owner& o : owners_) {
      const std::string& version = o.manager.api_version;
      if (is_own(o) || out.contains(version)) continue;
      if (version == a_.manager.api_version) {
        out.emplace(version, compare(type_, &a_.live, &made));
      } else if (const auto type = type_in(version)) {
        const Json old = convert(a_.live, version), now = convert(made, version);
        out.emplace(version, compare(*type, &old, &now));
      }
    }
    return out;
  }

  std::vector<Conflict> conflicts_with(const std::map<std::string, Changes>& changes) const {
    std::vector<Conflict> conflicts;
    if (a_.force) return conflicts;
    for (const Owner& o : owners_) {
      if (is_own(o) || o.manager.name == kStandInManager) continue;
      FieldSet wanted = o.fields;
      wanted.intersect(changes.at(o.manager.api_version).set);
      if (!wanted.empty()) conflicts.push_back({&o, std::move(wanted)});
    }
    if (conflicts.empty() || a_.manager.name != kKubectl) return conflicts;
    const FieldSet allowed = fields_applied_by_client();
    for (Conflict& c : conflicts) c.fields.subtract(allowed);
    std::erase_if(conflicts, [](const Conflict& c) { return c.fields.empty(); });
    return conflicts;
  }

  // Fields that still are as `kubectl apply` without --server-side left them: kubectl may go on with them.
  FieldSet fields_applied_by_client() const {
    const std::string text = json::str(a_.live, {"metadata", "annotations", kLastApplied});
    auto last = json::parse_json(text);
    if (text.empty() || !last || json::str(*last, "apiVersion") != a_.manager.api_version) return {};
    FieldSet fields = fields_of(type_, *last);
    const Changes since = compare(type_, &*last, &a_.live);
    fields.subtract(since.set);
    fields.subtract(since.removed);
    return fields;
  }

  const MergeType& type_;
  const Application& a_;
  const Versions& versions_;
  Owners owners_;
};

// Who goes back to applying without --server-side finds what was applied last.
void note_last_applied(Json& object, Json config) {
  Json& annotations = object["metadata"]["annotations"];
  if (auto it = config.find("metadata");
      it != config.end() && it->contains("annotations") && (*it)["annotations"].is_object())
    (*it)["annotations"].erase(std::string(kLastApplied));
  annotations[std::string(kLastApplied)] = json::dump_json(config, -1) + "\n";
}

}  // namespace

Result<Applied> apply(const MergeType& type, const Application& application, const Versions& versions) {
  Applied out = TRY(Applier(type, application, versions).run());
  if (application.manager.name == kKubectl && !json::str(out.object, {"metadata", "annotations", kLastApplied}).empty())
    note_last_applied(out.object, application.config);
  return out;
}

}  // namespace skerry::api
