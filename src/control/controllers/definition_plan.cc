#include "control/controllers/definition_plan.h"

#include "control/controllers/object_util.h"
#include "kube/api/catalog.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::controllers {

namespace {

std::string key_in(std::string_view group, std::string_view name, bool kind) {
  return std::string(group).append(kind ? "/kind/" : "/").append(name);
}

std::string key_of(const std::string& definition, const std::string& name, bool kind) {
  return key_in(std::string_view(definition).substr(definition.find('.') + 1), name, kind);
}

}  // namespace

AcceptedNames::AcceptedNames() {
  for (const api::Resource& row : api::Catalog::builtin()) {
    for (std::string_view name : {row.plural, row.singular}) owners_.emplace(key_in(row.group, name, false), "");
    for (std::string_view name : row.short_names) owners_.emplace(key_in(row.group, name, false), "");
    for (std::string_view name : {row.kind, row.list_kind}) owners_.emplace(key_in(row.group, name, true), "");
  }
}

void AcceptedNames::set(const std::string& definition, int64_t revision, const Json& accepted) {
  if (auto it = given_.find(definition); it != given_.end() && it->second.revision > revision) return;
  erase(definition);
  Given given{revision, {}, {}};
  for (const char* key : {"plural", "singular"}) given.resources.insert(json::str(accepted, key));
  for (const Json& name : json::array_or_empty(json::find(accepted, "shortNames")))
    if (name.is_string()) given.resources.insert(name.get<std::string>());
  for (const char* key : {"kind", "listKind"}) given.kinds.insert(json::str(accepted, key));
  given.resources.erase(""), given.kinds.erase("");
  for (const auto& name : given.resources) owners_.emplace(key_of(definition, name, false), definition);
  for (const auto& name : given.kinds) owners_.emplace(key_of(definition, name, true), definition);
  given_[definition] = std::move(given);
}

void AcceptedNames::erase(const std::string& definition) {
  auto it = given_.find(definition);
  if (it == given_.end()) return;
  auto free = [&](const std::string& key) {
    if (auto owner = owners_.find(key); owner != owners_.end() && owner->second == definition) owners_.erase(owner);
  };
  for (const auto& name : it->second.resources) free(key_of(definition, name, false));
  for (const auto& name : it->second.kinds) free(key_of(definition, name, true));
  given_.erase(it);
}

bool AcceptedNames::is_taken(const std::string& definition, const std::string& name, bool kind) const {
  auto owner = owners_.find(key_of(definition, name, kind));
  return owner != owners_.end() && owner->second != definition;
}

bool accept_names(Json& definition, const AcceptedNames& all, const std::string& now) {
  const std::string id = json::str(definition, {"metadata", "name"});
  const Json wanted = json::object_or_empty(json::find(definition, {"spec", "names"}));
  Json& status = definition["status"];
  if (!status.is_object()) status = Json::object();
  const Json had = json::object_or_empty(json::find(status, "acceptedNames"));
  if (had == wanted) return false;
  Json accepted = had;
  std::string reason, message;
  auto refuse = [&](const char* why, const std::string& name) {
    reason = why;
    message = in_quotes(name) + " is already in use";
  };
  auto take = [&](const char* key, bool kind, const char* why) {
    const std::string name = json::str(wanted, key);
    if (name != json::str(had, key) && all.is_taken(id, name, kind)) refuse(why, name);
    else accepted[key] = name;
  };
  take("plural", false, "PluralConflict");
  take("singular", false, "SingularConflict");
  std::vector<std::string> in_use;
  for (const Json& name : json::array_or_empty(json::find(wanted, "shortNames")))
    if (name.is_string() && all.is_taken(id, name.get_ref<const std::string&>(), false))
      in_use.push_back(in_quotes(name.get_ref<const std::string&>()) + " is already in use");
  if (!in_use.empty()) {
    reason = "ShortNamesConflict";
    message = in_use.size() == 1 ? in_use[0] : "[" + join(in_use, ", ") + "]";
  } else if (wanted.contains("shortNames")) {
    accepted["shortNames"] = wanted["shortNames"];
  } else {
    accepted.erase("shortNames");
  }
  take("kind", true, "KindConflict");
  take("listKind", true, "ListKindConflict");
  if (wanted.contains("categories")) accepted["categories"] = wanted["categories"];
  else accepted.erase("categories");

  const bool ok = reason.empty();
  Json& conditions = status["conditions"];
  bool changed = set_condition(conditions, "NamesAccepted", ok ? "True" : "False", ok ? "NoConflicts" : reason,
                               ok ? "no conflicts found" : message, now);
  if (!api::condition_is_true(definition, "Established"))
    changed |= set_condition(conditions, "Established", "False", ok ? "Installing" : "NotAccepted",
                             ok ? "the initial names have been accepted" : "not all names are accepted", now);
  changed |= accepted != had;
  status["acceptedNames"] = std::move(accepted);
  return changed;
}

}  // namespace skerry::controllers
