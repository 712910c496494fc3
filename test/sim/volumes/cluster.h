// Cluster: four machines and a server with one volume, and the checks that must hold at all times.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "sim/volumes/machine.h"

namespace skerry::volume_sim {

class Cluster {
 public:
  // Creates the volume, and returns once it is formatted.
  Cluster(World& in, size_t copies);

  const Record& record() const { return site.server.record(); }
  Machine& machine(const std::string& node);
  // Those that have a copy which is not being removed.
  std::vector<Machine*> holders();
  std::vector<Machine*> secondaries();
  // The record calls its copy in sync, and its disk still has that copy.
  bool has_data(const Machine& machine) const;
  void move_pod_to(Machine& target);
  void isolate(Machine& victim);

  // As the server's controller does it.
  void add_copy();
  void promote_stale_copy();

  void end_faults();
  // Ends all faults, and demands that the volume serves and all copies become in sync and equal. The pod is then idle.
  Machine& settle();
  // Fails with `what` and the state of all machines unless the condition becomes true in time.
  void expect(Duration limit, const std::string& what, const std::function<bool()>& condition);

  World& world;
  Site site{world};
  std::vector<std::unique_ptr<Machine>> machines;
  std::vector<std::unique_ptr<Machine>> clones;  // Each has taken the place of a machine for a while.
  const size_t wanted_copies;
  // Its disk was damaged or restored from an image, which the record cannot know at once.
  const Machine* restored_machine = nullptr;

 private:
  void check_safety();
  void check_copies_are_equal(const Machine& primary);
};

}  // namespace skerry::volume_sim
