#include "store_life.h"

#include <filesystem>

#include "checks.h"
#include "disk.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"
#include "store/store/sqlite_store.h"

namespace skerry::sim {
namespace {

constexpr int kWriters = 4, kLives = 15;

std::string key_of(int writer) { return "/registry/things/" + std::to_string(writer); }

// Each writer has one key that lasts and one, a heartbeat, that may go back to an older value but not its revision.
struct Life {
  Process& process;
  std::vector<Write>& writes;    // that last
  std::vector<Write>& all;       // of which revisions are compared
  std::vector<int64_t>& values;  // by writer, as last begun
  std::unique_ptr<store::Store> store;

  void write(int writer) {
    for (;;) {
      sleep(between(0, 50 * kMillisecond));
      const bool beats = one_in(3);
      auto& list = beats ? all : writes;
      const std::string key = beats ? key_of(writer) + "/beat" : key_of(writer);
      const size_t index = list.size();
      list.push_back({key, ++values[static_cast<size_t>(writer)], now(), kForever, 0});
      store::Transaction t;
      t.is_volatile = beats;
      const std::string value = std::to_string(values[static_cast<size_t>(writer)]) + " " +
                                std::string(one_in(10) ? below(60000) : below(300), 'x');
      t.operations.push_back({store::Operation::Kind::kPut, key, make_bytes(value), store::Operation::kAny});
      auto revision = store->commit(std::move(t));
      if (!revision) fail("a write failed: " + revision.error().message);
      list[index].done = now();
      list[index].revision = *revision;
    }
  }

  void read(std::vector<Read>& reads) {
    for (int writer = 0; writer < kWriters; ++writer) {
      Read r{key_of(writer), 0, now(), 0, 0};
      if (auto found = store->get(r.key))
        r.value = parse_int(found->value->substr(0, found->value->find(' '))).value_or(-1);
      else if (!found.error().is(Reason::kNotFound)) fail("a value cannot be read: " + found.error().message);
      r.done = now();
      reads.push_back(r);
    }
  }
};

}  // namespace

void live_of_a_store(const std::string& folder) {
  static const SystemClock clock;
  set_sync_time(kMillisecond, 50 * kMillisecond);
  std::vector<Write> writes, all;
  std::vector<Read> reads;
  std::vector<int64_t> values(kWriters);
  const std::string disk = folder + "/disk";
  std::filesystem::create_directories(disk);
  bool open = false;
  for (int i = 0; i < kLives; ++i) {
    Process& process = make_process("store", disk);
    auto* life = new Life{process, writes, all, values, nullptr};
    open = false;
    start(process, [&, life] {
      store::SqliteOptions options;
      options.path = disk + "/state.db";
      options.keep = std::chrono::milliseconds(below(2000));
      options.compact_after = 50;
      options.volatile_room = 20;
      auto store = store::open_sqlite_store(options, clock);
      if (!store) fail("the store does not open: " + store.error().message);
      life->store = std::move(*store);
      life->store->set_listener([last = life->store->revision()](int64_t revision, const store::Transaction&) mutable {
        if (revision <= last)
          fail("the listener hears of revision " + std::to_string(revision) + " after " + std::to_string(last));
        last = revision;
      });
      life->read(reads);
      for (int w = 0; w < kWriters; ++w) start(*current(), [life, w] { life->write(w); });
      start(*current(), [life] {
        for (;;) {
          sleep(between(0, 500 * kMillisecond));
          if (Status done = one_in(2) ? life->store->flush() : life->store->compact(life->store->revision()); !done)
            fail("housekeeping failed: " + done.error().message);
        }
      });
      open = true;
    });
    // Also while it opens.
    sleep(between(0, one_in(20) ? 70 * kSecond : 300 * kMillisecond));
    kill(process);
    close_files(disk);
    if (one_in(2)) cut_power(disk);
    note(std::string(open ? "killed" : "killed while it opened") + " after " + std::to_string(writes.size()) +
         " writes");
  }
  for (auto& wrong : {find_lost_write(writes, reads), find_revision_going_back(writes), find_revision_going_back(all)})
    if (wrong) fail(*wrong);
}

}  // namespace skerry::sim
