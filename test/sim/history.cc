#include "history.h"

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <queue>
#include <set>
#include <sstream>
#include <utility>

namespace skerry::sim {
namespace {

using Kind = Call::Kind;
using End = Call::End;

constexpr std::array<std::string_view, 5> kKindWords{"write", "heartbeat", "get", "list", "watch"};
constexpr std::array<std::string_view, 5> kEndWords{"done", "stale", "conflict", "refused", "unknown"};

bool writes(const Call& c) { return c.kind == Kind::kWrite || c.kind == Kind::kHeartbeat; }
bool may_have_written(const Call& c) { return writes(c) && (c.end == End::kDone || c.end == End::kUnknown); }
std::string number(int64_t n) { return std::to_string(n); }

struct Anomaly {
  std::string text;
};
[[noreturn]] void refuse(const std::string& what, const Call* call = nullptr, const Call* other = nullptr) {
  std::string text = what;
  for (const Call* c : {call, other})
    if (c != nullptr) text += "\n  at " + show(c->begun) + ": " + to_line(*c).substr(0, 300);
  throw Anomaly{text};
}

// What a key held from one revision to the next.
struct Version {
  int64_t revision = 0, value = 0;
  const Call* write = nullptr;
  const Call* deletion = nullptr;  // may have ended it, at a revision that nobody saw
  Time gone = kForever;            // it had, by then
};
struct Key {
  std::vector<Version> versions{Version{}};
  Time unseen_put =
      kForever;  // since then a value that nobody saw may have been there, before a write without a condition

  size_t index_at(int64_t revision) const {
    const auto later = std::ranges::upper_bound(versions, revision, {}, &Version::revision);
    return static_cast<size_t>(later - versions.begin()) - 1;
  }
};

class Judge {
 public:
  explicit Judge(const std::vector<Call>& history) : history_(history) {}

  void judge() {
    gather_writes();
    gather_revisions();
    for (auto& [name, key] : keys_) try_conditions(name, key);
    for (const auto& [deleted, call] : deletions_)
      if (call->end == End::kDone && !place_.contains(call))
        refuse("a deletion is acknowledged that has no place", call);
    for (const Call& call : history_)
      if (call.kind == Kind::kWatch) follow(call);
    put_in_order();
  }

 private:
  void gather_writes() {
    for (const Call& call : history_) {
      if (call.kind == Kind::kHeartbeat) fleeting_.insert(call.key);
      else if (call.kind == Kind::kWrite || call.kind == Kind::kGet) keys_[call.key];
      if (!writes(call)) continue;
      if (call.value != 0) {
        if (!by_value_.emplace(call.value, &call).second) refuse("badly recorded: a value is written twice", &call);
      } else if (call.kind == Kind::kWrite && may_have_written(call)) {
        const Call*& best = deletions_[{call.key, call.expected}];
        if (best != nullptr && best->end == End::kDone && call.end == End::kDone)
          refuse("one value is deleted twice", best, &call);
        if (best == nullptr || call.end == End::kDone || (best->end != End::kDone && call.begun < best->begun))
          best = &call;
      }
    }
    for (const std::string& name : fleeting_) keys_.erase(name);
  }

  void gather_revisions() {
    for (const Call& call : history_) {
      if (writes(call) && call.end == End::kDone && (call.value != 0 || call.revision != 0))
        learn({call.key, call.value, call.revision}, call);
      for (const Sight& sight : call.seen) learn(sight, call);
    }
    for (const auto& [revision, change] : log_)
      if (auto key = keys_.find(change.key); key != keys_.end())
        key->second.versions.push_back({revision, change.value, change.value != 0 ? by_value_[change.value] : nullptr});
    for (const Call& call : history_) {
      if (call.kind != Kind::kWrite || call.end != End::kUnknown || call.value == 0) continue;
      if (auto key = keys_.find(call.key); key != keys_.end() && !place_.contains(&call))
        key->second.unseen_put = std::min(key->second.unseen_put, call.begun);
    }
  }

  void learn(const Sight& sight, const Call& by) {
    const std::string revision = "revision " + number(sight.revision);
    if (sight.revision <= 0) refuse("there is no " + revision, &by);
    const auto known = log_.emplace(sight.revision, Change{sight.key, sight.value, &by}).first->second;
    if (known.key != sight.key || known.value != sight.value) refuse(revision + " is used twice", known.told_by, &by);
    if (sight.value == 0) {
      if (!keys_.contains(sight.key) && !fleeting_.contains(sight.key)) refuse("nobody deleted " + sight.key, &by);
      return;
    }
    const auto write = by_value_.find(sight.value);
    if (write == by_value_.end() || write->second->key != sight.key)
      refuse("nobody wrote " + number(sight.value) + " to " + sight.key, &by);
    // A leader that is cut off shows heartbeats that are lost with it, and may be made again by the next.
    if (write->second->kind == Kind::kHeartbeat && write->second != &by) return;
    if (!may_have_written(*write->second)) refuse("a write that was refused is there", write->second, &by);
    if (const int64_t first = place_.emplace(write->second, sight.revision).first->second; first != sight.revision)
      refuse("one write is there as revision " + number(first) + " and as " + revision, write->second, &by);
  }

  void try_conditions(const std::string& name, Key& key) {
    for (size_t i = 0; i < key.versions.size(); ++i) {
      Version& version = key.versions[i];
      Version* next = i + 1 < key.versions.size() ? &key.versions[i + 1] : nullptr;
      const auto found = deletions_.find({name, version.revision});
      const Call* deletion = version.value != 0 && found != deletions_.end() ? found->second : nullptr;
      if (next != nullptr && next->value == 0) {
        if (deletion == nullptr || (deletion->revision != 0 && deletion->revision != next->revision))
          refuse("revision " + number(next->revision) + " deletes what nobody asked to delete", version.write,
                 log_[next->revision].told_by);
        next->write = deletion;
        place_[deletion] = next->revision;
        continue;
      }
      const int64_t expected = next != nullptr ? next->write->expected : Call::kAny;
      if (deletion != nullptr && deletion->revision == 0 && expected <= 0) {
        version.deletion = deletion;
        place_[deletion] = kNowhere;
      }
      const bool could_be_gone = version.value == 0 || (version.deletion != nullptr && next != nullptr &&
                                                        version.deletion->begun <= end_of(*next->write));
      if (expected == 0 ? !could_be_gone
                        : expected != Call::kAny && (version.value == 0 || expected != version.revision))
        refuse("a write is carried out though its condition does not hold; the one before it is lost", version.write,
               next->write);
    }
  }

  void follow(const Call& watch) {
    int64_t last = watch.expected;
    auto nothing_before = [&](int64_t revision) {
      for (auto it = log_.upper_bound(last); it != log_.end() && it->first < revision; ++it)
        if (!fleeting_.contains(it->second.key))
          refuse("a watch has a gap: revision " + number(it->first), &watch, it->second.told_by);
    };
    for (const Sight& sight : watch.seen) {
      if (sight.revision <= last)
        refuse("a watch hears revision " + number(sight.revision) + " after " + number(last), &watch);
      nothing_before(sight.revision);
      last = sight.revision;
      const auto key = keys_.find(sight.key);
      if (key == keys_.end()) continue;
      const size_t i = key->second.index_at(sight.revision);
      Version& before = key->second.versions[i - 1];
      if (before.deletion == nullptr || before.revision < watch.expected) continue;
      if (before.deletion->end == End::kDone || key->second.versions[i].write->expected == 0)
        refuse("a watch has a gap: a deletion before revision " + number(sight.revision), &watch, before.deletion);
    }
    nothing_before(watch.revision + 1);
  }

  // Each call is given a revision at which it takes place.
  void put_in_order() {
    std::vector<const Call*> calls;
    for (const Call& call : history_) {
      if (call.kind != Kind::kWatch) calls.push_back(&call);
      else
        for (const Sight& sight : call.seen) ended_.push({sight.at, sight.revision, &call});
    }
    std::ranges::stable_sort(calls, {}, &Call::begun);
    for (const Call* call : calls) {
      for (; !ended_.empty() && ended_.top().at < call->begun; ended_.pop())
        if (ended_.top().revision > floor_.revision) floor_ = ended_.top();
      if (const auto revision = place(*call)) ended_.push({end_of(*call), *revision, call});
    }
  }

  std::optional<int64_t> place(const Call& call) {
    if (const auto known = place_.find(&call); known != place_.end()) {
      if (known->second == kNowhere) return place_unseen_deletion(call);
      if (known->second <= floor_.revision) too_old("a write has revision " + number(known->second), call);
      return known->second;
    }
    if (call.end == End::kRefused || call.end == End::kUnknown || fleeting_.contains(call.key)) return std::nullopt;
    if (call.kind == Kind::kList) return place_list(call);
    const int64_t shown = call.seen.empty() ? 0 : call.seen[0].revision;
    const auto found = first_where(call, [&](int64_t revision) {
      return call.end == End::kConflict ? call.expected != Call::kAny && revision != call.expected : revision == shown;
    });
    if (!found)
      too_old(call.end == End::kConflict ? "a conflict has no cause" : "a read is old or a write is lost", call);
    return found;
  }

  std::optional<int64_t> place_unseen_deletion(const Call& call) {
    if (call.end != End::kDone) return std::nullopt;
    Key& key = keys_[call.key];
    const size_t i = key.index_at(call.expected);
    if (key.index_at(floor_.revision) > i || key.versions[i].gone < call.begun)
      too_old("a deletion is carried out though its condition does not hold", call);
    key.versions[i].gone = std::min(key.versions[i].gone, call.done);
    return std::max(floor_.revision, call.expected);
  }

  int64_t place_list(const Call& list) {
    const bool fresh = list.end == End::kDone;
    if (fresh && list.revision < floor_.revision) too_old("a list is of revision " + number(list.revision), list);
    for (auto& [name, key] : keys_) {
      const auto shown = std::ranges::find(list.seen, name, &Sight::key);
      Version& version = key.versions[key.index_at(list.revision)];
      const bool holds = shown != list.seen.end()
                             ? shown->revision == version.revision && !(fresh && version.gone < list.begun)
                             : version.value == 0 || take_for_deleted(version, list);
      if (!holds) refuse("a list does not show " + name + " as it was at its revision", &list, version.write);
    }
    return list.revision;
  }

  // The lowest revision that `call` may have, at which its key has a revision (0: no value) that `explains` it.
  std::optional<int64_t> first_where(const Call& call, const std::function<bool(int64_t)>& explains) {
    Key& key = keys_[call.key];
    const bool fresh = call.end != End::kStale;
    const int64_t least = fresh ? floor_.revision : 0;
    for (size_t i = key.index_at(least); i < key.versions.size(); ++i) {
      Version& version = key.versions[i];
      if (version.write != nullptr && version.write->begun > call.done) break;
      const bool may_be_overwritten =
          key.unseen_put <= call.done &&
          (i + 1 == key.versions.size() || key.versions[i + 1].write->expected == Call::kAny);
      if ((!(fresh && version.gone < call.begun) && explains(version.value != 0 ? version.revision : 0)) ||
          (call.end == End::kConflict && may_be_overwritten) || (explains(0) && take_for_deleted(version, call)))
        return std::max(least, version.revision);
    }
    return std::nullopt;
  }

  static bool take_for_deleted(Version& version, const Call& by) {
    if (version.deletion == nullptr || version.deletion->begun > by.done) return false;
    version.gone = std::min(version.gone, by.done);
    return true;
  }

  static Time end_of(const Call& call) { return call.end == End::kUnknown ? kForever : call.done; }

  [[noreturn]] void too_old(const std::string& what, const Call& call) const {
    refuse(what + ": revision " + number(floor_.revision) + " was there before it began", &call, floor_.call);
  }

  static constexpr int64_t kNowhere = 0;
  struct Change {
    std::string key;
    int64_t value = 0;
    const Call* told_by = nullptr;
  };
  struct Ended {
    Time at = 0;
    int64_t revision = 0;
    const Call* call = nullptr;
    bool operator<(const Ended& other) const { return at > other.at; }  // the earliest is on top
  };

  const std::vector<Call>& history_;
  std::set<std::string> fleeting_;   // keys of heartbeats
  std::map<std::string, Key> keys_;  // the others
  std::map<int64_t, const Call*> by_value_;
  std::map<std::pair<std::string, int64_t>, const Call*>
      deletions_;  // of a version: the acknowledged one, or the first
  std::map<int64_t, Change> log_;
  std::map<const Call*, int64_t> place_;  // the revision of each write that took place
  std::priority_queue<Ended> ended_;
  Ended floor_;  // the highest revision of all that has ended
};

}  // namespace

std::optional<std::string> find_anomaly(const std::vector<Call>& history) {
  try {
    Judge(history).judge();
    return std::nullopt;
  } catch (const Anomaly& anomaly) {
    return anomaly.text;
  }
}

std::string to_line(const Call& call) {
  std::ostringstream out;
  out << call.who << ' ' << kKindWords[static_cast<size_t>(call.kind)] << ' '
      << kEndWords[static_cast<size_t>(call.end)] << ' ' << call.begun << ' ' << call.done << ' '
      << (call.key.empty() ? "-" : call.key) << ' ' << call.value << ' ' << call.expected << ' ' << call.revision;
  for (const Sight& s : call.seen) out << "  " << s.key << ' ' << s.value << ' ' << s.revision << ' ' << s.at;
  return out.str();
}

std::optional<Call> call_of_line(std::string_view line) {
  std::istringstream in{std::string(line)};
  Call call;
  std::string kind, end;
  in >> call.who >> kind >> end >> call.begun >> call.done >> call.key >> call.value >> call.expected >> call.revision;
  const auto k = std::ranges::find(kKindWords, kind), e = std::ranges::find(kEndWords, end);
  if (!in || k == kKindWords.end() || e == kEndWords.end()) return std::nullopt;
  call.kind = static_cast<Kind>(k - kKindWords.begin());
  call.end = static_cast<End>(e - kEndWords.begin());
  if (call.key == "-") call.key.clear();
  for (Sight s; in >> s.key; call.seen.push_back(s))
    if (!(in >> s.value >> s.revision >> s.at)) return std::nullopt;
  return call;
}

}  // namespace skerry::sim
