#include "sim/volumes/image_scenarios.h"

#include <algorithm>
#include <functional>

namespace skerry::volume_sim {
namespace {

// Acknowledges a write after the image, and returns as soon as a restore of the image must be detected.
Tag write_after_image(Cluster& cluster, Machine& primary, Machine& imaged, std::function<void()>& restore) {
  const bool is_busy = cluster.world.chance(70), is_periodic = cluster.world.chance(50);
  primary.replica()->set_periodic_steps(is_periodic);
  cluster.world.run_for(seconds(5));
  for (int i = 0; i < (is_busy ? 2 * replication::SyncBudget::kBurst : 1); ++i)
    write_and_flush(cluster, primary, region_offset(0));
  restore = imaged.disk.take_image();
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  if (is_busy && is_periodic) cluster.world.run_for(seconds(2));
  return tag;
}

void restore_primary_from_image(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: the primary's disk is restored from an image");
  std::function<void()> restore;
  write_after_image(cluster, primary, primary, restore);
  primary.cut_power();
  cluster.restored_machine = &primary;
  cluster.site.may_diverge = true;  // It may be more than one step behind.
  restore();
  primary.power_on();
  cluster.expect(seconds(4), "a primary with old data stays in sync", [&] { return !cluster.has_data(primary); });
  cluster.restored_machine = nullptr;
  cluster.settle();
  cluster.site.may_diverge = false;
}

void promote_secondary_from_image(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: after a power cut, a secondary that was restored from an image starts alone");
  Machine& restored = *cluster.world.pick(cluster.secondaries());
  std::function<void()> restore;
  const Tag tag = write_after_image(cluster, primary, restored, restore);
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.site.ledger.forget();
  restore();
  expect_others_set_aside(cluster, restored, tag);
}

void start_restored_primary_alone(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: a primary that was restored from an image starts alone");
  write_and_flush(cluster, primary, region_offset(0));
  cluster.world.run_for(seconds(3));
  const auto restore = primary.disk.take_image();
  const bool loses_write = cluster.world.chance(50);
  const Tag tag = loses_write ? write_and_flush(cluster, primary, region_offset(0)) : Tag();
  await_checkpoint(cluster);
  for (Machine* machine : cluster.holders()) machine->cut_power();
  if (loses_write) cluster.site.ledger.forget();
  restore();
  if (loses_write) return expect_others_set_aside(cluster, primary, tag);
  primary.power_on();
  cluster.expect(seconds(20), "the restored copy does not serve", [&] { return primary.runs_pod(); });
  cluster.end_faults();
  cluster.expect(seconds(20), "the other copies do not accept a primary that has all writes",
                 [&] { return std::ranges::all_of(cluster.record().copies, &Copy::in_sync); });
}

// Its checkpoints overtake those that the other copies have from the run that it has lost.
void write_alone(Cluster& cluster, Machine& primary) {
  cluster.expect(seconds(20), "the restored copy does not serve", [&] { return primary.runs_pod(); });
  for (const uint64_t region : {cluster.world.pick<uint64_t>({0, 0, 2}), uint64_t{2}, uint64_t{2}, uint64_t{2}}) {
    write_and_flush(cluster, primary, region_offset(region));
    await_checkpoint(cluster);
  }
}

void restore_detached_primary(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: a primary is restored from an image that lacks only checkpoints, and writes alone");
  await_scrub(cluster);
  const bool has_unflushed_write = cluster.world.chance(50);
  if (has_unflushed_write) primary.pod()->write(region_offset(0), kSectorBytes);  // Each power cut may lose it.
  const auto restore = primary.disk.take_image();
  for (Machine* machine : cluster.holders()) machine->cut_power();
  primary.wants_volume = false;
  cluster.end_faults();
  await_scrub(cluster);
  for (Machine* machine : cluster.holders()) machine->cut_power();
  restore();
  primary.power_on();
  primary.wants_volume = true;
  cluster.site.may_diverge = has_unflushed_write;  // The primary may have lost the checksum.
  write_alone(cluster, primary);
  cluster.settle();
  cluster.site.may_diverge = false;
}

// The suspended machine stands for the snapshot, and a clone for what the machine did afterwards.
void resume_snapshot_with_memory(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: a primary is resumed from a snapshot with its memory, and writes alone");
  await_scrub(cluster);
  primary.suspend(/*clock_stops=*/true);
  Network& network = cluster.site.network;
  const auto listeners = network.listeners;
  Machine& clone = *cluster.clones.emplace_back(std::make_unique<Machine>(cluster.site, primary.host.name));
  clone.cut_power();
  clone.disk.copy_from(primary.disk);
  clone.power_on();
  await_scrub(cluster);
  clone.cut_power();
  network.hosts[primary.host.name] = &primary.host;
  network.listeners = listeners;
  for (Machine* other : cluster.secondaries()) other->cut_power();
  primary.resume();
  write_alone(cluster, primary);
}

void upgrade_without_pod(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: a volume has had no pod since the upgrade, and an older image starts alone");
  await_scrub(cluster);
  const auto restore = primary.disk.take_image(/*with_history=*/false);
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  primary.wants_volume = false;
  await_checkpoint(cluster);
  for (Machine* machine : cluster.holders()) {
    machine->cut_power();
    machine->disk.take_image(/*with_history=*/false)();
    machine->disk.extents_read.clear();
  }
  cluster.end_faults();
  cluster.world.run_for(seconds(5));
  if (primary.disk.extents_read.contains(0)) cluster.world.fail("an upgrade compares an extent that has not changed");
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.site.ledger.forget();
  restore();
  expect_others_set_aside(cluster, primary, tag);
}

void restore_all_secondaries(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: after a power cut, secondaries that were restored from images start with the primary");
  primary.replica()->set_periodic_steps(false);
  for (int i = 0; i < 2 * replication::SyncBudget::kBurst; ++i) write_and_flush(cluster, primary, region_offset(0));
  std::vector<std::function<void()>> restores;
  for (Machine* other : cluster.secondaries()) restores.push_back(other->disk.take_image());
  if (cluster.world.chance(40)) write_and_flush(cluster, primary, region_offset(0));
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.site.ledger.forget();
  cluster.site.may_diverge = true;  // The primary may have lost the checksum.
  for (const auto& restore : restores) restore();
  for (Machine* machine : cluster.holders()) machine->power_on();
  cluster.expect(seconds(20), "the primary does not serve", [&] { return primary.runs_pod(); });
  if (primary.disk.sectors().at(region_offset(0) / kSectorBytes).durable != tag)
    cluster.world.fail("restored copies have outvoted an acknowledged write");
  cluster.settle();
  cluster.site.may_diverge = false;
}

void promote_image_without_history(Cluster& cluster, Machine& primary) {
  cluster.world.log("scenario: an image from before the upgrade starts alone");
  Machine& restored = *cluster.world.pick(cluster.secondaries());
  const auto restore = restored.disk.take_image(/*with_history=*/false);
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  await_checkpoint(cluster);
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.site.ledger.forget();
  restore();
  expect_others_set_aside(cluster, restored, tag);
}

// Each clean move begins a generation.
void move_many_times(Cluster& cluster, Machine& one, Machine& other) {
  for (int moves = 0; moves < 140; ++moves) {
    Machine& target = moves % 2 == 0 ? other : one;
    cluster.move_pod_to(target);
    cluster.expect(kFailoverLimit, "a pod does not move", [&] { return target.runs_pod(); });
  }
}

void outlast_history(Cluster& cluster, Machine& primary) {
  if (cluster.world.chance(70)) return;  // It takes long.
  const std::vector<Machine*> others = cluster.secondaries();
  Machine& old = *others.back();
  write_and_flush(cluster, primary, region_offset(0));
  if (others.size() > 1 && cluster.world.chance(50)) {
    cluster.world.log("scenario: a copy is away for many generations");
    old.cut_power();
    await_drop(cluster, old);
    return move_many_times(cluster, primary, *others.front());
  }
  cluster.world.log("scenario: an image is restored after many generations");
  const auto restore = old.disk.take_image();
  move_many_times(cluster, primary, *others.front());
  const Tag tag = write_and_flush(cluster, primary, region_offset(0));
  for (Machine* machine : cluster.holders()) machine->cut_power();
  cluster.restored_machine = &old;
  restore();
  if (cluster.world.chance(50)) {
    cluster.site.ledger.forget();
    expect_others_set_aside(cluster, old, tag);
  } else {
    cluster.site.may_diverge = true;
    for (Machine* machine : cluster.holders()) machine->power_on();
    cluster.expect(seconds(20), "an old image displaces the primary", [&] { return primary.runs_pod(); });
    cluster.settle();
    cluster.site.may_diverge = false;
  }
  cluster.restored_machine = nullptr;
}

}  // namespace

std::vector<Scenario> image_scenarios() {
  return {restore_primary_from_image,  promote_secondary_from_image, start_restored_primary_alone,
          restore_detached_primary,    restore_all_secondaries,      promote_image_without_history,
          resume_snapshot_with_memory, upgrade_without_pod,          outlast_history};
}

}  // namespace skerry::volume_sim
