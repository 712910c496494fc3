#include "delivery/gitops/restore/restored_secrets.h"

#include <algorithm>
#include <map>

#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/applications/takeover.h"

namespace skerry::gitops {
namespace {

constexpr size_t kLargestRestoredValue = 64 << 10;  // in base64; a larger one is no password, and they share one Secret

// Null if none differs. Keys that the Secret no longer has are left out.
Json values_that_differ(const Json& values, const Json& secret) {
  Json differing;
  for (const auto& item : json::object_or_empty(values).items()) {
    const Json& present = json::find(secret, {"data", item.key()});
    if (!present.is_null() && present != item.value() && json::str(values, item.key()).size() <= kLargestRestoredValue)
      differing[item.key()] = item.value();
  }
  return differing;
}

// By key. A backup of an earlier version has no field managers.
Json writers_of_values(const Json& saved, const Json& values) {
  const Json& entries = json::list_of(json::find(saved, "metadata"), "managedFields");
  Json writers;
  for (const auto& item : values.items()) {
    if (entries.empty()) writers[item.key()] = api::kBeforeFirstApply;
    for (const Json& entry : entries)
      if (const std::string manager = json::str(entry, "manager");
          manager != kFieldManager && json::find(entry, {"fieldsV1", "f:data"}).contains("f:" + item.key()))
        writers[item.key()] = manager;
  }
  return writers;
}

// Each value gets its former field manager, so that the Application tells edits from its own values.
Status write_secret_values(client::Client& client, Json secret, const Json& values, const Json& writers) {
  const ObjectId id = ObjectId::of(secret);
  // A hook that is updated in place is not applied again, so a value that Git has changed since must be reported.
  const char* own =
      annotation_in(secret, kHookRun).find(kManifestMark) != std::string::npos ? api::kBeforeFirstApply : "";
  std::map<std::string, Json> by_writer;
  for (const auto& item : values.items()) by_writer[json::str(writers, item.key(), own)][item.key()] = item.value();
  api::Request request;
  request.gvr = api::kSecrets;
  request.ns = id.ns;
  if (json::boolean(secret, "immutable")) {
    secret["data"].update(values);
    for (const char* key : {"uid", "resourceVersion", "creationTimestamp"}) secret["metadata"].erase(key);
    TRY(client.remove(api::kSecrets, id.ns, id.name));
    request.verb = api::Verb::kCreate;
    // It can be written only once.
    request.options.field_manager = by_writer.size() > 1 ? api::kBeforeFirstApply : by_writer.begin()->first;
    request.body = std::move(secret);
    TRY(client.send(std::move(request)));
    return {};
  }
  request.verb = api::Verb::kPatch;
  request.name = id.name;
  request.patch_type = api::PatchType::kMerge;
  for (const auto& [writer, data] : by_writer) {
    request.options.field_manager = writer;
    request.body = Json{{"data", data}};
    TRY(client.send(request));
  }
  return {};
}

// The keys of `secrets` are their names.
bool refers_to_secret(const Json& value, const Json& secrets) {
  if (!value.is_structured()) return false;
  for (const char* reference : {"secretKeyRef", "secretRef", "secret"})
    for (const char* field : {"name", "secretName"})
      if (secrets.contains(json::str(value, {reference, field}))) return true;
  return std::any_of(value.begin(), value.end(), [&](const Json& member) { return refers_to_secret(member, secrets); });
}

bool is_pod_of_workload(const Json& pod) {
  return std::ranges::any_of(json::list_of(json::find(pod, "metadata"), "ownerReferences"),
                             [](const Json& owner) { return json::str(owner, "apiVersion") == "apps/v1"; });
}

// Certificates and registry credentials are renewed without any change to the data.
bool may_belong_to_data(const Json& secret) {
  const std::string type = json::str(secret, "type");
  return is_restorable_secret(secret) && !is_being_deleted(secret) && !type.starts_with("helm.sh/") &&
         type != "kubernetes.io/tls" && !type.starts_with("kubernetes.io/docker");
}

// Whether it lacks a value that comes neither from Git nor from write_restored_secrets().
// `pending` has the values that the latter writes, by key.
bool lacks_saved_value(const Json& present, const Json& saved, const Json& pending, bool is_from_git) {
  if (!is_from_git && present.is_null()) return true;
  std::set<std::string> of_others = keys_of_other_managers(saved);
  of_others.merge(keys_of_other_managers(present));
  for (const auto& item : json::object_or_empty(json::find(saved, "data")).items()) {
    const Json& value = json::find(present, {"data", item.key()});
    if (value == item.value()) continue;
    const bool is_written = json::find(pending, item.key()) == item.value();
    if ((!is_from_git || of_others.contains(item.key())) && (!is_written || value.is_null())) return true;
    if (!value.is_null() && json::str(saved, {"data", item.key()}).size() > kLargestRestoredValue) return true;
  }
  return false;
}

// Of an Application's ConfigMap. A backup of an earlier version does not say who wrote a key, so all count.
std::set<std::string> keys_of_programs(const Json& object, const Json& contents) {
  std::set<std::string> keys;
  if (!ObjectId::of(object).is("", "ConfigMap") || is_being_deleted(object) ||
      annotation_in(object, kApplicationMark).empty())
    return keys;
  if (contents.contains("releases") || json::boolean(object, "immutable"))
    return keys_of_other_managers(object, /*or_unknown=*/true);
  for (const char* part : {"data", "binaryData"})
    for (const auto& item : json::object_or_empty(json::find(object, part)).items()) keys.insert(item.key());
  return keys;
}

// Whoever may edit a Secret can name any Application in its annotation, also one that belongs to other namespaces.
Result<bool> may_own_secrets_in(client::Client& client, const LoadRelease& load_release, const std::string& ns,
                                const std::string& key) {
  const Json application = is_application_key(key) ? TRY(application_named(client, key)) : Json();
  if (application.is_null()) return false;
  const Record record = Record::from_status(json::find(application, "status"));
  return has_state_in(ns, record, load_release(json::str(application, {"metadata", "uid"}), record.current));
}

}  // namespace

Result<ChangedSecrets> find_changed_secrets(client::Client& client, const LoadRelease& load_release,
                                            const std::string& ns, const std::string& application,
                                            const Json& contents) {
  ChangedSecrets changed{.owner = application};
  for (const Json& object : json::list_of(contents, "objects")) {
    const ObjectId id = ObjectId::of(object);
    if (!is_restorable_secret(object) || annotation_in(object, kApplicationMark) != application) continue;
    const Json present = TRY(value_if_there(client.get(api::kSecrets, ns, id.name)));
    const std::string owner = annotation_in(present, kApplicationMark);
    Json values = values_that_differ(json::find(object, "data"), present);
    if (values.is_null() || api::split_key(owner).first != api::split_key(application).first) continue;
    if (owner != changed.owner && TRY(may_own_secrets_in(client, load_release, ns, owner))) changed.owner = owner;
    changed.writers[id.name] = writers_of_values(object, values);
    changed.values[id.name] = std::move(values);
  }
  return changed;
}

std::set<std::string> keys_of_other_managers(const Json& secret, bool or_unknown) {
  std::set<std::string> keys;
  for (const Json& entry : json::list_of(json::find(secret, "metadata"), "managedFields")) {
    const std::string manager = json::str(entry, "manager");
    if (manager == kFieldManager || (manager == api::kBeforeFirstApply && !or_unknown)) continue;
    for (const char* part : {"f:data", "f:binaryData"})
      for (const auto& item : json::object_or_empty(json::find(entry, {"fieldsV1", part})).items())
        if (item.key().starts_with("f:")) keys.insert(item.key().substr(2));
  }
  return keys;
}

bool is_filled_config_map(const Json& object, const Json& contents) {
  return !keys_of_programs(object, contents).empty() && ObjectId::of(object).ns != kAdministratorsNamespace;
}

bool overwrites_keys_of_others(const Json& manifest, const Json& live, bool is_recreated) {
  for (const std::string& key : keys_of_other_managers(live, /*or_unknown=*/true))
    for (const char* part : {"data", "binaryData"})
      if ((is_recreated || json::find(manifest, part).contains(key)) && !has_same_value(manifest, live, part, key))
        return true;
  return false;
}

std::vector<std::string> refill_config_maps(client::Client& client, const std::string& ns, const Json& contents) {
  std::vector<std::string> lacking;
  for (const Json& saved : json::list_of(contents, "objects")) {
    const std::set<std::string> keys = keys_of_programs(saved, contents);
    if (keys.empty()) continue;
    const std::string name = ObjectId::of(saved).name;
    const auto stored = client.get(api::kConfigMaps, ns, name);
    const Json present = stored ? (*stored)->json_to_show() : Json();
    const std::set<std::string> rewritten = keys_of_other_managers(present);
    Json patch;
    bool keeps_other_value = false;  // Its value may be newer than the backup.
    for (const std::string& key : keys)
      for (const char* part : {"data", "binaryData"}) {
        const Json& value = json::find(saved, {part, key});
        if (value.is_null() || json::find(present, {part, key}) == value) continue;
        if (ns != kAdministratorsNamespace && !rewritten.contains(key) && json::str(present, {part, key}).empty())
          patch[part][key] = value;
        else keeps_other_value = true;
      }
    const bool is_filled =
        patch.is_null() || client.patch(api::kConfigMaps, ns, name, api::PatchType::kMerge, std::move(patch));
    if (!is_filled || keeps_other_value) lacking.push_back(name);
  }
  return lacking;
}

Result<std::vector<std::string>> find_unrestored_secrets(client::Client& client, const std::string& ns,
                                                         const Json& contents) {
  std::vector<std::string> names;
  for (const Json& object : json::list_of(contents, "objects")) {
    const bool is_managed = !annotation_in(object, kApplicationMark).empty();
    // The others in kube-system are the keys of the former installation.
    if (!may_belong_to_data(object) || (!is_managed && ns == kAdministratorsNamespace)) continue;
    const std::string name = ObjectId::of(object).name;
    const auto stored = client.get(api::kSecrets, ns, name);
    if (!stored && !stored.error().is(Reason::kNotFound)) return stored.error();
    const Json present = stored ? (*stored)->json_to_show() : Json();
    const std::string owner = annotation_in(present, kApplicationMark);
    RestoredRelease restored = owner.empty() ? RestoredRelease() : TRY(RestoredRelease::read(client, owner));
    if (lacks_saved_value(present, object, json::find(restored.by_namespace[ns].secret_values, name),
                          is_managed && !is_detached(object, contents)))
      names.push_back(name);
  }
  return names;
}

Status write_restored_secrets(client::Client& client, const RestoredRelease& restored) {
  for (const auto& [ns, saved] : restored.by_namespace)
    for (const auto& item : json::object_or_empty(saved.secret_values).items()) {
      const Json secret = TRY(value_if_there(client.get(api::kSecrets, ns, item.key())));
      const Json values = values_that_differ(item.value(), secret);
      if (!values.is_null() && annotation_in(secret, kApplicationMark) == restored.application)
        TRY(write_secret_values(client, secret, values, json::find(saved.secret_writers, item.key())));
    }
  return {};
}

Status restart_users_of_secrets(client::Client& client, const RestoredRelease& restored) {
  for (const auto& [ns, saved] : restored.by_namespace) {
    if (saved.secret_values.empty()) continue;
    const api::List pods = TRY(client.list(api::kPods, ns));
    for (const api::ObjectPtr& stored : pods.items) {
      const Json pod = stored->json();
      if (!is_pod_of_workload(pod) || !refers_to_secret(json::find(pod, "spec"), saved.secret_values)) continue;
      Status removed = client.remove(api::kPods, ns, stored->meta().name);
      if (!removed && !removed.error().is(Reason::kNotFound)) return removed;
    }
  }
  return {};
}

}  // namespace skerry::gitops
