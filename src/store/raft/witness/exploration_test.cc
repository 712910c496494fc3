// Every state that two servers and a witness can reach within small bounds, with the real rules.h.
//
// What servers say to each other is the library's business, and happens at once here or never. What they say to the
// witness stays on its way for ever: it may arrive late, again, or not at all, and its answer may be lost.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <string>
#include <type_traits>

#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {
namespace {

constexpr int kLastTerm = 3, kLastSubterm = 2, kLongestLog = 4;
struct Bounds {
  int term, subterm, log;
};

enum class Fault {
  kNone,
  kVotesForAnyLog,
  kVotesForTheSameEra,
  kLooksAtSubtermsAlone,
  kVotesTwice,
  kHelpsADeposedLeader,
  kTakesALateRequest,
  kForgets,
  kCountedWithoutLeave,
  kCountedInTheNextSubterm,
  kCountedBeforeTheSync,
};

// All of bytes, so that a state is its own key.
struct Line {
  uint8_t term, subterm;
};
struct Log {
  uint8_t size;
  Line lines[kLongestLog];
  Era era() const { return size ? Era{lines[size - 1].term, lines[size - 1].subterm} : Era{}; }
  bool begins_with(const Log& other) const {
    return size >= other.size && std::memcmp(lines, other.lines, other.size * sizeof(Line)) == 0;
  }
  Log first(int n) const {
    Log out{};
    out.size = static_cast<uint8_t>(n);
    std::memcpy(out.lines, lines, out.size * sizeof(Line));
    return out;
  }
};
enum Role : uint8_t { kFollows, kStands, kLeads };
struct Box {
  uint8_t term, voted;  // 0, or 1 + the box
  Role role;
  Log log;
  uint8_t synced;
  Line granted;
};
struct alignas(8) Shop {
  Box boxes[2];
  uint8_t term, vote, keeper;  // the witness
  Line alone;
  uint8_t asked[2][kLastTerm + 1];  // for each box and term: the subterms for which it has asked to be alone, as bits
  uint8_t stood[2][kLastTerm + 1];  // 0, or 1 + the era with which it has asked for the vote
  uint8_t leaders[kLastTerm + 1];   // 0, or 1 + the box
  Log committed;
  uint8_t committed_in;
  uint8_t unused[7];
};
static_assert(std::has_unique_object_representations_v<Shop>);

// The states that were reached, in that order. The standard's containers take most of the time where nothing is
// inlined.
class Shops {
 public:
  size_t size() const { return size_; }
  Shop at(size_t i) const { return shops_[i]; }
  void add(const Shop& shop) {
    uint64_t words[sizeof shop / 8], hash = 0;
    std::memcpy(words, &shop, sizeof shop);
    for (const uint64_t word : words) hash = ((hash ^ hash >> 32) + word) * 0x9e3779b97f4a7c15;
    for (size_t slot = hash >> (64 - kBits);; slot = (slot + 1) % (1 << kBits)) {
      if (slots_[slot] == 0) {
        if (size_ == kMost) std::abort();
        shops_[size_++] = shop;
        slots_[slot] = static_cast<uint32_t>(size_);
      }
      if (std::memcmp(&shops_[slots_[slot] - 1], &shop, sizeof shop) == 0) return;
    }
  }
  Shops() = default;
  Shops(const Shops&) = delete;
  ~Shops() {
    std::free(shops_);
    std::free(slots_);
  }

 private:
  static constexpr size_t kBits = 22, kMost = 3'000'000;
  Shop* shops_ = static_cast<Shop*>(std::calloc(kMost, sizeof(Shop)));
  uint32_t* slots_ = static_cast<uint32_t*>(std::calloc(1 << kBits, sizeof(uint32_t)));  // 1 + where in shops_
  size_t size_ = 0;
};

class Exploration {
 public:
  Exploration(Bounds bounds, Fault fault) : bounds_(bounds), fault_(fault) {}

  // What was violated; "" if nothing.
  std::string run() {
    reach(Shop{});
    for (size_t i = 0; i < seen_.size() && violated_.empty(); ++i) {
      const Shop shop = seen_.at(i);
      for (int box = 0; box < 2; ++box) {
        act(shop, box);
        deliver(shop, box);
      }
      if (fault_ == Fault::kForgets) {
        Shop next = shop;
        keep(next, {});
        reach(next);
      }
    }
    return violated_;
  }
  size_t states() const { return seen_.size(); }
  int lone_commits = 0, takeovers = 0, takeovers_after_rejoining = 0;

 private:
  void reach(Shop shop) {
    for (int i = 0; i < 2; ++i) {
      // A leader has always asked: it is as good as if he had not, as the request need never arrive.
      const Box& box = shop.boxes[i];
      if (box.role == kLeads) shop.asked[i][box.term] |= static_cast<uint8_t>(1 << box.log.era().subterm);
      // Requests of past terms are refused for ever, and only make more states. One fault needs them.
      for (int term = 0; term < shop.term && fault_ != Fault::kHelpsADeposedLeader; ++term)
        shop.asked[i][term] = shop.stood[i][term] = 0;
    }
    seen_.add(shop);
  }

  static Record record_of(const Shop& s) { return {s.term, s.vote, {s.alone.term, s.alone.subterm}, s.keeper}; }
  static Line line_of(Era era) { return {static_cast<uint8_t>(era.term), static_cast<uint8_t>(era.subterm)}; }
  static void keep(Shop& s, const Record& r) {
    s.term = static_cast<uint8_t>(r.term);
    s.vote = static_cast<uint8_t>(r.vote);
    s.keeper = static_cast<uint8_t>(r.keeper);
    s.alone = line_of(r.alone);
  }
  static void follow(Box& box, int term) {
    if (term > box.term) box.voted = 0;
    box.term = static_cast<uint8_t>(term);
    box.role = kFollows;
    box.granted = {};
  }

  // The faults of the witness are planted by deceiving the real rule.
  Answer answer(const Record& record, Request request) const {
    Record seen = record;
    const bool votes = request.ask == Ask::kVote;
    if (votes && fault_ == Fault::kVotesForAnyLog) request.era = {99, 0};
    if (votes && fault_ == Fault::kVotesForTheSameEra) ++request.era.subterm;
    if (votes && fault_ == Fault::kLooksAtSubtermsAlone)
      request.era.term = std::max(request.era.term, record.alone.term);
    if (votes && fault_ == Fault::kVotesTwice) seen.vote = request.from;
    if (!votes && fault_ == Fault::kHelpsADeposedLeader) request.term = std::max(request.term, record.term);
    if (!votes && fault_ == Fault::kTakesALateRequest) seen.alone = {};
    const Answer out = decide(seen, request);
    return out.granted ? out : Answer{false, record};
  }

  uint64_t counted(const Box& box) const {
    Era granted{box.granted.term, box.granted.subterm};
    const Era era = box.log.era();
    if (fault_ == Fault::kCountedWithoutLeave) granted = era;
    if (fault_ == Fault::kCountedInTheNextSubterm && granted.term == era.term) granted = era;
    return shortcut(granted, era, fault_ == Fault::kCountedBeforeTheSync ? box.log.size : box.synced);
  }

  void elect(Shop& s, int i) {
    Box& box = s.boxes[i];
    if (i == 1 && box.log.size == 0 && s.leaders[1] + s.leaders[2] + s.leaders[3] == 0) return;  // the boxes are alike
    if (s.leaders[box.term] != 0) violated_ = "two leaders in a term";
    if (box.term > s.committed_in && !box.log.begins_with(s.committed)) violated_ = "a leader lacks what is committed";
    if (box.log.size == bounds_.log) return;
    s.leaders[box.term] = static_cast<uint8_t>(i + 1);
    box.role = kLeads;
    const Line first{box.term, line_of(box.log.era()).subterm};
    box.log.lines[box.log.size++] = first;
    reach(s);
  }

  // With a majority for the leader's first `n` entries.
  void commit(Shop& s, int i, int n) {
    const Box& box = s.boxes[i];
    if (n == 0 || box.log.lines[n - 1].term != box.term) return;
    const Log log = box.log.first(n);
    if (s.committed.begins_with(log)) return;
    if (!log.begins_with(s.committed)) violated_ = "two entries are committed at one index";
    for (const Box& other : s.boxes)
      if (other.role == kLeads && other.term > box.term && !other.log.begins_with(log))
        violated_ = "a deposed leader commits";
    s.committed = log;
    s.committed_in = box.term;
  }

  void act(const Shop& shop, int i) {
    const Box &box = shop.boxes[i], &other = shop.boxes[1 - i];
    Shop s = shop;
    Box &me = s.boxes[i], &peer = s.boxes[1 - i];
    auto done = [&] {
      reach(s);
      s = shop;
    };
    if (box.role != kFollows) {  // it loses its power
      me.log = box.log.first(box.synced);
      follow(me, box.term);
      done();
    }
    if (box.role != kLeads && box.term < bounds_.term) {  // it stands
      follow(me, box.term + 1);
      me.role = kStands;
      me.voted = static_cast<uint8_t>(i + 1);
      s.stood[i][me.term] = static_cast<uint8_t>(1 + box.log.era().term * 4 + box.log.era().subterm);
      done();
    }
    if (box.role == kStands && other.synced == other.log.size &&
        (other.term < box.term || (other.term == box.term && other.voted == 0)) &&
        std::pair(box.log.era().term, box.log.size) >= std::pair(other.log.era().term, other.log.size)) {
      follow(peer, box.term);
      peer.voted = static_cast<uint8_t>(i + 1);
      elect(s, i);
      s = shop;
    }
    if (box.role != kLeads) return;

    const Line last = line_of(box.log.era());
    for (int subterm = last.subterm; subterm <= bounds_.subterm && box.log.size < bounds_.log; ++subterm) {
      me.log.lines[me.log.size++] = {box.term, static_cast<uint8_t>(subterm)};  // a write, or the end of the subterm
      done();
    }
    me.synced = box.log.size;
    done();
    const int witness_has = static_cast<int>(counted(box));
    for (int n = 1; n <= box.log.size && other.term <= box.term; ++n) {  // the other gets entries, synced here or not
      follow(peer, box.term);
      if (!other.log.begins_with(box.log.first(n))) peer.log = box.log.first(n);
      peer.synced = peer.log.size;
      reach(s);
      commit(s, i, std::min(n, std::max<int>(box.synced, witness_has)));
      done();
    }
    if (witness_has == 0) return;
    for (int later = box.term + 1; later <= bounds_.term; ++later)
      if (shop.leaders[later] != 0) violated_ = "a deposed leader confirms a read";
    ++lone_commits;
    commit(s, i, std::min<int>(witness_has, box.synced));
    done();
  }

  void deliver(const Shop& shop, int i) {
    for (int term = 1; term <= bounds_.term; ++term) {
      if (const int era = shop.stood[i][term] - 1; era >= 0)
        deliver(shop, i, Ask::kVote, term, {static_cast<uint64_t>(era / 4), static_cast<uint64_t>(era % 4)});
      for (int subterm = 0; subterm <= bounds_.subterm; ++subterm)
        if (shop.asked[i][term] & (1 << subterm))
          deliver(shop, i, Ask::kAlone, term, {static_cast<uint64_t>(term), static_cast<uint64_t>(subterm)});
    }
  }

  void deliver(const Shop& shop, int i, Ask ask, int term, Era era) {
    const Answer got =
        answer(record_of(shop), {ask, 1, 3, static_cast<MemberId>(i + 1), static_cast<uint64_t>(term), era});
    if (!got.granted) return;
    Shop s = shop;
    keep(s, got.record);
    reach(s);  // the answer is lost
    Box& box = s.boxes[i];
    if (box.term != term) return;
    if (ask == Ask::kAlone && box.role == kLeads) {
      box.granted = line_of(era);
      reach(s);
    } else if (ask == Ask::kVote && box.role == kStands) {
      takeovers += shop.committed.size > 0 && shop.leaders[shop.committed_in] != i + 1;
      takeovers_after_rejoining += shop.keeper == 2 - i && shop.alone.term == era.term;
      elect(s, i);
    }
  }

  const Bounds bounds_;
  const Fault fault_;
  Shops seen_;
  std::string violated_;
};

void check_exploration(Bounds bounds) {
  Exploration exploration(bounds, Fault::kNone);
  CHECK(exploration.run() == "");
  CHECK(exploration.lone_commits > 0);
  CHECK(exploration.takeovers > 0);
  CHECK(exploration.takeovers_after_rejoining > 0);
  CHECK(exploration.states() > 100'000);
}

TEST_CASE("witness: in no order of events is a committed entry lost or a stale read confirmed") {
  check_exploration({.term = 3, .subterm = 1, .log = 3});
  check_exploration({.term = 2, .subterm = 2, .log = 3});
}

TEST_CASE("witness: the exploration finds each fault that is planted") {
  for (int fault = 1; fault <= static_cast<int>(Fault::kCountedBeforeTheSync); ++fault) {
    CAPTURE(fault);
    const auto planted = static_cast<Fault>(fault);
    const Bounds bounds = planted == Fault::kLooksAtSubtermsAlone ? Bounds{3, 1, 2} : Bounds{2, 1, 3};
    CHECK(Exploration(bounds, planted).run() != "");
  }
}

}  // namespace
}  // namespace skerry::raft::witness
