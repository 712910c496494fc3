#include "control/cluster/rollback_detector.h"

#include <doctest/doctest.h>

#include "kube/api/replication_reports.h"
#include "store/replicated/testing.h"
#include "store/store/epochs.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store_impl.h"

namespace skerry::app {
namespace {

// The cluster "A", with one volume that has a copy on the node "disk".
struct RolledBackStore : replica::testing::Cluster {
  static constexpr char kVolume[] = "/registry/persistentvolumes/v";

  RolledBackStore() {
    found(1);
    put("/registry/namespaces/kube-system", R"({"metadata":{"uid":"A"}})");
    put(store::kEpochsKey, "7.0.0");
    end_hold();
  }
  void put(const std::string& key, const std::string& value) {
    store::Transaction transaction;
    transaction.operations.push_back({store::Operation::Kind::kPut, key, make_bytes(value)});
    REQUIRE((*this)[leader()].commit(std::move(transaction)));
  }
  void end_hold() {
    Json volume;
    volume["spec"]["csi"]["driver"] = api::replication::kDriver;
    api::replication::Record record;
    record.version = record.lineage = 1;
    record.copies.emplace_back().node = "disk";
    api::replication::set_record(volume, record);
    put(kVolume, json::dump(volume));
  }
  bool is_held() {
    return (*this)[1].get(kVolume).value().value->find(api::replication::kRestored) != std::string::npos;
  }
  bool lacks(const char* node, const char* question) {
    return RollbackDetector((*this)[1], clock).check(node, question).value().lacks_writes;
  }
};

TEST_CASE("rollback detector: a loss holds all volumes once, whichever server hears of it again") {
  RolledBackStore s;
  CHECK_FALSE(s.lacks("till", "5.0.2.2,seen!=B"));
  CHECK_FALSE(s.is_held());
  CHECK(s.lacks("till", "5.0.2.2,seen!=A"));
  CHECK(s.is_held());
  s.end_hold();
  s.put(store::kEpochsKey, "7.0.0 8.3.4");
  for (const char* node : {"till", "other-till"}) CHECK(s.lacks(node, "5.0.2.2,seen!=A"));
  CHECK_FALSE(s.is_held());
  for (const bool is_first : {true, false}) {
    CHECK(s.lacks("disk", "5.0.2.2,seen!=A"));
    CHECK(s.is_held() == is_first);
    s.end_hold();
  }
  CHECK(s.lacks("till", "9.4.900000.900000,seen!=A"));
  CHECK(s.is_held());
}

TEST_CASE("rollback detector: a known loss ends only with a restore or the return of the newer state") {
  RolledBackStore s;
  s.put(store::kEpochsKey, "7.0.0 8.3.4");
  CHECK(s.lacks("till", "7.0.2.2,seen!=A,seen!=7"));
  CHECK_FALSE(s.lacks("till", "7.0.2.2,seen!=A,seen!=6"));
  s.put(store::kEpochsKey, "7.0.0 8.3.2000000");
  CHECK_FALSE(s.lacks("till", "7.0.2.2,seen!=A,seen!=7"));
}

TEST_CASE("rollback detector: unreadable epochs confirm nothing") {
  RolledBackStore s;
  auto db = store::Database::open(s.options_of(1).store.path, SQLITE_OPEN_READWRITE);
  REQUIRE(replica::testing::eventually(
      [&] { return db->run("UPDATE log SET value='damaged' WHERE key='/skerry/epochs'").has_value(); }));
  CHECK_FALSE(RollbackDetector(s[1], s.clock).check("till", "5.0.2.2,seen!=A"));
}

TEST_CASE("rollback detector: epochs from before an earlier version's restore prove no loss") {
  RolledBackStore s;
  s.put(store::kEpochsKey, "7.0.0.41");
  for (const uint64_t cluster : {42U, 41U})
    CHECK(RollbackDetector(s[1], s.clock, cluster).check("till", "5.0.2.2,seen!=A").value().lacks_writes ==
          (cluster == 41));
}

TEST_CASE("rollback detector: a restore is no loss, even if the next server recorded no epoch") {
  RolledBackStore s;
  const std::string snapshot = s.folder.path + "/snapshot";
  store::SqliteOptions file;
  file.path = s.folder.path + "/restored";
  REQUIRE(s[1].snapshot(snapshot));
  REQUIRE(store::restore_snapshot(snapshot, file.path));
  const auto restored = store::open_sqlite_store(file, s.clock).value();
  store::Transaction write;
  write.operations.push_back({store::Operation::Kind::kPut, "/later", make_bytes("x")});
  REQUIRE(restored->commit(std::move(write)));
  REQUIRE(store::begin_epoch(*restored, file.path));
  CHECK_FALSE(RollbackDetector(*restored, s.clock).check("till", "5.90000.90002.90002,seen!=A").value().lacks_writes);

  s.put(store::kEpochsKey, "7.0.0.41 8.2000000.2000000.41");  // As many revisions without a restore.
  CHECK(s.lacks("till", "5.90000.90002.90002,seen!=A"));
}

TEST_CASE("rollback detector: accepting the loss replaces unreadable epochs") {
  for (const bool is_member : {false, true}) {
    RolledBackStore s;
    s.stop(1);
    const store::SqliteOptions file = s.options_of(1).store;
    REQUIRE(store::Database::open(file.path, SQLITE_OPEN_READWRITE)
                ->run("UPDATE log SET value='damaged' WHERE key='/skerry/epochs'"));
    if (is_member) {
      s.options.records_epochs = s.options.store.accept_loss = true;
      s.start(1);
      REQUIRE(replica::testing::eventually([&] { return store::epochs_of(s[1]).has_value(); }));
      CHECK(s.lacks("till", "5.0.2.2,seen!=A"));
    } else {
      const auto single = store::open_sqlite_store(file, s.clock).value();
      CHECK_FALSE(store::begin_epoch(*single, file.path));
      REQUIRE(store::begin_epoch(*single, file.path, true));
      CHECK(store::epochs_of(*single).value().size() == 1);
    }
  }
}

}  // namespace
}  // namespace skerry::app
