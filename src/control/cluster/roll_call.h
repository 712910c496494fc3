// RollCall: which servers there are, and which of them serve, by what each says of itself in the store.
//
// Time is counted in rounds in which this server has reached the majority, so no clock matters, and nobody's time runs
// while this one is cut off or stands still. Who is there at the first round is presumed to serve. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "store/store/store.h"

namespace skerry::app {

struct KnownServer {
  std::string name;
  std::string addresses;  // at most one of each family: "192.0.2.1,2001:db8::1"
  uint16_t port = 0;
  std::string member{};  // its id, where the store has members
  bool serves = true;
  std::string version{};
  std::string disk_fault{};  // empty while its disk works
  bool leads = false;        // Releases before 1.0.0-rc.1 do not say so.
  int64_t store_limit = 0;   // in bytes; nor do they say this

  std::string url() const;  // by its first address; empty if it has none
  // In the store. They are no objects of the API, so that nobody but a server can write them.
  std::string key() const { return kPrefix + url(); }
  std::string value() const;
  static constexpr const char* kPrefix = "/skerry/servers/";

  bool operator==(const KnownServer&) const = default;
};

class RollCall {
 public:
  static constexpr int kRoundsUntilAbsent = 4, kRoundsUntilForgotten = 3600;

  // A round: all that lies below KnownServer::kPrefix. Those of whom `is_stranger` says so are forgotten at once; may
  // be empty.
  void take(const std::vector<store::Value>& values, const std::function<bool(const KnownServer&)>& is_stranger = {});
  std::vector<KnownServer> servers() const;  // in the order of their keys
  // What deletes those that have been absent for long, unless they are back by then.
  std::vector<store::Operation> to_forget() const;

 private:
  struct Entry {
    KnownServer server;
    int64_t revision = 0;
    int silent = 0;  // rounds
  };
  std::map<std::string, Entry> entries_;
};

}  // namespace skerry::app
