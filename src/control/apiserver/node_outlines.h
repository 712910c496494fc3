// NodeOutlines: a node's watch of Nodes, as kube/api/node_outline.h has it: its own Node whole, of the others the
// outline, and that only when it changes.
//
// Each outline is cut once for all watches, and is known to have been the same from one revision to another. Nothing is
// kept, and no write is looked into, until a node has asked. Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "control/registry/registry.h"
#include "control/registry/watch_hub.h"
#include "kube/api/node_outline.h"

namespace skerry::apiserver {

class NodeOutlines {
 public:
  explicit NodeOutlines(registry::Registry& registry);

  // `nodes` as the node `own` is to see it. `has`: what that has of the others, if the stream begins with initial
  // events and the bookmark after them. `wake`: the stream's.
  std::unique_ptr<registry::WatchStream> cut(std::unique_ptr<registry::WatchStream> nodes, std::string own,
                                             std::optional<api::OutlineDigests> has, std::function<void()> wake,
                                             std::vector<api::WatchEvent> first = {}) const;

  // A shortcut for a node whose outlines are all current, so that it costs no look at every other node. It returns the
  // initial events, which are `first` for cut(), and changes `options` to watch from their revision. Otherwise it
  // returns none and changes nothing.
  std::vector<api::WatchEvent> skip_list(const std::string& own, const api::OutlineDigests& has,
                                         api::Options& options) const;

 private:
  class Known;
  class Stream;
  registry::Registry& registry_;
  std::shared_ptr<Known> known_;  // the registry has it too
};

}  // namespace skerry::apiserver
