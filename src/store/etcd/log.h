// How the log of store.h lies in etcd, and how it is read from a watch. Pure.
//
//   <prefix>/data<key>        the values
//   <prefix>/head             written last by every transaction: who wrote it. Its revision is the store's, whatever
//                             else goes on in that etcd, and its version counts the transactions
//   <prefix>/state            State. Every transaction is on the condition that nobody has written it meanwhile
//   <prefix>/leader           the name of the server that leads, and
//   <prefix>/servers/<name>   the version of each that runs, both for as long as its lease
//   <prefix>/keys             what servers share beside the store, sealed (control/cluster/etcd_datastore.h)
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "store/etcd/wire.h"

namespace skerry::etcd {

struct Names {
  explicit Names(const std::string& prefix);
  std::string all, data, head, state, leader, servers, keys;  // keys, or what keys begin with
};
// As a span: the keys that begin with `prefix` and are greater than `after`.
std::string span_below(const std::string& prefix, const std::string& after = "");

struct State {
  // The content's: another one after it was loaded, or a loss was accepted. Empty: there is no state.
  std::string id{};
  int64_t offset = 0;    // a revision is etcd's and this
  int64_t base = 0;      // no history reaches below this revision
  std::string closed{};  // why no server may use it; empty: they may

  std::string text() const;
  static Result<State> parse(std::string_view text);
};

// The keys of one transaction, as a watch tells of them.
struct Event {
  Entry now, before;  // `before` only where it was asked for
  bool deleted = false;
};
struct Written {
  Entry head;
  std::vector<Event> events;  // of data and state
  bool foreign = false;       // since the one before, somebody has changed data without writing the head
};

// What is written to the head: an id, and how the listener is to hear of it.
enum class Manner : char { kDurable = 'd', kVolatile = 'v', kQuiet = 'q' };  // kQuiet: values stay what they were
inline std::string head_text(Manner manner, const std::string& id) { return static_cast<char>(manner) + id; }
inline bool is_written(const Entry& head, Manner manner) { return head.value[0] == static_cast<char>(manner); }

// Puts the events of a watch on all our keys together again.
class Assembler {
 public:
  explicit Assembler(const Names& names) : names_(names) {}
  // Expired: the watch is to begin before what was compacted. Else the first error of `take`.
  Status feed(const Json& message, const std::function<Status(const Written&)>& take);

  bool leader_went = false;  // in the last message
  int64_t compacted = 0;     // with Expired

 private:
  const Names& names_;
  Written next_;
};

}  // namespace skerry::etcd
