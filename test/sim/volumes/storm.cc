#include "sim/volumes/storm.h"

#include <algorithm>
#include <utility>

namespace skerry::volume_sim {
namespace {

using Health = SimulatedDisk::Health;

class Storm {
 public:
  explicit Storm(Cluster& cluster) : cluster_(cluster), world_(cluster.world), server_(cluster.site.server) {}

  void run() {
    using Fault = void (Storm::*)(Machine&);
    // Each storm has only some kinds of faults, so that these meet each other often.
    const auto percent_of_kinds = world_.pick<uint64_t>({15, 35});
    std::vector<Fault> faults(1 + world_.below(3), &Storm::move_pod);
    for (const Fault fault : {&Storm::cut_power,      &Storm::cut_power_during_io,
                              &Storm::cut_all_power,  &Storm::kill_process,
                              &Storm::suspend,        &Storm::isolate,
                              &Storm::partition,      &Storm::break_connections,
                              &Storm::slow_down,      &Storm::fail_disk,
                              &Storm::stall_disk,     &Storm::wipe_disk,
                              &Storm::stop_server,    &Storm::hide_server,
                              &Storm::add_second_pod, &Storm::follow_primary,
                              &Storm::revoke_primary, &Storm::change_copies,
                              &Storm::grow,           &Storm::flap_pod,
                              &Storm::evict_primary})
      if (world_.chance(percent_of_kinds)) faults.push_back(fault);
    server_.is_unreliable = world_.chance(50);
    cluster_.site.pod_pause = milliseconds(world_.pick<int>({150, 500, 2000}));
    const Duration longest_calm = milliseconds(world_.pick<int>({1500, 4000, 10'000}));
    // Some faults strike just when the record has changed.
    const uint64_t percent_on_change = world_.pick<uint64_t>({0, 30, 80});
    for (const Duration end = world_.now() + seconds(45); world_.now() < end;) {
      const size_t changes = server_.history().size();
      const bool awaits_change = world_.chance(percent_on_change);
      world_.run_until(world_.up_to(longest_calm), [&] { return awaits_change && server_.history().size() > changes; });
      world_.run_for(world_.up_to(milliseconds(30)));
      const std::string& primary = cluster_.record().primary;
      Machine& victim =
          !primary.empty() && world_.chance(25) ? cluster_.machine(primary) : *world_.pick(cluster_.holders());
      (this->*world_.pick(faults))(victim);
    }
  }

 private:
  void later(std::function<void()> action) {
    world_.after(world_.up_to(seconds(world_.pick<int>({1, 6, 20}))), lifetime_, std::move(action));
  }
  template <class T>
  void set_for_a_while(const std::string& what, T& setting, T during, T after) {
    world_.log(what);
    setting = during;
    later([this, what, &setting, after] {
      world_.log("no longer: " + what);
      setting = after;
    });
  }

  void cut_power(Machine& victim) {
    victim.cut_power();
    later([&victim] { victim.power_on(); });
  }
  void cut_power_during_io(Machine& victim) {
    victim.disk.operations_until_power_cut = 1 + world_.below(8);
    world_.after(seconds(2), lifetime_, [this, &victim] { later([&victim] { victim.power_on(); }); });
  }
  void cut_all_power(Machine& victim) {
    for (const auto& machine : cluster_.machines) cut_power(*machine);
    stop_server(victim);
  }
  void kill_process(Machine& victim) {
    if (victim.host.runs()) victim.kill_process();
  }
  void suspend(Machine& victim) {
    victim.suspend(world_.chance(30));
    later([&victim] { victim.resume(); });
  }

  void isolate(Machine& victim) {
    cluster_.isolate(victim);
    later([this, &victim] {
      world_.log(victim.host.name + " is connected again");
      victim.host.cannot_send_to.clear();
      victim.host.reaches_server = true;
      for (const auto& other : cluster_.machines) other->host.cannot_send_to.erase(victim.host.name);
    });
  }
  void partition(Machine& victim) {
    Host &one = victim.host, &other = world_.pick(cluster_.holders())->host;
    const bool both_ways = world_.chance(50);
    world_.log(one.name + " cannot send to " + other.name + (both_ways ? ", nor receive from it" : ""));
    one.cannot_send_to.insert(other.name);
    if (both_ways) other.cannot_send_to.insert(one.name);
    later([this, &one, &other] {
      world_.log(one.name + " and " + other.name + " reach each other");
      one.cannot_send_to.erase(other.name);
      other.cannot_send_to.erase(one.name);
    });
  }
  void break_connections(Machine& victim) {
    world_.log("connections of " + victim.host.name + " break");
    victim.break_connections(world_.chance(70) ? Port::kData : Port::kHeartbeats);
  }
  void slow_down(Machine& victim) {
    Host& host = victim.host;
    if (world_.chance(50)) set_for_a_while<uint64_t>(host.name + " has a narrow link", host.bytes_per_ms, 300, 100'000);
    else set_for_a_while(host.name + " has a long delay", host.latency, world_.up_to(milliseconds(900)), Duration(500));
  }

  void fail_disk(Machine& victim) {
    const auto health = world_.pick<Health>({Health::kFlaky, Health::kSyncFails, Health::kFull, Health::kBroken});
    set_for_a_while("the disk of " + victim.host.name + " fails", victim.disk.health, health, Health::kGood);
  }
  void stall_disk(Machine& victim) {
    set_for_a_while("the disk of " + victim.host.name + " stalls", victim.host.disk_stalled, true, false);
  }
  void wipe_disk(Machine& victim) {
    if (!has_other_with_data(victim)) return;
    cut_power(victim);
    world_.log("the copy on " + victim.host.name + " is destroyed");
    if (world_.chance(50)) victim.disk.wipe();
    else victim.disk.damage_metadata();
  }

  void stop_server(Machine& /*victim*/) { set_for_a_while("the server is down", server_.is_up, false, true); }
  void hide_server(Machine& victim) {
    Host& host = victim.host;
    if (world_.chance(50)) set_for_a_while(host.name + " has a stale watch", host.watch_is_stale, true, false);
    else set_for_a_while(host.name + " cannot reach the server", host.reaches_server, false, true);
  }

  void move_pod(Machine& target) { cluster_.move_pod_to(target); }
  void add_second_pod(Machine& target) {
    world_.log(target.host.name + " also wants the volume");
    target.wants_volume = true;
  }
  void follow_primary(Machine& /*victim*/) {
    if (!cluster_.record().primary.empty()) add_second_pod(cluster_.machine(cluster_.record().primary));
  }
  void flap_pod(Machine& /*victim*/) {
    for (const auto& machine : cluster_.machines) {
      if (!std::exchange(machine->wants_volume, false)) continue;
      world_.log("the pod on " + machine->host.name + " restarts");
      machine->sync();
      world_.after(world_.up_to(milliseconds(300)), lifetime_, [&machine] { machine->wants_volume = true; });
    }
  }
  // As when a node is declared out of service, although it still runs.
  void evict_primary(Machine& successor) {
    if (cluster_.record().primary.empty()) return;
    Machine& primary = cluster_.machine(cluster_.record().primary);
    if (world_.chance(50)) isolate(primary);
    else hide_server(primary);
    revoke_primary(primary);
    add_second_pod(successor);
  }
  void grow(Machine& /*victim*/) {
    uint64_t& size = cluster_.site.volume_size;
    if (size < 3 * replication::kExtentBytes) size += world_.chance(50) ? replication::kExtentBytes : 12 << 10;
  }

  bool has_other_with_data(const Machine& than) {
    return std::ranges::any_of(cluster_.holders(),
                               [&](const Machine* other) { return other != &than && cluster_.has_data(*other); });
  }
  void revoke_primary(Machine& victim) {
    if (server_.is_up && has_other_with_data(victim)) server_.edit([](Record& next) { next.revoke_primary(); });
  }
  void change_copies(Machine& victim) {
    if (!server_.is_up) return;
    if (cluster_.holders().size() <= cluster_.wanted_copies) cluster_.add_copy();
    if (cluster_.holders().size() <= cluster_.wanted_copies || victim.host.name == cluster_.record().primary ||
        !has_other_with_data(victim))
      return;
    server_.edit([&](Record& next) {
      Copy& copy = *next.find(victim.host.name);
      copy.in_sync = copy.syncing = false;
      copy.removing = true;
    });
  }

  Cluster& cluster_;
  World& world_;
  Server& server_;
  const Lifetime lifetime_ = new_lifetime();
};

}  // namespace

void run_storm(Cluster& cluster) { Storm(cluster).run(); }

}  // namespace skerry::volume_sim
