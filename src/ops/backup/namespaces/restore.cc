#include <algorithm>
#include <map>

#include "kube/api/apply/managed_fields.h"
#include "kube/api/volume_data.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/crypto/sha256.h"
#include "lib/json/patch.h"
#include "ops/backup/namespaces/backups.h"
#include "ops/backup/namespaces/coverage.h"
#include "ops/backup/namespaces/objects.h"
#include "ops/backup/namespaces/restore_checks.h"
#include "ops/backup/namespaces/volume_restore.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

// Backups of earlier versions have none. The Application may then remove a key that one of its releases has had, but no
// other, because a controller may have added it.
Json field_managers_of(const Json& object) {
  if (const Json& saved = json::find(object, {"metadata", "managedFields"}); !saved.is_null()) return saved;
  const auto entry = [](const char* manager, const char* operation) {
    return Json{{"manager", manager}, {"operation", operation}, {"apiVersion", "v1"}, {"fieldsType", "FieldsV1"}};
  };
  Json own = entry("skerry-gitops", "Apply"), unknown = entry(api::kBeforeFirstApply, "Update");
  own["fieldsV1"]["f:metadata"]["f:annotations"]["f:skerry.io/application"] = Json::object();
  unknown["fieldsV1"] = Json::object();
  if (kind_of(object) == "Secret") unknown["fieldsV1"]["f:type"] = Json::object();
  for (const std::string part : {"data", "binaryData"})
    for (const auto& item : json::object_or_empty(json::find(object, part)).items())
      unknown["fieldsV1"]["f:" + part]["f:" + item.key()] = Json::object();
  return Json::array({own, unknown});
}

class Restorer {
 public:
  Restorer(Cluster& cluster, const BackupOptions& options, Json contents)
      : cluster_(cluster),
        options_(options),
        contents_(std::move(contents)),
        objects_(json::list_of(contents_, "objects")),
        chosen_(worth_restoring(objects_)),
        left_out_(claims_left_out(objects_, json::list_of(contents_, "volumes"))),
        from_(name_of(json::find(contents_, "namespace"))),
        ns_(options.ns.empty() ? from_ : options.ns),
        id_(id_of_backup(contents_)) {
    for (const Json* object : chosen_)
      if (is_selected(*object)) chosen_uids_.insert(uid_of(*object));
  }

  Result<std::string> run(archive::TarReader& backup) {
    TRY(make_namespace());
    // These must not be skipped, and such a restore must not fail once it has filled the volumes.
    if (options_.restore_releases && options_.skips_refused_objects) TRY(options_.restore_releases(contents_));
    if (options_.review && options_.skips_refused_objects) TRY(options_.review(contents_));
    VolumeRestore volumes(cluster_, options_, ns_, contents_, id_);
    TRY(volumes.run(backup, [this](const std::string& claim) { return make_claim(claim); }));
    if (options_.before_objects) TRY(options_.before_objects(contents_, ns_));
    size_t failures = 0;
    const auto check = [&](const Json& object, const Status& done) {
      failures += !done;
      if (!done) options_.tell(printable(kind_of(object) + " " + name_of(object) + ": " + done.error().message));
    };
    for (const Json* object : chosen_)
      if (cluster_.goes_on() && is_selected(*object) && !uids_.contains(uid_of(*object))) check(*object, make(*object));
    TRY(cluster_.goes_on());
    for (const auto& [object, path] : ownerless_) check(*object, give_owners(*object, path));
    if (options_.restore_releases && !options_.skips_refused_objects && failures == 0)
      TRY(options_.restore_releases(contents_));
    if (Status reviewed = options_.review ? options_.review(contents_) : Status();
        !reviewed && !options_.skips_refused_objects)
      return reviewed.error();
    if (is_new_ && failures == 0) end_namespace();
    std::string told =
        std::to_string(made_) + " objects and " + std::to_string(volumes.filled()) + " volumes in namespace " + ns_;
    if (kept_ > 0) told += "; " + std::to_string(kept_) + " already existed and are unchanged";
    if (volumes.kept() > 0)
      told += "; " + std::to_string(volumes.kept()) +
              " volumes were restored from this backup before, and keep the files that they have";
    if (const auto skipped = volumes.skipped(); !skipped.empty())
      told += "; not restored, because they have files or a pod: claims " + join(skipped, ", ");
    told += left_out_of(contents_);
    if (failures == 0) return told;
    told += ", but " + std::to_string(failures) + " have failed";
    if (!options_.skips_refused_objects) return internal_error("restored " + told);
    return told;
  }

 private:
  static std::string uid_of(const Json& object) { return json::str(object, {"metadata", "uid"}); }
  static const Json& owners_of(const Json& object) {
    return json::list_of(json::find(object, "metadata"), "ownerReferences");
  }

  // Otherwise the restore would own each key of an Application's object, and no commit could remove one.
  static bool keeps_field_managers(const Json& object) {
    return (kind_of(object) == "Secret" || kind_of(object) == "ConfigMap") &&
           json::find(object, {"metadata", "annotations"}).contains("skerry.io/application");
  }

  bool is_selected(const Json& object) const { return !options_.selects || options_.selects(object, contents_); }
  bool is_pending(const Json& object) const {
    return json::str(object, {"metadata", "annotations", kRestorePending}) == id_;
  }
  void annotate(Json& object, const char* key) const {
    Json& annotations = object["metadata"]["annotations"];
    if (!annotations.is_object()) annotations = Json::object();
    annotations[key] = id_;
  }

  Status make_namespace() {
    if (!is_dns_label(ns_))
      return Error(Reason::kBadRequest, in_quotes(printable(ns_)) + " is not a valid namespace name");
    const auto there = cluster_.ask("GET", core_path(ns_, ""));
    if (!there && !there.error().is(Reason::kNotFound)) return there.error();
    if (there && json::find(*there, "metadata").contains("deletionTimestamp"))
      return Error(Reason::kServiceUnavailable,
                   "namespace " + ns_ + " is being deleted: run the restore again when it is gone");
    if (there && !is_pending(*there)) return {};
    if (!there) {
      Json old = json::object_or_empty(json::find(contents_, "namespace"));
      old["apiVersion"] = "v1", old["kind"] = "Namespace";
      Json wanted = restored(std::move(old), from_, ns_);
      annotate(wanted, kRestorePending);
      (void)TRY(cluster_.ask("POST", "/api/v1/namespaces", wanted));
    }
    // Pods need it.
    for (int i = 0; i < 600 && !cluster_.ask("GET", core_path(ns_, "/serviceaccounts/default")); ++i) {
      TRY(cluster_.goes_on());
      sleep_for(milliseconds(50));
    }
    is_new_ = true;
    return {};
  }

  void end_namespace() {
    Json patch;
    patch["metadata"]["annotations"][kRestorePending] = nullptr;
    if (const auto patched = cluster_.ask("PATCH", core_path(ns_, ""), patch); !patched)
      options_.tell("namespace " + ns_ + ": cannot remove the annotation " + kRestorePending + ": " +
                    patched.error().message);
  }

  Status make_claim(const std::string& name) {
    const auto object = std::ranges::find_if(
        chosen_, [&](auto* o) { return kind_of(*o) == "PersistentVolumeClaim" && name_of(*o) == name; });
    if (object == chosen_.end()) return Error(Reason::kInvalid, "a volume has no claim");
    TRY(check_storage_class(cluster_, **object));
    const size_t before = made_;
    TRY(make(**object, true));
    return made_ > before ? Status()
                          : Error(Reason::kConflict, "claim " + name + " was created during the restore: try again");
  }

  // From what the cluster says of its kinds: nothing outside the namespace can be named.
  Result<std::string> path_for(const Json& object) {
    const std::string version = json::str(object, "apiVersion");
    if (!kinds_.contains(version)) {
      auto found = cluster_.kinds_of(version);
      if (!found && !found.error().is(Reason::kNotFound)) return found.error();
      kinds_[version] = found.value_or(std::vector<Cluster::Kind>());
    }
    for (const Cluster::Kind& kind : kinds_[version])
      if (kind.kind == json::str(object, "kind")) return kind.path(ns_);
    return Error(Reason::kNotFound,
                 "this cluster has no such namespaced kind; if it is a custom one, create its CRD and restore again");
  }

  // Only those that are there: for want of another one the object would be collected as garbage.
  Json known_owners(const Json& object) const {
    Json owners = Json::array();
    for (Json owner : owners_of(object))
      if (const auto found = uids_.find(json::str(owner, "uid")); owner.is_object() && found != uids_.end()) {
        owner["uid"] = found->second;
        owners.push_back(std::move(owner));
      }
    return owners;
  }

  bool awaits_owner(const Json& object) const {
    return std::ranges::any_of(owners_of(object), [&](const Json& owner) {
      return chosen_uids_.contains(json::str(owner, "uid")) && !uids_.contains(json::str(owner, "uid"));
    });
  }

  Result<Json> make_service(const std::string& path, const Json& wanted) {
    Json possible = wanted;
    auto made = cluster_.ask("POST", path, possible);
    while (!made && made.error().is(Reason::kInvalid) && drop_refused_allocations(possible, made.error().message))
      made = cluster_.ask("POST", path, possible);
    const auto is_dropped = [&](const char* key) {
      return json::find(possible, {"spec", key}) != json::find(wanted, {"spec", key});
    };
    if (made && (is_dropped("ports") || is_dropped("healthCheckNodePort")))
      options_.tell("Service " + name_of(*made) + " was given different node ports");
    if (made && is_dropped("clusterIP"))
      options_.tell("Service " + name_of(*made) + " was given the cluster IP " +
                    json::str(*made, {"spec", "clusterIP"}) + " instead of " +
                    json::str(wanted, {"spec", "clusterIP"}));
    return made;
  }

  // For the ReplicaSet of a paused Deployment. It is not needed if the Deployment has moved on since the backup.
  Result<bool> is_outdated_replica_set(const Json& object, const std::string& path) {
    if (kind_of(object) != "ReplicaSet.apps" || is_worth_restoring(object, {})) return false;
    const Json owners = known_owners(object);
    if (owners.empty()) return true;
    const Json deployment =
        TRY(cluster_.ask("GET", TRY(path_for(owners.front())) + "/" + url_encode(json::str(owners.front(), "name"))));
    if (!json::boolean(deployment, {"spec", "paused"})) return true;
    bool has_other = false;
    TRY(cluster_.for_each(path, [&](const Json& live) {
      const auto is_saved = [&](const Json* saved) { return name_of(*saved) == name_of(live); };
      has_other |= !owners_of(live).empty() &&
                   json::str(owners_of(live).front(), "uid") == json::str(owners.front(), "uid") &&
                   std::ranges::none_of(chosen_, is_saved);
      return Status();
    }));
    return has_other;
  }

  // `awaits_data`: it is a claim that no pod may have yet.
  Status make(const Json& object, bool awaits_data = false) {
    const std::string path = TRY(path_for(object));
    if (TRY(is_outdated_replica_set(object, path))) return {};
    const std::string own = path + "/" + url_encode(name_of(object)), kind = kind_of(object);
    Json wanted = restored(object, from_, ns_);
    const Json owners = known_owners(object);
    if (!owners.empty()) wanted["metadata"]["ownerReferences"] = owners;
    const Json earlier = spec_before_partitioned_update(object, objects_);
    if (!earlier.is_null()) wanted["spec"] = earlier;
    if (awaits_owner(object) || keeps_field_managers(object) || !earlier.is_null()) annotate(wanted, kRestorePending);
    if (awaits_data) annotate(wanted, api::volume_data::kRestoring);
    const std::string volume =
        kind == "PersistentVolumeClaim" && !awaits_data ? static_volume_of(object, from_ != ns_) : "";
    if (!volume.empty()) wanted["spec"]["volumeName"] = volume;
    auto made = kind == "Service" ? make_service(path, wanted) : cluster_.ask("POST", path, wanted);
    if (!made && made.error().is(Reason::kAlreadyExists) && is_new_ && kind == "ServiceAccount")
      made = cluster_.ask("PATCH", own, wanted);
    if (!made) {
      // A full quota refuses an object before it is found to exist.
      if (auto there = cluster_.ask("GET", own)) {
        made = std::move(there);
        ++kept_;
      }
    } else {
      ++made_;
      for (const LeftOutClaim& claim : left_out_)
        if (kind == "PersistentVolumeClaim" && claim.name == name_of(object))
          options_.tell("claim " + name_of(*made) + " is created without data: " + claim.reason +
                        (volume.empty()
                             ? ""
                             : ". It is Pending until the PersistentVolume " + printable(volume) + " is available"));
    }
    if (!made) return made.error();
    if (is_pending(*made) && !earlier.is_null()) TRY(resume_update(own, earlier, json::find(object, "spec")));
    if (is_pending(*made)) ownerless_.emplace_back(&object, own);
    if (!uid_of(object).empty()) uids_[uid_of(object)] = uid_of(*made);
    return {};
  }

  // Once the controller has made the earlier template its current revision, the update can begin again.
  Status resume_update(const std::string& path, const Json& earlier, const Json& spec) {
    const MonoTime end = cluster_.clock().mono() + options_.patience;
    for (; json::str(TRY(cluster_.ask("GET", path)), {"status", "currentRevision"}).empty();
         sleep_for(milliseconds(50))) {
      TRY(cluster_.goes_on());
      if (cluster_.clock().mono() >= end)
        return Error(Reason::kTimeout, "it has no revision yet. Run the restore again");
    }
    (void)TRY(cluster_.ask("PATCH", path, json::object_of("spec", json::make_merge_patch(earlier, spec))));
    return {};
  }

  Status give_owners(const Json& object, const std::string& path) {
    Json patch = Json::object();
    // A restore that has failed to create an owner is run again, and then finds the object by the annotation.
    if (options_.skips_refused_objects || !awaits_owner(object))
      patch["metadata"]["annotations"][kRestorePending] = nullptr;
    if (Json owners = known_owners(object); !owners.empty()) patch["metadata"]["ownerReferences"] = std::move(owners);
    if (keeps_field_managers(object)) patch["metadata"]["managedFields"] = field_managers_of(object);
    (void)TRY(cluster_.ask("PATCH", path, patch));
    return {};
  }

  Cluster& cluster_;
  const BackupOptions& options_;
  const Json contents_;
  const Json& objects_;
  const std::vector<const Json*> chosen_;
  const std::vector<LeftOutClaim> left_out_;
  const std::string from_, ns_, id_;
  bool is_new_ = false;  // this restore, or an interrupted run of it, has created the namespace
  std::set<std::string> chosen_uids_;
  std::map<std::string, std::vector<Cluster::Kind>> kinds_;
  std::map<std::string, std::string> uids_;                     // what they were, and are
  std::vector<std::pair<const Json*, std::string>> ownerless_;  // made before their owners; with their paths
  size_t made_ = 0, kept_ = 0;
};

}  // namespace

Result<Json> read_contents(archive::TarReader& backup) {
  archive::TarEntry item;
  if (!TRY(backup.next(item)) || item.name != "backup.json" || item.size > kLargestContents)
    return Error(Reason::kInvalid, "the file is not a namespace backup");
  std::string text;
  int64_t offset = 0;
  for (std::string_view piece; !(piece = TRY(backup.data(offset))).empty() && std::ssize(text) < kLargestContents;)
    text += piece;
  Json contents = TRY(json::parse_json(text));
  if (json::integer(contents, "format") != kBackupFormat)
    return Error(Reason::kInvalid, "the backup was written by a newer version of Skerry");
  return contents;
}

std::string id_of_backup(const Json& contents) { return crypt::sha256_hex(json::dump(contents)).substr(0, 16); }

Status verify_volumes(archive::TarReader& backup, const Json& contents) {
  archive::TarEntry item;
  for (const Json& volume : json::list_of(contents, "volumes")) {
    const std::string claim = json::str(volume, "claim");
    if (!TRY(backup.next(item)) || item.name != "volumes/" + claim + ".tar")
      return Error(Reason::kInvalid, "the data of claim " + printable(claim) + " is missing");
  }
  if (TRY(backup.next(item))) return Error(Reason::kInvalid, "the backup contains more data than it declares");
  return {};
}

std::string left_out_of(const Json& contents) {
  const std::vector<std::string> names = json::strings(json::find(contents, "leftOut"));
  return (names.empty() ? "" : "; not in the backup, because they could not be read: " + printable(join(names, ", "))) +
         describe_left_out(claims_left_out(json::list_of(contents, "objects"), json::list_of(contents, "volumes")));
}

Result<std::string> restore_backup(Cluster& cluster, const BackupOptions& options, archive::Source tar) {
  archive::TarReader backup(std::move(tar));
  Json contents = TRY(read_contents(backup));
  return Restorer(cluster, options, std::move(contents)).run(backup);
}

}  // namespace skerry::backup
