// EventSink: records events for several components. The network components of a node reach the node's event recorder
// through this interface.
#pragma once

#include <string_view>

#include "kube/client/events.h"

namespace skerry::client {

class EventSink {
 public:
  virtual ~EventSink() = default;

  // `component` becomes the event's source and must be one of a fixed set of names. `type` is "Normal" or "Warning".
  // Thread-safe. It never waits for the server.
  virtual void record(std::string_view component, const ObjectReference& about, std::string_view type,
                      std::string_view reason, std::string_view message) = 0;
};

}  // namespace skerry::client
