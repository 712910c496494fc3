// What must hold at any moment of pods with skerry.io/autonomy, as the server commits their changes. That none runs
// twice, and that one volume has one writer, is asked where containers begin (world.cc).
#pragma once

#include <functional>
#include <map>
#include <string>

#include "control/registry/registry.h"
#include "kernel.h"

namespace skerry::sim {

class AutonomyWitness {
 public:
  // Of a server that has just opened its store.
  void follow(registry::Registry& registry);
  // Has nothing kept this node and the server apart for some minutes?
  std::function<bool(const std::string& node)> is_at_ease;

 private:
  struct Seen {
    Json word;               // a Node with nothing but its annotation
    Time said_since = 0;     // that word
    Time silent_since = -1;  // -1: it is heard
  };
  void see_node(const api::Object& node);
  void see_pod(const api::Object& before, const api::Object& after);

  std::map<std::string, Seen> nodes_;
};

}  // namespace skerry::sim
