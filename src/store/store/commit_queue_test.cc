#include "store/store/commit_queue.h"

#include <doctest/doctest.h>

#include <atomic>
#include <deque>

#include "lib/base/guarded.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/thread_io.h"

namespace skerry::store {
namespace {

using GroupSizes = std::vector<size_t>;

// A queue whose first write lasts until release(), with callers on threads of their own.
class HeldQueue {
 public:
  explicit HeldQueue(const CommitQueue::Limits& limits) : queue(limits, [this](auto group) { return write(group); }) {
    start_caller();
    holds_.wait(0);
  }
  ~HeldQueue() {
    release();
    queue.close();
  }

  // Returns when they all wait in the queue.
  void add_waiting(size_t count) {
    for (const size_t goal = queue.waiting() + count; queue.waiting() < goal;) {
      const size_t before = queue.waiting();
      start_caller();
      while (queue.waiting() == before) sleep_for(milliseconds(1));
    }
  }
  void release() { released_.store(1); }
  // Waits for all callers, and checks that they were written in order of arrival.
  GroupSizes finish() {
    release();
    callers_.clear();
    for (size_t i = 1; i < pendings_.size(); ++i) CHECK(*pendings_[i - 1].result < *pendings_[i].result);
    CHECK(failures_ == 0);
    return *sizes_.lock();
  }
  void commit() {
    Pending pending;
    CHECK(queue.submit(pending));
  }

  std::atomic<bool> syncs{true};
  CommitQueue queue;

 private:
  void start_caller() {
    callers_.emplace_back("caller", [this, &pending = pendings_.emplace_back()] {
      if (!queue.submit(pending) || *pending.result == 0) ++failures_;
    });
  }
  bool write(std::span<Pending* const> group) {
    holds_.store(1);
    released_.wait(0);
    for (Pending* pending : group) pending->result = ++revision_;
    sizes_.lock()->push_back(group.size());
    return syncs;
  }

  Awaited<uint32_t> holds_{0}, released_{0};
  int64_t revision_ = 0;
  std::atomic<int> failures_{0};
  Guarded<GroupSizes> sizes_;
  std::deque<Pending> pendings_;
  std::vector<Thread> callers_;
};

constexpr std::chrono::hours kEndlessGather{1};

TEST_CASE("commit queue: callers that wait are written in order, in groups of bounded size") {
  HeldQueue held({.waiting = 7, .group = 3});
  held.add_waiting(7);
  Pending one_too_many;
  CHECK(held.queue.submit(one_too_many).error().is(Reason::kTooManyRequests));
  CHECK(held.finish() == GroupSizes{1, 3, 3, 1});
}

TEST_CASE("commit queue: one or two callers never wait for others to join") {
  HeldQueue held({.waiting = 100, .gather = kEndlessGather});
  held.add_waiting(1);
  held.finish();
  held.commit();
  CHECK(held.finish() == GroupSizes{1, 1, 1});
}

TEST_CASE("commit queue: after a group of eight, the next waits for seven") {
  HeldQueue held({.waiting = 100, .gather = kEndlessGather});
  held.add_waiting(8);
  held.finish();
  held.add_waiting(6);
  held.commit();
  CHECK(held.finish() == GroupSizes{1, 8, 7});
}

TEST_CASE("commit queue: a group does not wait for callers that stay away") {
  HeldQueue held({.waiting = 100, .gather = milliseconds(100)});
  held.add_waiting(8);
  held.finish();
  held.commit();
  CHECK(held.finish() == GroupSizes{1, 8, 1});
}

TEST_CASE("commit queue: a group without an fsync makes nobody wait") {
  HeldQueue held({.waiting = 100, .gather = kEndlessGather});
  held.syncs = false;
  held.add_waiting(8);
  held.finish();
  held.commit();
  CHECK(held.finish() == GroupSizes{1, 8, 1});
}

TEST_CASE("commit queue: only the first caller of a group waits for results that are delivered later") {
  HeldQueue held({.waiting = 4});
  std::vector<std::pair<int64_t, Thread::Id>> results;
  const auto note = [&](const Result<int64_t>& result) { results.emplace_back(result.value_or(0), Thread::self()); };
  Thread::Id first_id = nullptr;
  Thread first("first", [&] {
    first_id = Thread::self();
    held.queue.submit_then({}, note);
  });
  while (held.queue.waiting() == 0) sleep_for(milliseconds(1));
  held.queue.submit_then({}, note);
  held.add_waiting(1);
  held.queue.submit_then({}, note);
  CHECK(results.empty());
  bool is_refused = false;
  held.queue.submit_then({}, [&](const auto& result) { is_refused = result.error().is(Reason::kTooManyRequests); });
  CHECK(is_refused);
  CHECK(held.finish() == GroupSizes{1, 4});
  first.join();
  CHECK(results == decltype(results){{2, first_id}, {3, first_id}, {5, first_id}});
}

TEST_CASE("commit queue: the caller who completes a group wakes the one who waits for it") {
  HeldQueue held({.waiting = 100, .gather = kEndlessGather});
  held.add_waiting(8);
  held.finish();
  held.add_waiting(5);
  std::atomic<int> delivered{0};
  const auto count = [&](const Result<int64_t>& result) { delivered += result ? 1 : 0; };
  Thread first("first", [&] { held.queue.submit_then({}, count); });
  while (held.queue.waiting() < 6) sleep_for(milliseconds(1));
  held.queue.submit_then({}, count);
  first.join();
  CHECK(delivered == 2);
  CHECK(held.finish() == GroupSizes{1, 8, 7});
}

TEST_CASE("commit queue: closing writes what waits, and refuses more") {
  HeldQueue held({.waiting = 100, .gather = kEndlessGather});
  held.add_waiting(8);
  held.finish();
  held.add_waiting(2);
  held.queue.close();
  CHECK(held.finish() == GroupSizes{1, 8, 2});
  Pending late;
  CHECK(held.queue.submit(late).error().is(Reason::kServiceUnavailable));
}

TEST_CASE("store: a lone caller writes on its own thread, once to the log and once to the revision mark") {
  const test_support::TempDir folder;
  const SystemClock clock;
  const auto store = open_sqlite_store({.path = folder / "state.db"}, clock).value();
  Thread::Id listens_on = nullptr;
  store->set_listener([&](int64_t, const Transaction&) { listens_on = Thread::self(); });
  constexpr int kCommits = 50;
  const int64_t before = test_support::thread_writes().calls;
  for (int i = 0; i < kCommits; ++i) {
    Transaction create;
    create.operations.push_back(
        {Operation::Kind::kPut, "/" + std::to_string(i), make_bytes(std::string(1500, 'x')), 0});
    REQUIRE(store->commit(std::move(create)));
  }
  CHECK(test_support::thread_writes().calls - before == 2 * kCommits);
  CHECK(listens_on == Thread::self());
}

}  // namespace
}  // namespace skerry::store
