#include "control/cluster/etcd_datastore.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>

#include "control/cluster/restored_volumes.h"
#include "control/cluster/secrets_encryption.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/shared_files.h"
#include "control/cluster/versions.h"
#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "kube/auth/tokens.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/base/url.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/set_aside.h"
#include "lib/os/signals.h"
#include "lib/os/user_file.h"
#include "store/etcd/etcd_store.h"
#include "store/store/revision_mark.h"

namespace skerry::app {
namespace {

constexpr int kLooksForKeys = 300;
constexpr const char* kClosedForRestore = "a snapshot was being restored: restore it again";
constexpr const char* kKeysInEtcd = "keys";
constexpr const char* kSecretsKeysName = "encryption-config.json";

// A setting and its key in etcd_settings_file().
struct EtcdField {
  const char* name;
  EtcdOptions::Setting EtcdOptions::*setting;
  bool is_path = false;
};
constexpr EtcdField kEtcdFields[] = {
    {.name = "datastore-prefix", .setting = &EtcdOptions::prefix},
    {.name = "datastore-user", .setting = &EtcdOptions::user},
    {.name = "datastore-password", .setting = &EtcdOptions::password},
    {.name = "datastore-compaction", .setting = &EtcdOptions::compaction},
    {.name = "datastore-cafile", .setting = &EtcdOptions::ca_file, .is_path = true},
    {.name = "datastore-certfile", .setting = &EtcdOptions::cert_file, .is_path = true},
    {.name = "datastore-keyfile", .setting = &EtcdOptions::key_file, .is_path = true},
};

Result<std::string> etcd_pem(const Json& settings, const char* name) {
  const std::string path = json::str(settings, name);
  auto text = path.empty() ? std::string() : os::read_user_bytes(path, 1 << 20);
  if (!text) return Error(Reason::kServiceUnavailable, name + (": " + text.error().message));
  return text;
}

Result<etcd::Access> etcd_access(const Json& settings) {
  etcd::Access access;
  const std::string endpoints = json::str(settings, "datastore-endpoint");
  for (const std::string_view text : split(endpoints, ',')) {
    const auto url = Url::parse(trim(text));
    // Not shown: that of another database has its password in it.
    if (!url || (url->scheme != "https" && url->scheme != "http") || !url->user_info.empty() || url->path.size() > 1)
      return Error(Reason::kBadRequest,
                   "datastore-endpoint: must list etcd members, as https://HOST:2379,https://...; Skerry supports no "
                   "other database");
    access.endpoints.push_back(url->scheme + "://" + url->authority());
  }
  access.prefix = clean_path(json::str(settings, "datastore-prefix"));
  if (access.prefix.size() < 2 || access.prefix[0] != '/' || (access.prefix + "/").starts_with("/registry/"))
    return Error(Reason::kBadRequest,
                 "datastore-prefix: must be a path such as /skerry, and not Kubernetes' /registry");
  access.tls.ca_pem = TRY(etcd_pem(settings, "datastore-cafile"));
  access.tls.cert_pem = TRY(etcd_pem(settings, "datastore-certfile"));
  access.tls.key_pem = TRY(etcd_pem(settings, "datastore-keyfile"));
  if (access.tls.cert_pem.empty() != access.tls.key_pem.empty())
    return Error(Reason::kBadRequest, "datastore-certfile and datastore-keyfile: set both or neither");
  access.user = json::str(settings, "datastore-user");
  access.password = json::str(settings, "datastore-password");
  return access;
}

// The digest of the text, a blank, and the text sealed. Empty where there is none.
Result<std::string> keys_record(etcd::Keyspace& keys) {
  const std::string read = etcd::range(etcd::span(keys.names.keys));
  return etcd::entry_in(TRY(keys.gateway.ask("kv/txn", etcd::txn("", read))), 0).value;
}

Result<Json> open_keys_record(const std::string& record, const std::string& secret) {
  const Files sealed{{kKeysInEtcd, 0600, record.substr(record.find(' ') + 1)}};
  // What is not sealed, anybody who writes to that etcd could have put there.
  const auto opened = is_sealed(sealed[0]) ? unseal_files(sealed, secret) : Error();
  if (opened) return json::parse_json((*opened)[0].content);
  return Error(Reason::kForbidden,
               "this etcd has a cluster. To join it, set --token to what `skerry token server` prints on one of its "
               "servers (not the agent token); to create another cluster, set another datastore-prefix");
}

Result<Json> own_keys(const ClusterOptions& options, const Layout& layout) {
  Json keys = TRY(shared_files(layout));
  for (const auto& [name, value] : TRY(options.shared_settings())) keys["settings"][name] = value;
  return keys;
}

Status write_keys_record(etcd::Keyspace& keys, const Json& content) {
  const std::string text = json::dump(content), digest = auth::sha256_hex(text) + " ";
  if (TRY(keys_record(keys)).starts_with(digest)) return {};
  SystemRandom random;
  Files files{{kKeysInEtcd, 0600, text}};
  files = TRY(seal_files(std::move(files), std::string(trim(json::str(content, {"files", "server-token"}))), random));
  TRY(keys.gateway.ask("kv/txn", etcd::txn("", etcd::put(keys.names.keys, digest + files[0].content))));
  return {};
}

Status check_alone_on_etcd(etcd::Keyspace& keys, const ClusterOptions& options) {
  for (const etcd::Entry& server : TRY(keys.look()).servers)
    if (server.key != options.node_name())
      return Error(Reason::kConflict, "with etcd, encryption keys can change only while one server runs, but " +
                                          server.key +
                                          " is also running. Stop the others; they load the new keys when they start");
  return {};
}

Status join_by_keys_record(const DatastoreParts& parts, const std::string& record) {
  const auto token = auth::JoinToken::parse(TRY(auth::read_token(parts.options.token)));
  const Json shared = TRY(open_keys_record(record, token ? token->secret : ""));
  SharedSettings theirs;
  for (const auto& [name, value] : json::object_or_empty(json::find(shared, "settings")).items())
    if (value.is_string()) theirs[name] = value;
  Json ours;
  for (const auto& [name, value] : TRY(parts.options.shared_settings())) ours[name] = value;
  TRY(check_agreement(theirs, ours));
  TRY(check_shared_files(parts, shared));
  LOG_INFO("server", "joining the cluster in etcd");
  return keep_shared_files(parts.layout, shared);
}

struct KeysChange {
  std::string own, in_etcd;
};

// Two clusters can have the same token. No rotation changes both of these files.
bool is_of_other_cluster(const Json& shared, const Layout& layout) {
  return std::ranges::all_of(std::array{"tls/service.key", "tls/server-ca.crt"}, [&](const char* name) {
    const auto own = auth::read_secret_file(layout.server_dir() + "/" + name);
    return own && *own != json::str(shared, {"files", name});
  });
}

// The files that the last server has shared. Null if they equal this server's, or are not those of its cluster.
Result<Json> other_files_in(const std::string& record, const ClusterOptions& options, const Layout& layout) {
  if (record.empty() || record.starts_with(auth::sha256_hex(json::dump(own_keys(options, layout).value_or(Json())))))
    return Json();
  const std::string stored(trim(TRY(read_replaceable_secret(server_token_file(layout)))));
  // Another server may have been started with a new token first.
  for (const std::string& secret : {stored, given_secret_of(options.token)})
    if (const auto shared = open_keys_record(record, secret); shared && !is_of_other_cluster(*shared, layout))
      return json::find(*shared, "files");
  return Json();
}

// Nothing unless the cluster's encryption keys differ from this server's.
Result<std::optional<KeysChange>> changed_encryption_keys(const Json& files, const Layout& layout) {
  std::optional<KeysChange> change;
  const std::string text = json::str(files, kSecretsKeysName);
  if (text.empty()) return change;
  const std::string own = TRY(read_replaceable_secret(encryption_file(layout)));
  if (text != own) change = KeysChange{.own = own, .in_etcd = text};
  return change;
}

// The start carries it out, like a rotation that was prepared on this server.
Status prepare_missed_rotation(const Json& files, const Layout& layout) {
  const std::string tls = layout.server_dir() + "/tls", pending = tls + "/" + auth::kPendingFile;
  if (files.is_null() || TRY(os::is_present(pending))) return {};
  const auto plan = auth::plan_catch_up(tls, [&](const std::string& name) { return json::str(files, "tls/" + name); });
  if (!plan || !*plan) return {};  // A start reports damaged CA files, and a restore replaces them.
  LOG_INFO("server", "this server has missed a rotation of the CAs; loading it from etcd");
  return os::write_file_atomic(pending, **plan, 0600);
}

Status load_encryption_keys(const Json& files, const Layout& layout) {
  const std::optional<KeysChange> change = TRY(changed_encryption_keys(files, layout));
  if (!change) return {};
  LOG_INFO("server", "the encryption keys of Secrets have changed; loading them from etcd");
  const std::string file = encryption_file(layout);
  if (!change->own.empty()) TRY(os::write_file_atomic(file + "-old", change->own, 0600));
  return os::write_file_atomic(file, change->in_etcd, 0600);
}

Status load_keys_from_record(const std::string& record, const ClusterOptions& options, const Layout& layout) {
  const Json files = TRY(other_files_in(record, options, layout));
  TRY(load_encryption_keys(files, layout));
  return prepare_missed_rotation(files, layout);
}

}  // namespace

Status load_keys_from_etcd(etcd::Keyspace& keys, const ClusterOptions& options, const Layout& layout) {
  return load_keys_from_record(TRY(keys_record(keys)), options, layout);
}

Result<Json> given_etcd_settings(const ClusterOptions& options, const std::string& endpoints) {
  Json settings;
  std::error_code ec;
  for (const EtcdField& field : kEtcdFields) {
    const std::string& value = (options.etcd.*field.setting).value;
    if (!field.is_path) settings[field.name] = value;
    else if (!value.empty()) settings[field.name] = std::filesystem::absolute(value, ec).string();
  }
  settings["datastore-endpoint"] = endpoints;
  TRY(etcd_access(settings));
  return settings;
}

Result<Json> kept_etcd_settings(const Layout& layout) {
  return json::parse_json(TRY(os::read_file(etcd_settings_file(layout), 1 << 16)));
}

Result<Json> etcd_settings(const ClusterOptions& options, const Layout& layout) {
  if (const std::string given = options.etcd.endpoints; !given.empty()) return given_etcd_settings(options, given);
  Json kept = TRY(kept_etcd_settings(layout));
  const Json given = TRY(given_etcd_settings(options, json::str(kept, "datastore-endpoint")));
  for (const EtcdField& field : kEtcdFields)
    if ((options.etcd.*field.setting).given && given.contains(field.name))
      kept[field.name] = json::find(given, field.name);
  return kept;
}

Status keep_etcd_settings(const Layout& layout, const Json& settings) {
  if (kept_etcd_settings(layout).value_or(Json()) == settings) return {};
  return os::write_file_atomic(etcd_settings_file(layout), json::dump(settings) + "\n", 0600);
}

Result<std::unique_ptr<etcd::Keyspace>> reach_etcd(const Json& settings) {
  return std::make_unique<etcd::Keyspace>(TRY(etcd_access(settings)));
}

Status prepare_etcd(const DatastoreParts& parts) {
  const Layout& layout = parts.layout;
  if (os::exists(state_file(layout)) || is_member(layout))
    return Error(Reason::kConflict,
                 "datastore-endpoint: this server has its cluster on its own disk. Start it without that setting, or "
                 "migrate the cluster: skerry datastore move --to URL");
  if (parts.options.cluster_reset)
    return Error(Reason::kBadRequest,
                 "cluster-reset: does not apply to servers that use an external etcd; start without it");
  const auto keys = TRY(reach_etcd(TRY(etcd_settings(parts.options, layout))));
  std::string record = TRY(keys_record(*keys));
  if (has_cluster_keys(layout)) {
    // Otherwise this server would write its older keys over those in etcd.
    TRY(load_keys_from_record(record, parts.options, layout));
  } else if (!parts.options.server.empty()) {
    TRY(fetch_shared_files(parts));
  } else if (TRY(store::RevisionMark::read(etcd_mark_path(layout))) == 0) {
    // The first server may be starting just now.
    if (record.empty() && !TRY(keys->look()).servers.empty())
      os::wait_interruptibly([&] {
        for (int attempt = 0; record.empty() && attempt < kLooksForKeys; ++attempt) {
          sleep_for(milliseconds(200));
          record = keys_record(*keys).value_or("");
        }
      });
    if (!record.empty()) TRY(join_by_keys_record(parts, record));
  }
  const bool makes_keys = parts.options.secrets_encryption && !os::exists(encryption_file(layout)) &&
                          parts.options.encryption_provider_config.empty();
  return makes_keys ? check_alone_on_etcd(*keys, parts.options) : Status();
}

Result<std::unique_ptr<store::Store>> open_etcd(const DatastoreParts& parts, const store::Cipher* cipher,
                                                int64_t limit_bytes) {
  const Json settings = TRY(etcd_settings(parts.options, parts.layout));
  const std::string compaction = json::str(settings, "datastore-compaction");
  etcd::StoreOptions options;
  options.access = TRY(etcd_access(settings));
  options.name = parts.options.node_name();
  options.version = own_version();
  options.mark_path = etcd_mark_path(parts.layout);
  options.accept_loss = parts.options.accept_data_loss;
  options.only_new = !has_cluster_keys(parts.layout);
  options.only_existing = !options.only_new && !options.accept_loss;
  if (compaction == "always") options.compaction = etcd::Compaction::kAlways;
  if (compaction == "never") options.compaction = etcd::Compaction::kNever;
  options.limit_bytes = limit_bytes;
  options.cipher = cipher;
  if (parts.options.is_hub) options.lease = seconds(5);  // A rollout is to continue within 10 s of the leader's death.
  auto store = TRY(etcd::open_store(std::move(options), parts.clock));
  TRY(keep_etcd_settings(parts.layout, settings));
  return store;
}

Status share_keys_in_etcd(const ClusterOptions& options, const Layout& layout) {
  return write_keys_record(*TRY(reach_etcd(TRY(etcd_settings(options, layout)))), TRY(own_keys(options, layout)));
}

Status change_keys_in_etcd(const ClusterOptions& options, const Layout& layout, const std::string& text) {
  const auto keys = TRY(reach_etcd(TRY(etcd_settings(options, layout))));
  TRY(check_alone_on_etcd(*keys, options));
  Json next = TRY(own_keys(options, layout));
  next["files"][kSecretsKeysName] = text;
  return write_keys_record(*keys, next);
}

Status save_from_etcd(const ClusterOptions& options, const Layout& layout, const std::string& to, const Files& files) {
  const auto keys = TRY(reach_etcd(TRY(etcd_settings(options, layout))));
  if (const std::string closed = TRY(keys->look()).state.closed; !closed.empty())
    return Error(Reason::kConflict, "the store in etcd is closed: " + closed);
  TRY(keys->save(to, files));
  const std::string record = TRY(keys_record(*keys));
  const Json shared = TRY(other_files_in(record, options, layout));
  if (!TRY(changed_encryption_keys(shared, layout))) return {};
  return Error(Reason::kConflict,
               "the cluster's encryption keys have changed, so this server's cannot decrypt a snapshot. Start this "
               "server, which loads the new keys, and try again");
}

Status check_etcd_can_be_loaded(const ClusterOptions& options, const Layout& layout) {
  if (os::exists(state_file(layout)) || is_member(layout))
    return Error(Reason::kConflict, "datastore-endpoint: this server has its cluster on its own disk");
  const auto keys = TRY(reach_etcd(TRY(etcd_settings(options, layout))));
  const etcd::Look look = TRY(keys->look());
  if (look.state.id.empty()) TRY(keys->check_vacant());
  return look.check_no_server_runs();
}

Status load_into_etcd(const ClusterOptions& options, const Layout& layout, const std::string& snapshot, int64_t seen,
                      const std::string& name) {
  const Json settings = TRY(etcd_settings(options, layout));
  const auto keys = TRY(reach_etcd(settings));
  // One that is closed is half loaded, or was kept when it was closed.
  if (const etcd::Look look = TRY(keys->look()); !look.state.id.empty() && look.state.closed.empty()) {
    TRY(look.check_no_server_runs());
    TRY(os::free_old_name(state_file(layout)));
    TRY(keys->save(state_file(layout) + "-old", {}));
  }
  seen = std::max(seen, TRY(store::RevisionMark::read(etcd_mark_path(layout))));
  TRY(keys->load(snapshot, seen, kClosedForRestore, {{kRestoreNoteKey, name}}));
  return keep_etcd_settings(layout, settings);
}

Status open_loaded_etcd(const ClusterOptions& options, const Layout& layout) {
  const auto keys = TRY(reach_etcd(TRY(etcd_settings(options, layout))));
  return TRY(keys->look()).state.closed == kClosedForRestore ? keys->set_closed("") : Status();
}

}  // namespace skerry::app
