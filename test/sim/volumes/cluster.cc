#include "sim/volumes/cluster.h"

#include <algorithm>

namespace skerry::volume_sim {
namespace {

constexpr seconds kSettleLimit{40};
// A copy whose disk has failed again and again waits for minutes before it tries once more.
constexpr seconds kDiskRetryLimit{340};

Ledger::Image durable_image(const SimulatedDisk& disk) {
  Ledger::Image image;
  for (const auto& [number, sector] : disk.sectors())
    if (sector.durable != 0) image[number] = sector.durable;
  return image;
}

}  // namespace

Cluster::Cluster(World& in, size_t copies) : world(in), wanted_copies(copies) {
  site.check = [this] { check_safety(); };
  site.server.on_change = [this] {
    check_safety();
    for (const auto& machine : machines) world.after(world.up_to(milliseconds(30)), [&machine] { machine->sync(); });
  };
  site.volume_size = (1 + world.below(2)) * replication::kExtentBytes + (128 << 10);
  for (const char* name : {"a", "b", "c", "d"}) machines.push_back(std::make_unique<Machine>(site, name));
  while (holders().size() < wanted_copies) add_copy();
  Machine& first = *world.pick(holders());
  move_pod_to(first);
  expect(seconds(5), "a new volume is not attached", [&] { return first.pod() != nullptr; });
  first.replica()->mark_formatted();
  expect(seconds(5), "the record does not say that the volume is formatted", [&] { return record().formatted; });
}

Machine& Cluster::machine(const std::string& node) { return *machines.at(static_cast<size_t>(node.at(0) - 'a')); }

std::vector<Machine*> Cluster::holders() {
  std::vector<Machine*> found;
  for (const Copy& copy : record().copies)
    if (!copy.removing) found.push_back(&machine(copy.node));
  return found;
}

std::vector<Machine*> Cluster::secondaries() {
  std::vector<Machine*> found = holders();
  std::erase_if(found, [&](const Machine* machine) { return machine->host.name == record().primary; });
  return found;
}

bool Cluster::has_data(const Machine& machine) const {
  const Copy* copy = site.server.latest_record().find(machine.host.name);
  return copy != nullptr && copy->in_sync && copy->id == machine.disk.id();
}

void Cluster::move_pod_to(Machine& target) {
  world.log("the pod moves to " + target.host.name);
  for (const auto& machine : machines) machine->wants_volume = machine.get() == &target;
}

void Cluster::isolate(Machine& victim) {
  world.log(victim.host.name + " is isolated");
  victim.host.reaches_server = false;
  for (const auto& other : machines) {
    victim.host.cannot_send_to.insert(other->host.name);
    other->host.cannot_send_to.insert(victim.host.name);
  }
}

void Cluster::add_copy() {
  std::vector<std::string> spare;
  for (const auto& machine : machines)
    if (record().find(machine->host.name) == nullptr) spare.push_back(machine->host.name);
  if (!spare.empty()) site.server.edit([&](Record& next) { next.copies.push_back({.node = world.pick(spare)}); });
}

void Cluster::promote_stale_copy() {
  std::vector<std::string> survivors;
  expect(kDiskRetryLimit, "no stale copy is usable", [&] {
    for (const Copy& copy : record().copies)
      if (!copy.in_sync && !copy.id.empty() && copy.problem.empty() && !copy.removing &&
          copy.id == machine(copy.node).disk.id())
        survivors.push_back(copy.node);
    return !survivors.empty();
  });
  site.ledger.forget();
  site.server.edit([survivor = world.pick(survivors)](Record& next) {
    next.revoke_primary();
    ++next.lineage;
    for (Copy& copy : next.copies) copy.in_sync = copy.node == survivor;
  });
}

void Cluster::check_safety() {
  const Machine* serving = nullptr;
  for (const auto& machine : machines) {
    if (has_data(*machine) && machine.get() != restored_machine) site.ledger.check_copy(machine->disk);
    if (!machine->runs_pod()) continue;
    if (serving != nullptr) world.fail("two nodes serve at once: " + serving->host.name + " and " + machine->host.name);
    serving = machine.get();
  }
  if (site.server.latest_record().formatted && site.server.latest_record().count_in_sync() == 0)
    world.fail("the record has no copy that is in sync");
}

void Cluster::end_faults() {
  world.log("all faults end");
  site.server.is_up = true;
  site.server.is_unreliable = false;
  for (const auto& machine : machines) {
    Host& host = machine->host;
    host.disk_stalled = host.watch_is_stale = false;
    host.reaches_server = true;
    host.cannot_send_to.clear();
    host.latency = Duration(500);
    host.bytes_per_ms = 100'000;
    machine->disk.health = SimulatedDisk::Health::kGood;
    machine->disk.operations_until_power_cut = 0;
    machine->resume();
    machine->power_on();
  }
}

void Cluster::expect(Duration limit, const std::string& what, const std::function<bool()>& condition) {
  if (world.run_until(limit, condition)) return;
  std::string text = what;
  for (const auto& machine : machines)
    if (const auto* replica = machine->replica(); replica != nullptr && !replica->explanation().empty())
      text += "; " + machine->host.name + " says: " + replica->explanation();
  world.fail(text);
}

Machine& Cluster::settle() {
  end_faults();
  while (holders().size() < wanted_copies && record().copies.size() < machines.size()) add_copy();
  std::vector<Machine*> wanting = holders();
  std::erase_if(wanting, [](const Machine* machine) { return !machine->wants_volume; });
  Machine& target = *world.pick(wanting.empty() ? holders() : wanting);
  move_pod_to(target);

  const auto is_lost = [&] {
    return std::ranges::none_of(machines, [&](const auto& machine) { return has_data(*machine); });
  };
  const auto has_failed_disk = [](const Copy& copy) { return copy.problem == "input/output error"; };
  const auto is_whole = [&] {
    return target.runs_pod() && record().attached && record().primary == target.host.name &&
           std::ranges::all_of(record().copies, [&](const Copy& copy) {
             const auto* replica = machine(copy.node).replica();
             return has_data(machine(copy.node)) && replica != nullptr && replica->record() == record() &&
                    !replica->proposal();
           });
  };
  // Timeouts that the faults have started may still expire, so the volume must stay whole for a while.
  Duration whole_since = world.now(), deadline = world.now() + kSettleLimit;
  expect(kDiskRetryLimit + 2 * kSettleLimit, "a disk does not recover", [&] {
    if (std::ranges::any_of(record().copies, has_failed_disk)) deadline = world.now() + kSettleLimit;
    if (is_lost() && record().primary.empty()) {
      promote_stale_copy();
      deadline = world.now() + kSettleLimit;
    }
    if (!is_whole() || site.server.expects_update()) whole_since = world.now();
    return world.now() - whole_since > seconds(3) || world.now() > deadline;
  });
  expect({}, "after the faults, the volume does not serve with all copies in sync", is_whole);

  site.pod_pause = {};
  world.run_for(milliseconds(500));
  expect({}, "the volume was fenced without a fault", is_whole);
  target.pod()->flush();
  expect(seconds(15), "a flush does not complete", [&] { return target.runs_pod() && !target.pod()->is_flushing(); });
  expect(kSettleLimit, "a copy does not return", is_whole);
  check_copies_are_equal(target);
  return target;
}

void Cluster::check_copies_are_equal(const Machine& primary) {
  for (const Machine* other : secondaries())
    if (durable_image(other->disk) != durable_image(primary.disk) || other->disk.size() != primary.disk.size())
      world.fail("the copies " + primary.disk.id() + " and " + other->disk.id() + " are in sync but differ");
}

}  // namespace skerry::volume_sim
