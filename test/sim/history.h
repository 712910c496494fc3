// Is a recorded history linearizable: could one store, doing one thing at a time, have answered so, each call at some
// moment between its beginning and its end? The same for simulated members and real ones (test/e2e/control/servers).
//
// The store tells its order: every write has a revision. So nothing is searched. Writes are put in that order, their
// conditions are tried in it, and each call gets the lowest revision that explains its answer and is not below that of
// any call which had ended before it began. Where there is none, no other choice would have left one.
//
// Who records sees to three things: keys begin without a value, no value is written twice, and a deletion names the
// revision it deletes. A write of unknown outcome took place if anybody saw its value; a deletion, if it must have.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "moment.h"

namespace skerry::sim {

// A key as a read or a watch has shown it.
struct Sight {
  std::string key;
  int64_t value = 0;  // 0, in a watch: deleted
  int64_t revision = 0;
  Time at = 0;  // in a watch
};

struct Call {
  enum class Kind : uint8_t {
    kWrite,
    kHeartbeat,  // a write to a key that has volatile values, of which only the order of revisions is judged
    kGet,
    kList,  // of all keys
    kWatch
  };
  enum class End : uint8_t {
    kDone,
    kStale,     // a read that said it may be old: it must have been true once
    kConflict,  // the condition did not hold
    kRefused,   // surely not carried out
    kUnknown
  };
  static constexpr int64_t kAny = -1;

  std::string who;
  Kind kind = Kind::kWrite;
  End end = End::kUnknown;
  Time begun = 0, done = kForever;
  std::string key{};
  int64_t value = 0;     // written; 0 deletes
  int64_t expected = 0;  // write: the key's revision, 0 for none, or kAny; watch: it goes on behind this revision
  int64_t revision = 0;  // of a write (a deletion may not know) or a list; watch: it has heard all up to this, at least
  std::vector<Sight> seen{};
};

// What cannot have been, or nothing.
std::optional<std::string> find_anomaly(const std::vector<Call>& history);

// A call on a line: WHO KIND END BEGUN DONE KEY VALUE EXPECTED REVISION, then KEY VALUE REVISION AT for each sight.
// No key is "-".
std::string to_line(const Call& call);
std::optional<Call> call_of_line(std::string_view line);

}  // namespace skerry::sim
