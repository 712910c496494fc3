#include <algorithm>
#include <list>
#include <map>

#include "backup/namespaces/backups.h"
#include "backup/namespaces/objects.h"
#include "backup/s3.h"
#include "base/strings.h"
#include "base/thread.h"

namespace skerry::backup {
namespace {

class Restorer {
 public:
  Restorer(Cluster& cluster, const BackupOptions& options, Json contents)
      : cluster_(cluster),
        options_(options),
        contents_(std::move(contents)),
        objects_(json::list_of(contents_, "objects")),
        chosen_(worth_restoring(objects_)),
        from_(name_of(json::find(contents_, "namespace"))),
        ns_(options.ns.empty() ? from_ : options.ns) {}

  Result<std::string> run(TarReader& backup) {
    TRY(make_namespace());
    if (const Status filled = restore_volumes(backup); !filled) {
      // Half a volume would pass for a whole one.
      for (const std::string& claim : new_claims_)
        if (!cluster_.ask("DELETE", core_path(ns_, "/persistentvolumeclaims/" + claim)))
          options_.tell("delete claim " + claim + ": it does not have its data");
      return filled.error();
    }
    size_t failures = 0;
    const auto check = [&](const Json& object, const Status& done) {
      failures += !done;
      if (!done) options_.tell(printable(kind_of(object) + " " + name_of(object) + ": " + done.error().message));
    };
    for (const Json* object : chosen_)
      if (cluster_.goes_on() && !uids_.contains(uid_of(*object))) check(*object, make(*object));
    TRY(cluster_.goes_on());
    for (const auto& [object, path] : ownerless_) check(*object, give_owners(*object, path));
    const std::string told = std::to_string(made_) + " objects and " + std::to_string(volumes_) +
                             " volumes in namespace " + ns_ +
                             (kept_ ? "; " + std::to_string(kept_) + " were there, and stay as they are" : "");
    if (failures > 0) return internal_error("restored " + told + ", but " + std::to_string(failures) + " have failed");
    return told;
  }

 private:
  static std::string uid_of(const Json& object) { return json::str(object, {"metadata", "uid"}); }
  static const Json& owners_of(const Json& object) {
    return json::list_of(json::find(object, "metadata"), "ownerReferences");
  }

  Status make_namespace() {
    if (!is_dns_label(ns_)) return Error(Reason::kBadRequest, in_quotes(printable(ns_)) + " is no namespace's name");
    const auto there = cluster_.ask("GET", core_path(ns_, ""));
    if (there || !there.error().is(Reason::kNotFound)) return there ? Status() : there.error();
    Json old = json::object_or_empty(json::find(contents_, "namespace"));
    old["apiVersion"] = "v1", old["kind"] = "Namespace";
    (void)TRY(cluster_.ask("POST", "/api/v1/namespaces", restored(std::move(old), from_, ns_)));
    // Pods need it.
    for (int i = 0; i < 600 && !cluster_.ask("GET", core_path(ns_, "/serviceaccounts/default")); ++i) {
      TRY(cluster_.goes_on());
      sleep_for(milliseconds(50));
    }
    is_new_ = true;
    return {};
  }

  Status restore_volumes(TarReader& backup) {
    // What lay together may be used together.
    std::map<std::string, std::vector<std::string>> by_node;
    const Json& volumes = json::list_of(contents_, "volumes");
    const Json pods = volumes.empty() ? Json() : TRY(cluster_.list(core_path(ns_, "/pods")));
    for (const Json& volume : volumes) {
      const std::string claim = json::str(volume, "claim");
      const auto object = std::ranges::find_if(
          chosen_, [&](auto* o) { return kind_of(*o) == "PersistentVolumeClaim" && name_of(*o) == claim; });
      if (object == chosen_.end() || !is_dns_subdomain(claim)) return Error(Reason::kInvalid, "a volume has no claim");
      for (const Json& pod : pods)
        if (uses_claim(pod, claim) && !is_holder(pod))
          return Error(Reason::kConflict, "pod " + name_of(pod) + " uses claim " + claim + " in namespace " + ns_ +
                                              ": restore into another one, or delete what is there");
      const size_t before = made_;
      TRY(make(**object));
      if (made_ > before) new_claims_.push_back(claim);
      by_node[json::str(volume, "node")].push_back(claim);
    }
    std::list<Holder> holders;
    for (const auto& [node, claims] : by_node)
      TRY(holders.emplace_back(cluster_, ns_, claims, options_.tell).make(placement_of(objects_, claims, node)));
    const MonoTime end = cluster_.clock().mono() + options_.patience;
    for (Holder& holder : holders) TRY(holder.await(end));
    TarItem item;
    for (const Json& volume : volumes) {
      const std::string claim = json::str(volume, "claim");
      if (!TRY(backup.next(item)) || item.name != "volumes/" + claim + ".tar")
        return Error(Reason::kInvalid, "the data of claim " + claim + " is missing");
      int64_t offset = 0;
      for (Holder& holder : holders)
        if (std::ranges::count(holder.claims(), claim) > 0)
          TRY(holder.restore(claim, [&] { return backup.data(offset); }));
      ++volumes_;
    }
    if (TRY(backup.next(item))) return Error(Reason::kInvalid, "there is more in it than it says");
    return {};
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
    return Error(Reason::kNotFound, "this cluster has no such kind in namespaces");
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

  Status make(const Json& object) {
    const std::string path = TRY(path_for(object));
    const std::string own = path + "/" + url_encode(name_of(object)), kind = kind_of(object);
    Json wanted = restored(object, from_, ns_);
    const Json owners = known_owners(object);
    if (!owners.empty()) wanted["metadata"]["ownerReferences"] = owners;
    auto made = cluster_.ask("POST", path, wanted);
    if (!made && made.error().is(Reason::kInvalid) && kind == "Service" && without_node_ports(wanted) != wanted) {
      made = cluster_.ask("POST", path, without_node_ports(wanted));
      if (made) options_.tell("Service " + name_of(*made) + " has other node ports now");
    }
    if (!made && made.error().is(Reason::kAlreadyExists) && is_new_ && kind == "ServiceAccount")
      made = cluster_.ask("PATCH", own, wanted);
    if (!made && made.error().is(Reason::kAlreadyExists)) {
      made = cluster_.ask("GET", own);
      ++kept_;
    } else if (made) {
      ++made_;
      if (owners.size() < owners_of(object).size()) ownerless_.emplace_back(&object, own);
      if (kind == "PersistentVolumeClaim" && node_of_claim(object).empty() &&
          json::str(object, {"status", "phase"}) == "Bound")
        options_.tell("claim " + name_of(*made) + " is made without data: it was not of local-path");
    }
    if (!made) return made.error();
    if (!uid_of(object).empty()) uids_[uid_of(object)] = uid_of(*made);
    return {};
  }

  Status give_owners(const Json& object, const std::string& path) {
    Json patch;
    if ((patch["metadata"]["ownerReferences"] = known_owners(object)).empty()) return {};
    (void)TRY(cluster_.ask("PATCH", path, patch));
    return {};
  }

  Cluster& cluster_;
  const BackupOptions& options_;
  const Json contents_;
  const Json& objects_;
  const std::vector<const Json*> chosen_;
  const std::string from_, ns_;
  bool is_new_ = false;  // the namespace
  std::map<std::string, std::vector<Cluster::Kind>> kinds_;
  std::map<std::string, std::string> uids_;                     // what they were, and are
  std::vector<std::pair<const Json*, std::string>> ownerless_;  // made before their owners; with their paths
  std::vector<std::string> new_claims_;
  size_t made_ = 0, kept_ = 0, volumes_ = 0;
};

}  // namespace

Result<Json> read_contents(TarReader& backup) {
  TarItem item;
  if (!TRY(backup.next(item)) || item.name != "backup.json" || item.size > kLargestContents)
    return Error(Reason::kInvalid, "it is no backup of a namespace");
  std::string text;
  int64_t offset = 0;
  for (std::string_view piece; !(piece = TRY(backup.data(offset))).empty() && std::ssize(text) < kLargestContents;)
    text += piece;
  Json contents = TRY(json::parse_json(text));
  if (json::integer(contents, "format") != kBackupFormat)
    return Error(Reason::kInvalid, "it is a backup of a newer version of Skerry");
  return contents;
}

Result<std::string> restore_backup(Cluster& cluster, const BackupOptions& options, Source tar) {
  TarReader backup(std::move(tar));
  Json contents = TRY(read_contents(backup));
  return Restorer(cluster, options, std::move(contents)).run(backup);
}

}  // namespace skerry::backup
