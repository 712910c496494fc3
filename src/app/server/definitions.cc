#include "app/server/definitions.h"

#include <zstd.h>

#include "control/cluster/versions.h"
#include "embedded/definitions.h"
#include "kube/api/apply/stand_in.h"
#include "kube/api/built_in_crd.h"
#include "lib/base/strings.h"
#include "lib/base/version_skew.h"
#include "lib/json/yaml.h"

namespace skerry::app {
namespace {

using api::kBuiltInLabel;
constexpr const char* kWriterLabel = "skerry.io/version";
constexpr const char* kAccessLabel = "skerry.io/access";
// Of the kinds of Kubernetes' own project, whose original definitions users apply as a matter of course.
constexpr const char* kStandardAnnotation = "api-approved.kubernetes.io";

Result<Json> unpack_definition(const Definition& definition) {
  const std::string_view packed = definition.packed;
  std::string text(static_cast<size_t>(ZSTD_getFrameContentSize(packed.data(), packed.size())), '\0');
  if (ZSTD_isError(ZSTD_decompress(text.data(), text.size(), packed.data(), packed.size())))
    return internal_error("cannot decompress the built-in CRD");
  return json::parse_yaml(text);
}

std::string built_in_mark(const Definition& definition, int64_t generation) {
  return std::string(definition.digest) + "." + std::to_string(generation);
}

// Then it stays: the schema of an earlier version would prune what that one has stored.
bool is_by_later_version(const api::Object& object) {
  const std::string* writer = api::find_label(object.meta().labels, kWriterLabel);
  return writer != nullptr && is_later_version(*writer, own_version());
}

Status aggregate_to(client::Client& client, const std::string& role, const Json& rules) {
  const std::string name = "skerry:aggregate-to-" + role;
  auto there = client.get(api::kClusterRoles, "", name);
  if (!there && !there.error().is(Reason::kNotFound)) return there.error();
  Json value = there ? (*there)->json() : Json::object();
  if (json::list_of(value, "rules") == rules || (there && is_by_later_version(**there))) return {};
  if (json::str(value, {"metadata", "annotations", "rbac.authorization.kubernetes.io/autoupdate"}) == "false")
    return {};
  value["apiVersion"] = api::kClusterRoles.api_version();
  value["kind"] = "ClusterRole";
  value["metadata"]["name"] = name;
  value["metadata"]["labels"]["rbac.authorization.k8s.io/aggregate-to-" + role] = "true";
  value["metadata"]["labels"][kWriterLabel] = own_version();
  value["rules"] = rules;
  TRY(there ? client.update(api::kClusterRoles, "", value) : client.create(api::kClusterRoles, "", value));
  return {};
}

}  // namespace

std::optional<Definition> find_definition(std::string_view name) {
  for (std::string_view rest = embedded::definitions(); !rest.empty();) {
    const size_t end = rest.find('\n');
    const auto words = split(rest.substr(0, end), ' ');
    const auto size = static_cast<size_t>(parse_int(words[2]).value_or(0));
    if (words[0] == name) return Definition{words[0], words[1], rest.substr(end + 1, size)};
    rest.remove_prefix(end + 1 + size);
  }
  return std::nullopt;
}

Installed how_installed(const Definition& definition, const api::Object* there) {
  if (there == nullptr) return Installed::kNot;
  const api::Meta& meta = there->meta();
  const std::string* mark = api::find_label(meta.labels, kBuiltInLabel);
  // Deletion counts as a generation. Its objects' finalizers still need their controller.
  const int64_t generation = meta.generation;
  if (mark && meta.deleting && *mark == built_in_mark(definition, generation - 1)) return Installed::kCurrent;
  if (mark && *mark == built_in_mark(definition, generation)) return Installed::kCurrent;
  const bool untouched = api::is_unchanged_built_in(meta);
  const bool ends = mark && meta.deleting && mark->ends_with("." + std::to_string(generation - 1));
  if ((untouched || ends) && is_by_later_version(*there)) return Installed::kCurrent;
  return untouched || definition.name.ends_with(".skerry.io") ? Installed::kOutdated : Installed::kByAnother;
}

Result<api::ObjectPtr> install_definition(client::Client& client, const Definition& definition,
                                          const api::Object* there) {
  Json wanted = TRY(unpack_definition(definition));
  wanted["metadata"]["labels"][kBuiltInLabel] = built_in_mark(definition, 1);
  wanted["metadata"]["labels"][kWriterLabel] = own_version();
  api::Request update;
  update.gvr = api::kCustomResourceDefinitions;
  if (json::find(wanted, {"metadata", "annotations"}).contains(kStandardAnnotation) ||
      api::yields_to_any_installer(definition.name))
    update.options.field_manager = api::kStandInManager;
  if (there == nullptr) {
    update.verb = api::Verb::kCreate;
    update.body = std::move(wanted);
    return TRY(client.send(std::move(update))).object;
  }

  update.verb = api::Verb::kUpdate;
  update.name = definition.name;
  update.body = there->json();
  update.body["spec"] = std::move(wanted["spec"]);
  update.body["metadata"]["labels"].update(wanted["metadata"]["labels"]);
  if (const Json& notes = json::find(wanted, {"metadata", "annotations"}); notes.is_object())
    update.body["metadata"]["annotations"].update(notes);
  if (!wanted["metadata"]["labels"].contains(kAccessLabel)) update.body["metadata"]["labels"].erase(kAccessLabel);
  // Another text need not be another spec: only the server can tell the generation.
  update.options.dry_run = true;
  const int64_t generation = TRY(client.send(update)).object->meta().generation;
  update.body["metadata"]["labels"][kBuiltInLabel] = built_in_mark(definition, generation);
  update.options.dry_run = false;
  return TRY(client.send(std::move(update))).object;
}

Status reclaim_definition(client::Client& client, const Definition& definition, const api::Object& there) {
  Json bare = there.json();
  bare["metadata"].erase("labels");
  bare["metadata"].erase("annotations");
  TRY(install_definition(client, definition, api::Object::from_json(bare).get()));
  return {};
}

Status grant_access(client::Client& client, const std::map<std::string, api::ObjectPtr>& definitions) {
  Json view = Json::array(), edit = Json::array();
  for (const auto& [name, definition] : definitions) {
    const std::string* access = api::find_label(definition->meta().labels, kAccessLabel);
    if (access == nullptr) continue;
    const std::string plural = name.substr(0, name.find('.'));
    Json rule;
    rule["apiGroups"].push_back(name.substr(plural.size() + 1));
    rule["resources"].push_back(plural);
    if (*access == "steer")
      for (const char* sub : {"/scale", "/status"}) rule["resources"].push_back(plural + sub);
    rule["verbs"] = split("get list watch", ' ');
    view.push_back(rule);
    rule["verbs"] = split("create delete deletecollection patch update", ' ');
    if (*access == "edit" || *access == "steer") edit.push_back(rule);
  }
  TRY(aggregate_to(client, "view", view));
  return aggregate_to(client, "edit", edit);
}

}  // namespace skerry::app
