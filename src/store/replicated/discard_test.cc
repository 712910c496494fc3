#include "store/replicated/discard.h"

#include <doctest/doctest.h>

#include <fstream>

#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "store/raft/log_files.h"
#include "store/replicated/message.h"
#include "store/replicated/testing.h"
#include "store/store/epochs.h"
#include "store/store/snapshot_edits.h"
#include "store/store/snapshots.h"

namespace skerry::replica::testing {
namespace {

// Three members, of which `first` leads at the beginning.
struct ImagedCluster : Cluster {
  MemberId first = 0, second = 0, third = 0;

  ImagedCluster() {
    options.records_epochs = true;
    options.replaced_store = folder.path + "/replaced";
    found(3);
    first = leader();
    second = first % 3 + 1;
    third = second % 3 + 1;
  }
  bool put(MemberId id, const std::string& key) {
    store::Transaction transaction;
    transaction.operations.push_back({store::Operation::Kind::kPut, key, make_bytes("x")});
    return (*this)[id].commit(std::move(transaction)).has_value();
  }
  void must_put(MemberId id, const std::string& key) {
    REQUIRE(eventually([&] { return put(id, key); }));
  }
  void take_image(MemberId id) {
    std::filesystem::copy(home(id), home(id) + ".image", std::filesystem::copy_options::recursive);
  }
  void put_back(MemberId id) {
    std::filesystem::remove_all(home(id));
    std::filesystem::rename(home(id) + ".image", home(id));
  }
  // The other two write in a later term than `term`.
  void continue_without_first(uint64_t term, bool cuts_logs) {
    for (const MemberId id : {second, third}) start(id);
    for (MemberId id = leader(); (*this)[id].node().leadership().term <= term; id = leader()) {
      stop(id);
      start(id);
    }
    for (int i = 0; i < 20; ++i) must_put(second, "/other");
    for (const MemberId id : {second, third})
      if (cuts_logs) REQUIRE((*this)[id].node().cut_log());
  }
  // Stops `first` with a write that only its log has, as a power cut would.
  void leave_uncommitted_write(bool encrypted) {
    for (const MemberId id : {second, third, first}) stop(id);
    const Options own = options_of(first);
    raft::LogFiles files(own.raft.dir, 0);
    raft::Log entries = files.load().value();
    Message write{Kind::kWrites};
    store::Decided& step = write.steps.emplace_back();
    step.transaction.operations.push_back({store::Operation::Kind::kPut, "/unique", make_bytes("x")});
    if (encrypted) step.written.push_back(make_bytes("y"));
    step.revision = store::kept_revisions(own.store.path).value().newest + 1;
    write.tickets.emplace_back();
    const uint64_t term = entries.head().term + 1;
    entries.set_vote(term, first);
    entries.append(entries.last() + 1, {term, raft::LogEntry::Type::kCommand, encode(write)});
    REQUIRE(files.write(entries.begin_write()));
    for (const MemberId id : {second, third}) {
      raft::LogFiles voter(options_of(id).raft.dir, 0);
      raft::Log voted = voter.load().value();
      voted.set_vote(term, first);
      REQUIRE(voter.write(voted.begin_write()));
    }
  }
  raft::Log stored_log(MemberId id) { return raft::LogFiles(options_of(id).raft.dir, 0).load().value_or(raft::Log()); }
};

TEST_CASE("discard: the commit index reaches the disk without a further write") {
  ImagedCluster c;
  c.must_put(c.first, "/last");
  const uint64_t committed = c[c.first].node().status().committed;
  for (MemberId id = 1; id <= 3; ++id)
    CHECK(eventually([&] { return c.stored_log(id).known_committed() >= committed; }));
}

TEST_CASE("discard: a snapshot that lacks a committed write is refused") {
  ImagedCluster c;
  for (const MemberId id : {c.third, c.second}) c.stop(id);
  c.take_image(c.second);
  c.start(c.second);
  c.must_put(c.first, "/unique");
  const uint64_t term = c[c.first].node().leadership().term;
  for (const MemberId id : {c.second, c.first}) c.stop(id);
  c.put_back(c.second);
  c.continue_without_first(term, true);
  c.start(c.first);
  REQUIRE(eventually([&] { return c[c.first].node().status().diverged || c[c.first].get("/other"); }));
  CHECK(c[c.first].get("/unique"));
}

TEST_CASE("discard: uncommitted writes are listed, and the store is copied only for a snapshot or an encrypted value") {
  for (const auto& [by_snapshot, encrypted] : {std::pair{false, false}, {true, false}, {false, true}}) {
    ImagedCluster c;
    c.leave_uncommitted_write(encrypted);
    c.continue_without_first(c.stored_log(c.first).head().term, by_snapshot);
    c.start(c.first);
    REQUIRE(eventually([&] { return c[c.first].get("/other").has_value(); }));
    CHECK_FALSE(c[c.first].get("/unique"));
    auto notes = unconfirmed_write_notes(c.options_of(c.first).store.path);
    REQUIRE(notes.size() == (encrypted ? 2 : 1));
    for (std::string& note : notes) note.resize(note.find(' '));
    std::ranges::sort(notes);
    CHECK(os::read_file(notes.back()).value() == (encrypted ? "encrypted /unique eQ==\n" : "put /unique x\n"));
    CHECK(os::exists(c.options.replaced_store) == by_snapshot);
    if (!by_snapshot && notes.size() == 1) continue;
    store::SqliteOptions restored;
    restored.path = c.folder.path + "/restored";
    const std::string kept = by_snapshot ? c.options.replaced_store : notes[0];
    REQUIRE(store::restore_snapshot(kept, restored.path));
    CHECK(store::open_sqlite_store(restored, c.clock).value()->get("/unique"));
  }
}

// Overwrites `from` in place, in each file of `directory` that has it.
void overwrite_in_files(const std::string& directory, const std::string& from, const std::string& to) {
  for (const auto& file : std::filesystem::directory_iterator(directory))
    if (const size_t at = os::read_file(file.path()).value_or("").find(from); at != std::string::npos)
      std::fstream(file.path()).seekp(static_cast<std::streamoff>(at)) << to;
}

TEST_CASE("discard: nothing is replaced while a write cannot be read or saved") {
  for (const auto& [by_snapshot, is_unreadable] : {std::pair{false, true}, {true, true}, {false, false}}) {
    ImagedCluster c;
    c.leave_uncommitted_write(false);
    c.continue_without_first(c.stored_log(c.first).head().term, by_snapshot);
    const Options own = c.options_of(c.first);
    const std::string list = own.store.path + "-unconfirmed." +
                             std::to_string(store::kept_revisions(own.store.path).value().newest + 1) + ".writes";
    c.network.isolate(c.first);
    c.start(c.first);
    if (is_unreadable) overwrite_in_files(own.raft.dir, "/unique", "/broken");
    else std::filesystem::create_directory(list);
    c.network.heal();
    REQUIRE(eventually([&] { return !c[c.first].node().status().trouble.empty() || c[c.first].get("/other"); }));
    REQUIRE_FALSE(c[c.first].get("/other"));

    if (is_unreadable) overwrite_in_files(own.raft.dir, "/broken", "/unique");
    else std::filesystem::remove(list);
    REQUIRE(eventually([&] { return c[c.first].get("/other").has_value(); }));
    CHECK(os::read_file(list).value_or("") == "put /unique x\n");
    CHECK(c[c.first].node().status().trouble.empty());
  }
}

TEST_CASE("discard: a heartbeat does not count as the last write before an epoch") {
  ImagedCluster c;
  c.must_put(c.first, "/lease");
  store::Transaction heartbeat;
  heartbeat.is_volatile = true;
  heartbeat.operations.push_back({store::Operation::Kind::kPut, "/lease", make_bytes("y")});
  const int64_t revision = c[c.second].commit(std::move(heartbeat)).value();
  c.stop(c.first);
  const store::Epochs epochs = store::epochs_of(c[c.leader()]).value();
  CHECK(std::ranges::count(epochs, revision, &store::Epoch::last_write) == 0);
}

TEST_CASE("discard: a member that stopped within a takeover accepts a snapshot of the same history") {
  Cluster c;
  const Options own = c.options_of(1), leaders = c.options_of(2);
  const auto copy = store::open_copy(own.store, c.clock).value();
  REQUIRE(store::open_copy(leaders.store, c.clock)
              .value()
              ->apply_flush({{store::kEpochsKey, 101, make_bytes("7.0.0 8.1.100")}}, true, {2, 5, 101}));
  const raft::Discard discard{{}, 0, leaders.store.path, 4};
  REQUIRE(copy->apply_flush({{store::kEpochsKey, 1, make_bytes("7.0.0")}}, true, {1, 3, 1}));
  REQUIRE(copy->apply_flush({{"/lease", 50, make_bytes("x")}}, false, {2, 4, 1}));
  CHECK(keep_discarded_writes(own, *copy, discard).value());
  REQUIRE(copy->apply_flush({}, true, {2, 5, 51}));
  CHECK_FALSE(keep_discarded_writes(own, *copy, discard).value());
}

TEST_CASE("discard: a member that cannot copy its store lists the encryption keys and catches up") {
  ImagedCluster c;
  c.leave_uncommitted_write(true);
  c.continue_without_first(c.stored_log(c.first).head().term, false);
  const std::string path = c.options_of(c.first).store.path;
  const std::string copy = path + "-unconfirmed." + std::to_string(store::kept_revisions(path).value().newest + 1);
  std::filesystem::create_directories(copy + "/obstacle");
  REQUIRE(os::write_checked(c.home(c.first) + "/encryption-config.json", "{}\n", 0600));
  c.start(c.first);
  REQUIRE(eventually([&] { return c[c.first].get("/other").has_value(); }));
  CHECK(os::read_file(copy + ".writes").value_or("") == "keys e30K\nencrypted /unique eQ==\n");
  CHECK(unconfirmed_write_notes(path).back().ends_with("protect it like a Secret"));
}

}  // namespace
}  // namespace skerry::replica::testing
