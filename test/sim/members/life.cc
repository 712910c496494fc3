// The life of a store that three or five members share, or two with a witness, in rounds. After each all is mended, and
// all must work again.
#include "../life.h"

#include <algorithm>
#include <array>
#include <vector>

#include "../disk.h"
#include "machine.h"
#include "store/raft/witness/place.h"
#include "third.h"

namespace skerry::sim {
namespace {

using replica::ReplicatedStore;

constexpr int kRounds = 4;
constexpr Time kToRecover = kMinute;    // after trouble has ended
constexpr Time kToGoOn = 10 * kSecond;  // while one member is in trouble

enum class Mishap { kKilled, kPower, kStops, kPauses, kCutOff, kDeaf, kMute, kOneLink, kSlowDisk, kFullDisk, kCount };

// Small sizes, so that logs are cut and snapshots sent within seconds.
replica::Options some_options() {
  replica::Options options;
  options.store.keep = milliseconds(one_in(2) ? 300'000 : below(3000));
  options.store.compact_after = 50;
  options.records_epochs = true;
  if (one_in(2)) options.store.volatile_room = 2 + static_cast<int64_t>(below(20));
  if (one_in(4)) options.store.flush_every = milliseconds(500 + below(5000));
  if (one_in(4)) options.raft.election = 2 * options.raft.heartbeat;  // many elections, also needless ones
  if (!one_in(4)) {
    options.raft.segment_bytes = uint64_t{4096} << below(4);
    options.raft.trailing_bytes = uint64_t{2048} << below(6);
  }
  return options;
}

class Life {
 public:
  explicit Life(std::string folder) : common_{std::move(folder), some_options(), std::nullopt} {
    if (one_in(4)) common_.authority = auth::Authority::create("peers").value();
  }

  void live(bool has_witness) {
    set_sync_time(between(kMillisecond, 5 * kMillisecond), 100 * kMillisecond);
    members_.push_back(&new_machine());
    if (has_witness) third_ = new Third(common_.folder);
    for (const size_t size = third_ ? 2 : one_in(3) ? 5 : 3; members_.size() < size;) add_member();
    if (third_) add_witness();
    for (int round = 0; round < kRounds; ++round) {
      const uint64_t what = below(4);
      if (what == 0) one_mishap();
      else if (what == 1) change_members_in_a_storm();
      else storm();
      recover();
    }
    compare_members();
    clients_.judge();
  }

 private:
  Machine& new_machine() {
    auto* machine = new Machine(static_cast<int>(machines_.size()) + 1, common_);
    machines_.push_back(machine);
    machine->start();
    return *machine;
  }

  Machine& any_member() { return *members_[below(members_.size())]; }
  // Also one that is about to be a member, or no longer is; more often than not the leader.
  Machine& victim() {
    Machine* chosen = one_in(4) ? machines_[below(machines_.size())] : &any_member();
    if (one_in(2)) return *chosen;
    for (Machine* m : members_)
      if (m->status().leadership.leads && m->status().leadership.term >= chosen->status().leadership.term) chosen = m;
    return *chosen;
  }

  // Judges the history first: a fault in it says more than that something does not come about.
  void within(Time time, const std::string& what, const std::function<bool()>& holds) {
    for (const Time end = now() + time;; sleep(100 * kMillisecond)) {
      const bool held = holds();
      if (held && now() <= end) return;
      if (now() <= end) continue;
      clients_.judge();
      for (const Machine* m : machines_) note(describe(*m));
      fail("not within " + show(time) + ": " + what);
    }
  }

  static std::string describe(const Machine& m) {
    const raft::NodeStatus& s = m.status();
    std::string text = m.name + (m.runs() ? "" : " (down)") + ": term " + std::to_string(s.leadership.term) +
                       (s.leadership.leads ? " leads" : "") + ", log " + std::to_string(s.first_index) + ".." +
                       std::to_string(s.last_index) + ", committed " + std::to_string(s.committed) + ", applied " +
                       std::to_string(s.applied) + (s.removed ? ", removed" : "") + " " + s.trouble + ", members";
    for (const raft::MemberStatus& other : s.members)
      text += " " + other.member.name + (other.member.kind == raft::Kind::kLearner ? "(learner)" : "");
    if (s.witness.alone != 0) text += "; the leader is alone";
    return text + " " + s.witness.stale;
  }

  // ---- members come and go ----

  void ask_until_done(const std::string& what, const std::function<Status(raft::Node&)>& change) {
    note(what);
    within(2 * kToRecover, what, [&] {
      return any_member().does([&](ReplicatedStore& store) {
        const Status done = change(store.node());
        if (!done) note(what + ": " + done.error().message);
        return static_cast<bool>(done);
      });
    });
  }

  void add_member() {
    Machine& joiner = new_machine();
    raft::Member member = joiner.member();
    member.promote = one_in(2);
    ask_until_done(joiner.name + " is added", [&](raft::Node& n) { return n.add_member(member, milliseconds(3000)); });
    if (member.promote) {
      within(2 * kToRecover, joiner.name + " becomes a voter by itself", [&] {
        return std::ranges::any_of(joiner.status().members, [&](const raft::MemberStatus& s) {
          return s.member.id == member.id && s.member.kind == raft::Kind::kVoter;
        });
      });
    }
    ask_until_done(joiner.name + " is promoted",
                   [&](raft::Node& n) { return n.promote(member.id, milliseconds(3000)); });
    members_.push_back(&joiner);
  }

  // Its machine goes on, with its clients, as one does that nobody has switched off.
  void remove_member() {
    Machine* leaves = &victim();
    if (std::erase(members_, leaves) == 0) leaves = members_.back(), members_.pop_back();
    ask_until_done(leaves->name + " is removed", [&](raft::Node& node) {
      const Status removed = node.remove_member(leaves->box.id, milliseconds(3000));
      return !removed && removed.error().is(Reason::kNotFound) ? Status() : removed;
    });
  }

  void add_witness() {
    third_->start();
    raft::Member member;  // no id until its record is made
    ask_until_done("a witness is added", [&](raft::Node& node) -> Status {
      if (member.id == 0) {
        const raft::Member fresh = third_->new_member();
        TRY(raft::witness::create(fresh, node.identity().cluster));
        member = fresh;
      }
      return node.add_member(member, milliseconds(3000));
    });
    witness_ = member.id;
  }

  // It is replaced, or a server is, through one server or through three; or a third stays.
  void change_around_the_witness() {
    if (one_in(3)) {
      ask_until_done("the witness is removed", [&](raft::Node& node) {
        const Status removed = node.remove_member(witness_, milliseconds(3000));
        return !removed && removed.error().is(Reason::kNotFound) ? Status() : removed;
      });
      return add_witness();
    }
    if (members_.size() == 2 && one_in(2)) add_member();
    if (members_.size() == 2 || !one_in(4)) remove_member();
    if (members_.size() < 2) add_member();
  }

  void change_members_in_a_storm() {
    const uint64_t changing = start(*current(), [this] {
      sleep(between(0, 2 * kSecond));
      if (third_) return change_around_the_witness();
      const bool adds_first = members_.size() < 5 && !one_in(4);
      adds_first ? add_member() : remove_member();
      if (members_.size() < 3) add_member();
      else if (members_.size() > 3 && one_in(2)) remove_member();
    });
    storm();
    mend();
    finish(changing);
  }

  // ---- what goes wrong ----

  void befall(Machine& m, Mishap mishap, Time duration) {
    switch (mishap) {
      case Mishap::kKilled:
      case Mishap::kPower:
        return m.kill(mishap == Mishap::kPower);
      case Mishap::kStops:
        return m.stop();
      case Mishap::kPauses:
        return m.pause(duration);
      case Mishap::kCutOff:
      case Mishap::kDeaf:
      case Mishap::kMute:
        note(m.name + (mishap == Mishap::kCutOff ? " is cut off"
                       : mishap == Mishap::kDeaf ? " hears nobody"
                                                 : " is heard by nobody"));
        for (Machine* other : machines_) {
          if (mishap != Mishap::kMute) m.wire.deaf_to.insert(&other->wire);
          if (mishap != Mishap::kDeaf) other->wire.deaf_to.insert(&m.wire);
        }
        if (third_ && mishap != Mishap::kMute) m.wire.deaf_to.insert(&third_->wire);
        if (third_ && mishap != Mishap::kDeaf) third_->wire.deaf_to.insert(&m.wire);
        return;
      case Mishap::kOneLink: {
        Machine& other = any_member();
        const bool both = one_in(2);
        note(m.name + " does not hear " + other.name + (both ? ", nor the other way round" : ""));
        m.wire.deaf_to.insert(&other.wire);
        if (both) other.wire.deaf_to.insert(&m.wire);
        cut_from_ = &other;
        return;
      }
      case Mishap::kSlowDisk:
        note(m.name + " has a slow disk");
        return m.set_disk(one_in(2) ? 300 * kMillisecond : 8 * kSecond, false);
      default:
        note(m.name + " has a full disk");
        return m.set_disk(0, true);
    }
  }
  static Mishap some_mishap() { return static_cast<Mishap>(below(static_cast<uint64_t>(Mishap::kCount))); }

  void befall_the_witness() {
    const uint64_t what = below(7);
    if (what < 3) return third_->kill(what != 0);
    if (what == 3) return third_->pause(between(0, 3 * kSecond));
    if (what == 4) return third_->set_disk(one_in(2) ? between(0, kSecond) : 0, one_in(4));
    Machine& m = victim();
    note(m.name + (what == 5 ? " does not hear the witness" : " is not heard by the witness"));
    what == 5 ? m.wire.deaf_to.insert(&third_->wire) : third_->wire.deaf_to.insert(&m.wire);
  }

  // While one goes on alone no other can succeed it: that is its second mishap.
  void wait_until_whole() {
    Time since = now();
    within(kToRecover, "nobody goes on alone", [&] {
      for (const Machine* m : members_)
        if (const raft::NodeStatus& s = m->status();
            s.witness.alone != 0 || !s.witness.answers() || !s.leadership.leader)
          since = now();
      return now() - since > kSecond;
    });
  }

  // Whatever happens to one member, the others go on meanwhile.
  void one_mishap() {
    if (third_) wait_until_whole();
    Machine& m = victim();
    cut_from_ = nullptr;
    if (third_ && one_in(5)) befall_the_witness();
    else befall(m, some_mishap(), between(kSecond, one_in(5) ? kMinute : 5 * kSecond));
    sleep(between(0, 2 * kSecond));
    for (Machine* other : members_)
      if (other != &m && other != cut_from_)
        within(kToGoOn, other->name + " writes, though " + m.name + " is in trouble",
               [&] { return other->does([&](ReplicatedStore& store) { return clients_.put(store); }); });
    sleep(between(0, 3 * kSecond));
  }

  void storm() {
    const Time pace = one_in(3) ? 300 * kMillisecond : 2 * kSecond;
    for (Machine* m : machines_) m->box.keeps_dropped = one_in(2);
    for (const Time end = now() + between(2 * kSecond, 12 * kSecond); now() < end; sleep(between(0, pace))) {
      Machine& m = victim();
      const uint64_t what = below(20);
      if (third_ && what < 3) befall_the_witness();
      else if (what < 9) befall(m, some_mishap(), between(0, 3 * kSecond));
      else if (what < 12) mend();
      else if (what < 13) disturb_election(m);
      else if (what < 15) split();
      else if (what < 16) m.kill(one_in(2)), m.start();
      else if (what < 17) m.set_clock(between(-6 * 60 * kMinute, 6 * 60 * kMinute));
      else if (what < 19) spoil_line(m);
      else
        for (Machine* each : std::vector(machines_)) each->kill(true);
    }
  }

  // Over slow lines several stand at once, and those who have just voted start anew.
  void disturb_election(Machine& leader) {
    mend();
    for (Machine* m : machines_) m->wire.most = 250 * kMillisecond;
    leader.kill(false);
    sleep(between(500 * kMillisecond, kSecond));
    leader.start();
    for (int i = 0; i < 6; ++i) {
      sleep(between(0, 200 * kMillisecond));
      Machine& m = any_member();
      m.kill(true);
      m.start();
    }
  }

  void split() {
    std::array<std::vector<Machine*>, 2> sides;
    for (Machine* m : machines_) sides[below(2)].push_back(m), m->wire.deaf_to.clear();
    const bool both = !one_in(3);
    std::string names;
    for (Machine* a : sides[0]) {
      names += a->name + " ";
      for (Machine* b : sides[1]) {
        a->wire.deaf_to.insert(&b->wire);
        if (both) b->wire.deaf_to.insert(&a->wire);
      }
    }
    note(names + (both ? "are split from the others" : "do not hear the others"));
  }

  static void spoil_line(Machine& m) {
    note(m.name + " has a bad line");
    m.box.disorder_one_in = 3 + below(20);
    m.wire.cut_one_in = 10 + below(100);
    m.wire.most = between(kUsualDelay, 300 * kMillisecond);
  }

  void mend() {
    note("all is mended");
    if (third_) {
      third_->wire.deaf_to.clear();
      third_->set_disk(0, false);
      third_->start();
    }
    for (Machine* m : std::vector(machines_)) {
      m->wire.deaf_to.clear();
      m->wire.most = kUsualDelay;
      m->box.disorder_one_in = m->wire.cut_one_in = 0;
      m->set_disk(0, false);
      m->start();
    }
  }

  // ---- what must hold ----

  void recover() {
    mend();
    for (Machine* m : members_)
      within(2 * kToRecover, m->name + " writes again",
             [&] { return m->does([&](ReplicatedStore& store) { return clients_.put(store); }); });
  }

  // Heartbeats too; and what listeners have made of all they heard.
  void compare_members() {
    clients_.resting = true;
    within(kToRecover, "all members and their listeners hold the same", [&] {
      std::optional<Copy> first;
      return std::ranges::all_of(members_, [&](Machine* m) {
        return m->does([&](ReplicatedStore& store) {
          const auto all = clients_.list(store);
          if (all && !first) first = *all;
          return all && *all == *first && *all == m->copy();
        });
      });
    });
  }

  Machine::Common common_;
  Clients& clients_ = common_.clients;
  std::vector<Machine*> machines_, members_;  // all there ever were; those that vote
  const Machine* cut_from_ = nullptr;
  Third* third_ = nullptr;  // null: this life has no witness
  raft::MemberId witness_ = 0;
};

}  // namespace

const char* const kMakeTarget = "sim-members";

void live(uint64_t seed, const std::string& folder) { (new Life(folder))->live(seed % 3 == 0); }

}  // namespace skerry::sim
