#include "control/cluster/datastore.h"

#include "control/cluster/datastore_move.h"
#include "control/cluster/etcd_datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/membership.h"
#include "control/cluster/restored_volumes.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"
#include "lib/os/memory_limit.h"
#include "store/store/sqlite_store.h"

namespace skerry::app {
namespace {

bool is_raft_wanted(const ClusterOptions& options) {
  return options.cluster_init || options.cluster_reset || !options.server.empty();
}

}  // namespace

bool is_member(const Layout& layout) { return os::exists(member_note_file(layout)); }

Result<StoreKind> checked_store_kind(const ClusterOptions& options, const Layout& layout) {
  if (!options.etcd.endpoints.empty() || TRY(os::is_present(etcd_settings_file(layout)))) return StoreKind::kEtcd;
  return is_raft_wanted(options) || TRY(os::is_present(member_note_file(layout))) ? StoreKind::kRaft
                                                                                  : StoreKind::kSqlite;
}

StoreKind store_kind(const ClusterOptions& options, const Layout& layout) {
  return checked_store_kind(options, layout).value_or(is_raft_wanted(options) ? StoreKind::kRaft : StoreKind::kSqlite);
}

Status prepare_datastore(const DatastoreParts& parts) {
  TRY(check_not_moving(parts.layout));
  const StoreKind kind = TRY(checked_store_kind(parts.options, parts.layout));
  // A Raft member gets what it lacks from the others, unless it is reset or alone.
  if (parts.options.accept_data_loss && !is_member(parts.layout) && parts.options.server.empty() &&
      os::is_directory(parts.layout.server_dir()))
    TRY(note_lost_writes(parts.layout));
  if (kind == StoreKind::kRaft) return prepare_member(parts);
  return kind == StoreKind::kEtcd ? prepare_etcd(parts) : Status();
}

Result<Datastore> open_datastore(const DatastoreParts& parts, const store::Cipher* cipher) {
  store::SqliteOptions file;
  file.path = state_file(parts.layout);
  file.limit_bytes = parts.options.store_limit_bytes;
  if (file.limit_bytes == 0) file.limit_bytes = static_cast<int64_t>(os::memory_limit() / 4);
  file.accept_loss = parts.options.accept_data_loss;
  file.cipher = cipher;
  switch (TRY(checked_store_kind(parts.options, parts.layout))) {
    case StoreKind::kSqlite:
      return Datastore{nullptr, TRY(store::open_sqlite_store(file, parts.clock))};
    case StoreKind::kRaft: {
      OpenMember member = TRY(open_member(parts, file));
      if (file.accept_loss && member.store->node().members().size() == 1 &&
          member.store->node().members()[0].name == parts.options.node_name())
        TRY(note_lost_writes(parts.layout));
      auto membership = std::make_shared<Membership>(parts, std::move(member));
      return Datastore{membership, {membership, &membership->store()}};
    }
    case StoreKind::kEtcd:
      break;
  }
  return Datastore{nullptr, TRY(open_etcd(parts, cipher, file.limit_bytes))};
}

}  // namespace skerry::app
