#include "sim/volumes/scenarios.h"

#include <algorithm>

#include "node/replication/timing.h"
#include "sim/volumes/image_scenarios.h"

namespace skerry::volume_sim {
namespace {

constexpr seconds kMoveLimit{2};

void fail_over(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  world.log("scenario: failover");
  world.run_for(replication::kTakeover);  // A process that has just started waits for this long in any case.
  write_for_a_while(cluster, seconds(3));
  Machine& successor = *world.pick(cluster.secondaries());
  const uint64_t kind = world.below(3);
  if (kind == 0) primary.cut_power();
  if (kind == 1) primary.suspend(false);
  cluster.isolate(primary);
  successor.wants_volume = true;
  cluster.expect(kFailoverLimit, "failover takes more than 10 seconds", [&] { return successor.runs_pod(); });
  write_for_a_while(cluster, seconds(3));
}

void move_cleanly(Cluster& cluster, Machine& /*primary*/) {
  cluster.world.log("scenario: clean moves");
  cluster.world.run_for(replication::kTakeover);
  for (int moves = 0; moves < 3; ++moves) {
    write_for_a_while(cluster, seconds(2));
    Machine& target = *cluster.world.pick(cluster.secondaries());
    cluster.move_pod_to(target);
    cluster.expect(kMoveLimit, "a clean move takes more than 2 seconds", [&] { return target.runs_pod(); });
    if (!std::ranges::all_of(cluster.record().copies, &Copy::in_sync)) cluster.world.fail("a clean move drops a copy");
  }
}

void restart_without_server(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: all nodes restart while the server is down");
  write_for_a_while(cluster, seconds(3));
  cluster.site.server.is_up = false;
  for (const auto& machine : cluster.machines) machine->cut_power();
  for (const auto& machine : cluster.machines) {
    cluster.world.run_for(cluster.world.up_to(seconds(4)));
    machine->power_on();
  }
  cluster.expect(kFailoverLimit, "a restart needs the server", [&] { return primary.runs_pod(); });
}

// The server replaces a primary that is cut off but still runs, just when a third copy returns and gets the pod.
void hand_over_twice(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: the primary changes twice");
  Machine& returning = *cluster.world.pick(cluster.secondaries());
  if (cluster.secondaries().size() > 1) {
    returning.suspend(false);
    await_drop(cluster, returning);
    cluster.world.run_for(replication::kTakeover);
  }
  write_for_a_while(cluster, seconds(2));
  cluster.isolate(primary);
  for (Machine* other : cluster.secondaries()) {
    if (!other->host.runs() || cluster.world.chance(50)) continue;
    other->cut_power();
    other->power_on();
  }
  cluster.site.server.edit([](Record& next) { next.revoke_primary(); });
  returning.resume();
  returning.wants_volume = true;
  cluster.expect(seconds(15), "a revoked primary is not replaced", [&] { return returning.runs_pod(); });
}

void stay_idle(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: idle");
  const auto activity = [&] {
    uint64_t count = cluster.site.network.data_messages + cluster.site.server.requests;
    for (const auto& machine : cluster.machines) count += machine->disk.changes;
    return count;
  };
  await_scrub(cluster);
  const uint64_t before = activity();
  if (primary.pod() != nullptr) primary.pod()->flush();
  if (cluster.world.chance(50)) cluster.site.server.is_up = false;
  await_checkpoint(cluster);
  if (activity() != before) cluster.world.fail("an idle volume sends more than heartbeats, or writes to a disk");
  cluster.expect({}, "an idle volume was fenced", [&] { return primary.runs_pod(); });
}

void return_after_absence(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  world.log("scenario: a copy returns");
  await_scrub(cluster);
  Machine& absent = *world.pick(cluster.secondaries());
  absent.cut_power();
  await_drop(cluster, absent);
  const uint64_t extent = world.below(replication::extents_in(cluster.site.volume_size));
  cluster.expect({}, "the loss of a secondary fences the volume", [&] { return primary.runs_pod(); });
  for (int i = 0; i < 5; ++i) primary.pod()->write(region_offset(2 * extent), kSectorBytes);
  if (world.chance(30)) await_checkpoint(cluster);

  for (const auto& machine : cluster.machines) machine->disk.extents_read.clear();
  cluster.site.network.written_bytes = 0;
  absent.power_on();
  cluster.expect(seconds(15), "a copy that returns does not catch up", [&] { return cluster.has_data(absent); });
  if (const uint64_t sent = cluster.site.network.written_bytes; sent != replication::kBlockBytes)
    world.fail("a returning copy is sent " + std::to_string(sent) + " bytes for one changed block");
  if (primary.disk.extents_read != std::set{extent} || absent.disk.extents_read != std::set{extent})
    world.fail("catching up reads extents that have not changed");
}

void interrupt_catching_up(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  world.log("scenario: a slow catch-up is interrupted");
  Machine& absent = *world.pick(cluster.secondaries());
  absent.cut_power();
  await_drop(cluster, absent);
  write_for_a_while(cluster, seconds(10));
  absent.host.latency = milliseconds(500);
  absent.power_on();
  cluster.site.pod_pause = world.chance(50) ? seconds(2) : seconds(0);
  for (int restarts = 0; restarts < 2; ++restarts) {
    world.run_for(world.up_to(seconds(4)));
    primary.wants_volume = false;  // Detaching makes a checkpoint.
    world.run_for(milliseconds(500));
    primary.wants_volume = true;
  }
  (world.chance(70) ? absent : primary).cut_power();
}

// The restarted primary must make the late update fail before it acknowledges a write that the proposed copy lacks.
void restart_after_proposing(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  Server& server = cluster.site.server;
  world.log("scenario: the primary restarts while its update that adds a copy is delayed");
  Machine& joining = *world.pick(cluster.secondaries());
  joining.cut_power();
  await_drop(cluster, joining);
  bool is_proposed = false;
  server.arrives_late = [&](const Record& next) { return is_proposed = next.is_in_sync(joining.host.name); };
  joining.power_on();
  cluster.expect(seconds(15), "a copy that returns is not proposed", [&] { return is_proposed; });
  server.arrives_late = nullptr;
  joining.cut_power();
  primary.cut_power();
  primary.power_on();
  cluster.expect(kFailoverLimit, "a primary does not serve after a restart", [&] { return primary.runs_pod(); });
  write_and_flush(cluster, primary, region_offset(0));
  cluster.expect(seconds(15), "the delayed update does not arrive", [&] { return !server.expects_update(); });
}

// A copy that has missed records stays away until the record is restored. README.md explains why.
void roll_back_server(Cluster& cluster, Machine& /*primary*/) {
  World& world = cluster.world;
  Server& server = cluster.site.server;
  world.log("scenario: the server is restored from a snapshot");
  if (world.chance(60)) {
    Machine& stale = *world.pick(cluster.secondaries());
    stale.cut_power();
    await_drop(cluster, stale);
  }
  write_for_a_while(cluster, seconds(3));
  world.run_for(seconds(1));
  std::vector<Record> snapshots;
  const auto has_same_nodes = [&](const Record& old) {
    return std::ranges::equal(old.copies, server.record().copies, {}, &Copy::node, &Copy::node) &&
           std::ranges::none_of(old.copies, &Copy::removing);
  };
  for (const Server::Stored& old : server.history())
    if (old.record.version < server.record().version && has_same_nodes(old.record)) snapshots.push_back(old.record);
  if (snapshots.empty()) return;
  server.roll_back_to(world.pick(snapshots));
  cluster.expect(seconds(5), "the record is not restored", [&] { return !server.is_rolled_back(); });
}

void promote_by_force(Cluster& cluster, Machine& /*primary*/) {
  World& world = cluster.world;
  world.log("scenario: a stale copy is promoted");
  Machine& stale = *world.pick(cluster.secondaries());
  write_for_a_while(cluster, seconds(2));
  stale.cut_power();
  await_drop(cluster, stale);
  write_for_a_while(cluster, seconds(10));
  cluster.site.pod_pause = {};
  if (world.chance(70)) await_checkpoint(cluster);
  cluster.site.pod_pause = milliseconds(300);
  for (Machine* machine : cluster.holders())
    if (machine != &stale) machine->disk.health = SimulatedDisk::Health::kBroken;
  cluster.expect(seconds(30), "failed disks are not reported", [&] {
    return std::ranges::all_of(cluster.record().copies,
                               [&](const Copy& copy) { return copy.node == stale.host.name || !copy.problem.empty(); });
  });
  cluster.site.pod_pause = {};
  stale.power_on();
  cluster.promote_stale_copy();
  cluster.move_pod_to(stale);
  cluster.expect(seconds(15), "a promoted copy does not serve", [&] { return stale.runs_pod(); });
  // Its checkpoint is then later than those of the others, although it lacks what they wrote before theirs.
  stale.pod()->write(region_offset(0), kSectorBytes);
  if (world.chance(70)) await_checkpoint(cluster);
}

void flip_bit(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  world.log("scenario: a bit flips");
  await_scrub(cluster);
  const uint64_t offset = region_offset(world.below(3));
  primary.pod()->write(offset, replication::kBlockBytes);  // An earlier crash may have left the block unproven.
  const Tag tag = write_and_flush(cluster, primary, offset);
  if (world.chance(50)) await_checkpoint(cluster);
  Machine& victim = *world.pick(cluster.holders());
  cluster.restored_machine = &victim;
  victim.disk.flip_bit(offset, world.chance(25));
  const uint64_t then = world.below(3);
  if (then == 0) primary.replica()->request_scrub(std::to_string(world.now().count()));
  if (then == 1) cluster.move_pod_to(&victim == &primary ? *world.pick(cluster.secondaries()) : victim);
  if (then == 2)
    for (Machine* machine : cluster.holders()) {
      machine->cut_power();
      machine->power_on();
    }
  if (then == 1) victim.kill_process();
  await_scrub(cluster);
  for (const Machine* machine : cluster.holders())
    if (machine->disk.sectors().at(offset / kSectorBytes).durable != tag)
      world.fail("a flipped bit stays on " + machine->host.name);
  cluster.restored_machine = nullptr;
}

void flip_bit_on_last_copy(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: a bit flips on the last copy, which then loses its power");
  await_scrub(cluster);
  write_and_flush(cluster, primary, region_offset(0));
  for (Machine* other : cluster.secondaries()) {
    other->cut_power();
    await_drop(cluster, *other);
  }
  write_and_flush(cluster, primary, region_offset(1));
  primary.cut_power();
  cluster.restored_machine = &primary;
  primary.disk.flip_bit(region_offset(0), false);
  primary.wants_volume = false;
  primary.power_on();
  cluster.world.run_for(cluster.world.up_to(seconds(30)));
  cluster.end_faults();
  await_scrub(cluster);
  cluster.restored_machine = nullptr;
}

void catch_up_past_bad_sector(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  world.log("scenario: copies catch up while a sector cannot be read");
  await_scrub(cluster);
  // The first block is outside the pod's regions, and may never have been written.
  const bool has_good_copy = world.chance(50);
  const uint64_t offset = has_good_copy ? region_offset(0) : 0;
  primary.pod()->write(region_offset(0), replication::kBlockBytes);
  write_and_flush(cluster, primary, region_offset(0));
  const std::vector<Machine*> others = cluster.secondaries();
  await_checkpoint(cluster);
  for (Machine* other : others) {
    other->cut_power();
    await_drop(cluster, *other);
  }
  write_and_flush(cluster, primary, region_offset(0) + replication::kBlockBytes);
  SimulatedDisk& victim = world.pick(cluster.holders())->disk;
  victim.bad_sector = offset;
  cluster.end_faults();
  cluster.expect(seconds(20), "a bad sector stops the copies from catching up",
                 [&] { return std::ranges::all_of(cluster.record().copies, &Copy::in_sync); });
  cluster.expect({}, "a bad sector fences the volume", [&] { return primary.runs_pod(); });
  world.run_for(seconds(1));
  const bool is_lost = !has_good_copy && &victim == &primary.disk;
  if ((primary.replica()->report().damaged_blocks > 0) != is_lost) world.fail("the report of damage is wrong");
  if (victim.bad_sector.has_value() != is_lost) world.fail("a bad sector is not written again");
  if (is_lost) (void)primary.replica()->primary()->write(offset, std::string(replication::kBlockBytes, '\0'));
  primary.replica()->request_scrub(std::to_string(world.now().count()));
  await_scrub(cluster);
}

void read_flipped_bit_alone(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: a bit flips in a power cut, and a pod reads it before the other copies return");
  await_scrub(cluster);
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  const std::vector<Machine*> others = cluster.secondaries();
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.site.ledger.forget();
  cluster.site.may_diverge = true;
  primary.disk.flip_bit(region_offset(0), false);
  primary.power_on();
  cluster.expect(seconds(20), "the copy does not serve alone", [&] { return primary.runs_pod(); });
  cluster.settle();
  for (const Machine* other : others) {
    const auto& images = other->disk.images_set_aside;
    if (images.empty() || images.back().at(region_offset(0) / kSectorBytes).durable != tag)
      cluster.world.fail("a flipped bit has overwritten the right one on " + other->host.name);
  }
  cluster.site.may_diverge = false;
}

// Nothing tells the server that it was restored, as when its disk is put back from an image.
void restore_server_beside_stale_copy(Cluster& cluster, Machine& primary) {
  World& world = cluster.world;
  world.log("scenario: a stale copy continues from a restored record");
  Record snapshot = cluster.record();
  Machine& stale = *world.pick(cluster.secondaries());
  if (world.chance(50)) {
    // No step follows the last write, so only a new generation shows that the stale copy lacks it.
    primary.replica()->set_periodic_steps(true);
    for (int i = 0; i < 2 * replication::SyncBudget::kBurst; ++i) write_and_flush(cluster, primary, region_offset(0));
    stale.kill_process();
    cluster.site.server.edit([&](Record& next) { next.find(stale.host.name)->in_sync = false; });
  }
  stale.cut_power();
  await_drop(cluster, stale);
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.site.ledger.forget();
  cluster.site.may_diverge = true;
  snapshot.version = cluster.record().version + 1;  // The restored record has overtaken the lost one.
  cluster.site.server.roll_back_to(snapshot);
  expect_others_set_aside(cluster, stale, tag);
}

}  // namespace

void run_scenario(Cluster& cluster, Machine& primary) {
  std::vector<Scenario> all = image_scenarios();
  all.insert(all.end(), {fail_over, move_cleanly, stay_idle, return_after_absence, roll_back_server, promote_by_force,
                         restart_without_server, hand_over_twice, interrupt_catching_up, flip_bit,
                         flip_bit_on_last_copy, catch_up_past_bad_sector, read_flipped_bit_alone,
                         restore_server_beside_stale_copy, restart_after_proposing});
  cluster.world.pick(all)(cluster, primary);
}

}  // namespace skerry::volume_sim
