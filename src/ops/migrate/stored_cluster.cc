#include "ops/migrate/stored_cluster.h"

#include <algorithm>
#include <array>

#include "control/cluster/datastore.h"
#include "control/cluster/secrets_encryption.h"
#include "lib/crypto/sha256.h"
#include "lib/os/files.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store.h"

namespace skerry::migrate {
namespace {

constexpr std::string_view kRegistryPrefix = "/registry/";
// Prefixes of keys whose objects the cluster maintains by itself.
constexpr auto kDerivedObjects = std::to_array<std::string_view>(
    {"events/", "leases.", "endpoints/", "endpointslices.", "ipaddresses.", "servicecidrs.", "apiservices.",
     "csinodes.", "controllerrevisions.", "replicasets.", "flowschemas.", "prioritylevelconfigurations.",
     "networkidentities.", "podcertificaterequests.",
     "clusterroles.rbac.authorization.k8s.io/system:", "clusterrolebindings.rbac.authorization.k8s.io/system:"});

// A store in a scratch directory, with the cipher of Skerry's own.
struct ScratchStore {
  static Result<std::unique_ptr<ScratchStore>> open(const Record& record, const std::string& copy_of = "") {
    auto scratch = std::make_unique<ScratchStore>();
    scratch->directory = record.layout().server_dir() + "/migration";
    TRY(os::remove_tree(scratch->directory));
    TRY(os::make_dirs(scratch->directory, 0700));
    app::ClusterOptions options;
    options.secrets_encryption = json::boolean(record.settings, "secrets-encryption");
    options.encryption_provider_config = json::str(record.settings, "encryption-provider-config");
    scratch->cipher = TRY(app::SecretsEncryption::open(options, record.layout(), scratch->random));
    store::SqliteOptions file;
    file.path = scratch->directory + "/state.db";
    file.cipher = scratch->cipher.get();
    if (!copy_of.empty()) TRY(store::save_snapshot(copy_of, file.path, {}));
    scratch->store = TRY(store::open_sqlite_store(file, scratch->clock));
    return scratch;
  }
  ~ScratchStore() {
    store.reset();
    (void)os::remove_tree(directory);
  }

  std::string directory;
  SystemClock clock;
  SystemRandom random;
  std::unique_ptr<app::SecretsEncryption> cipher;
  std::unique_ptr<store::Store> store;
};

// Of the parts that a user writes. Empty for a derived object.
std::string digest_of_object(std::string_view key, const Json& stored) {
  key.remove_prefix(kRegistryPrefix.size());
  if (std::ranges::any_of(kDerivedObjects, [&](std::string_view prefix) { return key.starts_with(prefix); })) return "";
  if (key.ends_with(".node-password.k3s")) return "";
  const Json& metadata = json::find(stored, "metadata");
  if (key.starts_with("pods/") && metadata.contains("ownerReferences")) return "";
  Json object = stored;
  for (const char* field : {"apiVersion", "status"}) object.erase(field);
  object["metadata"] = {json::find(metadata, "uid"), json::find(metadata, "labels"),
                        json::find(metadata, "annotations")};
  return crypt::sha256_hex(json::dump(object));
}

// Whether parts of Skerry have written the object since that time, and nobody else.
bool is_written_by_skerry(const Json& object, const std::string& since) {
  bool is_written = false;
  for (const Json& entry : json::list_of(json::find(object, "metadata"), "managedFields")) {
    if (json::str(entry, "time") < since) continue;
    const std::string manager = json::str(entry, "manager");
    const bool is_own = manager.starts_with("skerry") || manager == "kube-controller-manager" || manager == "kubelet" ||
                        manager == "apiserver";
    if (!is_own && json::str(entry, "subresource") != "status") return false;
    is_written |= is_own;
  }
  return is_written;
}

}  // namespace

Status import_objects(const Record& record, const StoredObjects& objects, int64_t revision) {
  constexpr size_t kMostBytes = 4 << 20;
  const auto scratch = TRY(ScratchStore::open(record));
  Json digests = Json::object();
  store::Transaction batch;
  size_t bytes = 0;
  for (const auto& [key, text] : objects) {
    if (const std::string digest = digest_of_object(key, TRY(json::parse_json(text))); !digest.empty())
      digests[key] = digest;
    batch.operations.push_back({store::Operation::Kind::kPut, key, make_bytes(text)});
    bytes += text.size();
    if (batch.operations.size() < store::Transaction::kBatch && bytes < kMostBytes && key != objects.rbegin()->first)
      continue;
    TRY(scratch->store->commit(std::exchange(batch, {})));
    bytes = 0;
  }
  TRY(os::write_file_atomic(
      record_path("imported.json"),
      json::dump(json::object_of("digests", std::move(digests), "time", format_rfc3339(scratch->clock.now()))), 0600));
  const std::string snapshot = scratch->directory + "/snapshot.db";
  TRY(scratch->store->snapshot(snapshot));
  return store::restore_snapshot(snapshot, app::state_file(record.layout()), revision);
}

Result<std::vector<std::string>> changes_since_import(const Record& record) {
  const std::string text = TRY(os::read_file(record_path("imported.json")));
  const Json file = TRY(json::parse_json(text));
  const std::string since = json::str(file, "time");
  Json imported = json::object_or_empty(json::find(file, "digests"));
  const auto scratch = TRY(ScratchStore::open(record, app::state_file(record.layout())));
  std::vector<std::string> changes;
  const auto add = [&](const char* verb, std::string key) {
    key.erase(0, kRegistryPrefix.size());
    key[key.find('/')] = ' ';
    changes.push_back(verb + key);
  };
  store::Page page{.values = {}, .more = true};
  while (page.more) {
    page = TRY(scratch->store->read(kRegistryPrefix, page.values.empty() ? "" : page.values.back().key, 100));
    for (const store::Value& value : page.values) {
      const Json object = value.value ? json::parse_json(*value.value).value_or(Json()) : Json();
      const std::string before = json::str(imported, value.key);
      const std::string now = object.is_object() ? digest_of_object(value.key, object) : "unreadable";
      imported.erase(value.key);
      if (now != before && !is_written_by_skerry(object, since))
        add(before.empty() ? "created " : "changed ", value.key);
    }
  }
  for (const auto& entry : imported.items()) add("deleted ", entry.key());
  return changes;
}

}  // namespace skerry::migrate
