// AnswerCache: what upstreams have said, for as long as they allow, and beyond that for when they say nothing
// (RFC 2308, RFC 8767).
//
// An answer is kept whole under its question and is never a source for another one, so records that an upstream adds
// poison nothing. When it is full, the client that has brought in most loses what was not asked for longest: a pod that
// asks for random names does not take from the others what they need offline. For one thread.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/ip_address.h"
#include "net/dns/message.h"

namespace skerry::dns {

class AnswerCache {
 public:
  static constexpr uint32_t kLongestTtl = 300, kLongestDenial = 30, kStaleTtl = 30;
  static constexpr std::chrono::hours kLongestStale{7 * 24};

  explicit AnswerCache(size_t most_bytes = 1 << 20) : most_bytes_(most_bytes) {}

  // An answer or a denial. It replaces what was there, also where it is not to be kept itself.
  void put(const std::string& key, const Answer& answer, const IpAddress& client, MonoTime now);
  struct Found {
    Answer answer;  // with the time that it has left
    bool stale = false;
  };
  std::optional<Found> get(const std::string& key, MonoTime now);
  size_t bytes() const { return bytes_; }

  // For a successor on the same machine, with the same monotonic clock. What that has already stays; what cannot be
  // read is left out.
  std::string hand_over() const;
  void take_over(std::string_view text);

 private:
  struct Entry {
    std::string key, packet;  // as it travels: that is smallest
    MonoTime ends;
    IpAddress client;
    size_t bytes() const { return 2 * key.size() + packet.size() + 200; }
  };
  struct Client {
    std::list<Entry> entries;  // what was used last comes first
    size_t bytes = 0;
  };
  void add(Entry entry);
  void erase(const std::string& key);

  const size_t most_bytes_;
  size_t bytes_ = 0;
  std::map<IpAddress, Client> clients_;
  std::map<std::string, std::list<Entry>::iterator> entries_;
};

}  // namespace skerry::dns
