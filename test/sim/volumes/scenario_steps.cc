#include "sim/volumes/scenario_steps.h"

#include "node/replication/timing.h"

namespace skerry::volume_sim {

void write_for_a_while(Cluster& cluster, Duration longest) {
  cluster.site.pod_pause = milliseconds(300);
  cluster.world.run_for(cluster.world.up_to(longest));
}

void await_checkpoint(Cluster& cluster) { cluster.world.run_for(replication::kCheckpointInterval + seconds(2)); }

void await_scrub(Cluster& cluster) {
  cluster.world.run_for(replication::kScrubDelay + seconds(15));
  await_checkpoint(cluster);
}

Tag write_and_flush(Cluster& cluster, Machine& primary, uint64_t offset) {
  primary.pod()->write(offset, kSectorBytes);
  primary.pod()->flush();
  cluster.expect(seconds(5), "a flush does not complete",
                 [&] { return primary.runs_pod() && !primary.pod()->is_flushing(); });
  return primary.disk.sectors().at(offset / kSectorBytes).durable;
}

void await_drop(Cluster& cluster, const Machine& absent) {
  cluster.expect(seconds(4), "a copy that is gone stays in sync", [&] { return !cluster.has_data(absent); });
}

void expect_others_set_aside(Cluster& cluster, Machine& stale, Tag tag) {
  cluster.site.may_diverge = true;
  stale.power_on();
  cluster.move_pod_to(stale);
  cluster.expect(seconds(20), "the stale copy does not serve", [&] { return stale.runs_pod(); });
  cluster.settle();
  for (const Machine* machine : cluster.holders()) {
    const auto& images = machine->disk.images_set_aside;
    if (machine != &stale && (images.empty() || images.back().at(region_offset(0) / kSectorBytes).durable != tag))
      cluster.world.fail("an acknowledged write on " + machine->host.name + " was overwritten");
  }
  cluster.site.may_diverge = false;
}

}  // namespace skerry::volume_sim
