// What store.h promises, as test cases. One test file of each folder that has a Store includes this and defines
// contract::implementations().
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "store/store/store.h"

namespace skerry::store::contract {

inline constexpr int64_t kSmallRoom = 7;  // for volatile writes between two entries: open the store with it

// A store and the place where it keeps things.
class Subject {
 public:
  virtual ~Subject() = default;
  virtual Store& store() = 0;
  virtual void restart() = 0;
  virtual void crash() = 0;  // and start again: what was not durable is lost
  // The same store as another server has it, where servers share it.
  virtual Store& other() { return store(); }

  int steps = 3000;                     // of the random test
  int rounds = 200;                     // of the tests with threads
  bool heartbeats_are_entries = false;  // it has no cheaper way to write them
  bool starts_take_revisions = false;   // opening it may move revision() on
};

struct Implementation {
  const char* name;
  std::unique_ptr<Subject> (*make)();
};
std::vector<Implementation> implementations();

template <class Test>
void on_each(Test test) {
  for (const Implementation& implementation : implementations()) {
    const std::string name = implementation.name;
    CAPTURE(name);
    auto subject = implementation.make();
    test(*subject);
  }
}

inline Transaction put(std::string key, std::string value, int64_t expected = Operation::kAny,
                       bool is_volatile = false) {
  Transaction t;
  t.operations.push_back({Operation::Kind::kPut, std::move(key), make_bytes(std::move(value)), expected});
  t.is_volatile = is_volatile;
  return t;
}
inline Transaction del(std::string key, int64_t expected = Operation::kAny) {
  Transaction t;
  t.operations.push_back({Operation::Kind::kDelete, std::move(key), nullptr, expected});
  return t;
}

using Model = std::map<std::string, std::pair<int64_t, std::string>>;
inline Model contents(Store& store, int64_t at = 0, size_t limit = 0) {
  Model m;
  std::string after;
  while (true) {
    auto page = store.read("/", after, limit, at);
    REQUIRE(page);
    for (auto& v : page->values) m[v.key] = {v.revision, *v.value};
    if (!page->more) return m;
    after = page->values.back().key;
  }
}

TEST_CASE("store contract: conditions, revisions and several keys in one transaction") {
  on_each([](Subject& subject) {
    Store& store = subject.store();
    auto r1 = store.commit(put("/a", "1", 0));
    REQUIRE(r1);
    CHECK(store.commit(put("/a", "2", 0)).error().is(Reason::kConflict));
    CHECK(store.commit(put("/a", "2", *r1 + 5)).error().is(Reason::kConflict));
    Transaction both = put("/a", "2", *r1);
    both.operations.push_back({Operation::Kind::kPut, "/b", make_bytes("x"), 0});
    auto r2 = store.commit(both);
    REQUIRE(r2);
    CHECK(*r2 > *r1);
    Transaction half = put("/c", "2", 0);
    half.operations.push_back({Operation::Kind::kPut, "/b", make_bytes("x"), 0});
    CHECK(store.commit(half).error().is(Reason::kConflict));
    CHECK(store.get("/c").error().is(Reason::kNotFound));
    CHECK(store.get("/a")->revision == *r2);
    auto changes = store.changes_since(*r1, "/", 1);
    REQUIRE(changes);
    CHECK(changes->size() == 2);  // a revision is not split
    CHECK(*(*changes)[0].previous == "1");
    CHECK((*changes)[1].previous == nullptr);
  });
}

TEST_CASE("store contract: random operations against a model, with restarts, crashes, flushes and compaction") {
  on_each([](Subject& subject) {
    uint32_t seed = std::random_device{}();
    MESSAGE("seed " << seed);
    std::mt19937 rng(seed);
    Model model, durable;                                            // durable: without what may be lost in a crash
    std::map<std::string, std::vector<Model::mapped_type>> passing;  // what was written since and may be lost
    std::map<int64_t, Model> history;  // what can be read later: no volatile value was waiting
    int64_t last = 0, compacted = 0;
    for (int i = 0; i < subject.steps; ++i) {
      Store& store = subject.store();
      std::string key = "/k" + std::to_string(rng() % 40);
      auto it = model.find(key);
      int64_t current = it == model.end() ? 0 : it->second.first;
      switch (rng() % 24) {
        case 0:
          if (rng() % 4 == 0) {
            subject.crash();
            const Model found = contents(subject.store());
            // A volatile write may have become an entry: then it is there, and those behind it are not.
            for (auto& [k, value] : model) {
              const auto& later = passing[k];
              CHECK(
                  (found.at(k) == durable.at(k) || std::find(later.begin(), later.end(), found.at(k)) != later.end()));
            }
            CHECK(found.size() == model.size());
            model = durable = found;
          } else {
            subject.restart();
            durable = model;
          }
          passing.clear();
          CHECK(subject.store().revision() >= last);
          break;
        case 1:
          CHECK(store.flush());
          durable = model;
          passing.clear();
          break;
        case 2:
          if (rng() % 4 == 0 && last > 50) {
            compacted = std::max(compacted, last - 50);
            CHECK(store.compact(compacted));
            history.erase(history.begin(), history.lower_bound(compacted));
          }
          break;
        case 3:
        case 4:
        case 5:
        case 6: {
          auto r = store.commit(del(key, current));
          if (current == 0) {
            if (r) last = *r;
          } else {
            REQUIRE(r);
            CHECK(*r > last);
            last = *r;
            model.erase(key);
            durable.erase(key);
            passing.erase(key);
          }
          break;
        }
        case 7: {
          CHECK(store.commit(put(key, "x", current + 1)).error().is(Reason::kConflict));
          break;
        }
        default: {
          bool is_volatile = rng() % 2 == 0 && durable.contains(key);
          std::string value = "v" + std::to_string(i);
          auto r = store.commit(put(key, value, current, is_volatile));
          REQUIRE(r);
          CHECK(*r > last);
          last = *r;
          model[key] = {last, value};
          if (is_volatile) {
            passing[key].push_back(model[key]);
          } else {
            durable[key] = model[key];
            passing.erase(key);
          }
        }
      }
      if (model == durable) history[last] = model;
      if (i % 50 == 49) {
        Store& now = subject.store();
        CHECK(contents(now) == model);
        CHECK(contents(now, 0, 3) == model);
        if (history.empty()) continue;
        auto old = history.begin();
        std::advance(old, rng() % history.size());
        if (old->first >= now.compacted() && old->first > 0) CHECK(contents(now, old->first, 7) == old->second);
      }
    }
    CHECK(contents(subject.store()) == model);
  });
}

TEST_CASE("store contract: older revisions are readable until compacted, then Expired") {
  on_each([](Subject& subject) {
    int64_t first = *subject.store().commit(put("/a", "1"));
    int64_t second = *subject.store().commit(put("/a", "2"));
    int64_t third = *subject.store().commit(del("/a"));
    CHECK(contents(subject.store(), first).at("/a").second == "1");
    CHECK(contents(subject.store(), second).at("/a").second == "2");
    CHECK(contents(subject.store(), third).empty());
    CHECK(subject.store().compact(second));
    CHECK(subject.store().read("/", "", 0, first).error().is(Reason::kExpired));
    CHECK(contents(subject.store(), second).at("/a").second == "2");
    auto changes = subject.store().changes_since(second, "/", 10);
    REQUIRE(changes);
    REQUIRE(changes->size() == 1);
    CHECK((*changes)[0].value == nullptr);
    CHECK(*(*changes)[0].previous == "2");
    CHECK(subject.store().changes_since(first, "/", 10).error().message ==
          "too old resource version: " + std::to_string(first) + " (" + std::to_string(second) + ")");
    // Nothing is left of it but the revision.
    CHECK(subject.store().compact(third));
    subject.crash();
    CHECK(subject.store().revision() >= third);
    CHECK(*subject.store().commit(put("/b", "1")) > third);
  });
}

TEST_CASE("store contract: heartbeats cost no entry, and no revision is used twice for them, whatever crashes") {
  on_each([](Subject& subject) {
    int64_t last = *subject.store().commit(put("/lease", "0"));
    std::set<int64_t> seen{last};
    for (int life = 0; life < 5; ++life) {
      const uint64_t groups = subject.store().stats().groups;
      for (int i = 0; i < 50; ++i) {
        auto r = subject.store().commit(put("/lease", std::to_string(i), last, true));
        REQUIRE(r);
        CHECK(seen.insert(*r).second);
        CHECK(*r > last);
        last = *r;
      }
      if (!subject.heartbeats_are_entries) CHECK(subject.store().stats().groups - groups <= 50 / kSmallRoom + 1);
      if (life % 2 == 0) subject.crash();
      else subject.restart();
      CHECK(subject.store().revision() >= last);
      last = subject.store().get("/lease")->revision;
      CHECK(seen.contains(last));
      // Opened twice without a write it is the same state.
      const int64_t revision = subject.store().revision();
      subject.crash();
      CHECK(subject.store().revision() >= revision);
      if (!subject.starts_take_revisions) CHECK(subject.store().revision() == revision);
      last = std::max(last, subject.store().get("/lease")->revision);
    }
  });
}

TEST_CASE("store contract: the listener hears of everything in order, before the caller, also of what was in his way") {
  on_each([](Subject& subject) {
    Store& store = subject.store();
    std::atomic<int64_t> heard{0}, rounds{0};
    std::atomic<bool> ordered{true}, before{true};
    store.set_listener([&](int64_t revision, const Transaction& t) {
      if (revision <= heard) ordered = false;
      if (!t.operations.empty() && t.operations[0].key.starts_with("/round")) ++rounds;
      heard = revision;
    });
    std::vector<std::thread> threads;
    for (int t = 0; t < 8; ++t)
      threads.emplace_back([&, t] {
        for (int i = 0; i < subject.rounds; ++i) {
          auto r = store.commit(put("/" + std::to_string(t), std::to_string(i), Operation::kAny, i % 3 == 0));
          if (!r || heard < *r) before = false;
          // Of all who want it, one gets it.
          r = store.commit(put("/round" + std::to_string(i), std::to_string(t), 0));
          if (rounds <= i || (!r && !r.error().is(Reason::kConflict))) before = false;
        }
      });
    for (auto& t : threads) t.join();
    CHECK(ordered);
    CHECK(before);
    CHECK(rounds == subject.rounds);
    CHECK(store.stats().commits == uint64_t(9 * subject.rounds));
    store.set_listener(nullptr);
  });
}

TEST_CASE("store contract: what is read behind a barrier has all that was acknowledged before it") {
  on_each([](Subject& subject) {
    Store& store = subject.store();
    std::atomic<int64_t> heard{0};
    store.set_listener([&](int64_t revision, const Transaction&) { heard = revision; });
    for (int i = 0; i < subject.rounds / 2; ++i) {
      const bool is_volatile = i % 2 == 1;
      int64_t written = 0;
      std::thread([&] {
        written = *subject.other().commit(put("/a", std::to_string(i), Operation::kAny, is_volatile));
      }).join();
      REQUIRE(store.barrier());
      CHECK(heard >= written);
      CHECK(store.revision() >= written);
      CHECK(store.get("/a")->revision >= written);
    }
    store.set_listener(nullptr);
  });
}

TEST_CASE("store contract: a Conflict with another server's write comes after the listener has heard of that") {
  on_each([](Subject& subject) {
    Store& store = subject.store();
    std::atomic<int64_t> heard{0};
    store.set_listener([&](int64_t revision, const Transaction&) { heard = revision; });
    for (int i = 0; i < subject.rounds / 4; ++i) {
      const std::string key = "/k" + std::to_string(i);
      auto theirs = subject.other().commit(put(key, "theirs", 0));
      REQUIRE(theirs);
      auto ours = store.commit(put(key, "ours", 0));
      REQUIRE(!ours);
      CHECK(ours.error().is(Reason::kConflict));
      CHECK(heard >= *theirs);
    }
    store.set_listener(nullptr);
  });
}

}  // namespace skerry::store::contract
