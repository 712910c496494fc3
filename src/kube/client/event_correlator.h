// EventCorrelator: decides what is written for an event: a new object, a higher count on one written before, or
// nothing. Pure but for the memory of what it decided; bounded. EventRecorder writes what it decides.
//
// As in Kubernetes: equal events of one object fold into one with a count; more than ten events within ten minutes
// that differ only in the message become one "(combined from similar events)"; and one object may cause 25 events at
// once, then one every five minutes.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::client {

struct ObjectReference;

class EventCorrelator {
 public:
  EventCorrelator(std::string component, std::string host);

  struct Write {
    std::string ns, name;
    Json event;           // the whole object, for a create
    bool repeat = false;  // written before: patch count, message and lastTimestamp
  };
  // Nothing if the event is dropped as spam.
  std::optional<Write> decide(const ObjectReference& about, std::string_view type, std::string_view reason,
                              std::string_view message, WallTime now, MonoTime mono);
  uint64_t dropped() const { return dropped_; }

 private:
  static constexpr size_t kMostSimilar = 10;

  // A map that forgets the entry used longest ago. It has only the hashes of its keys and allocates nothing for an
  // entry, because entries outlive their pods. A collision miscounts an event.
  template <class T>
  struct Recent {
    std::vector<size_t> hashes;
    std::vector<uint64_t> last_uses;
    std::vector<T> values;
    uint64_t uses = 0;
    T& at(const std::string& key);
  };
  struct Bucket {
    bool used = false;
    double tokens = 0;
    MonoTime at{};
  };
  struct Similar {
    MonoTime last{};
    std::array<uint32_t, kMostSimilar> messages{};  // Distinct hashes.
    size_t count = 0;
  };
  struct Written {
    int64_t count = 0;
    WallTime first{};
  };

  const std::string component_, host_;
  uint64_t dropped_ = 0;
  Recent<Bucket> buckets_;
  Recent<Similar> similar_;
  Recent<Written> written_;
};

}  // namespace skerry::client
