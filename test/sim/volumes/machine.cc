#include "sim/volumes/machine.h"

#include <utility>

#include "node/replication/record_changes.h"
#include "node/replication/timing.h"

namespace skerry::volume_sim {
namespace {

using replication::Attachment;
constexpr milliseconds kTickInterval{250}, kUrgentTickInterval{100};

}  // namespace

struct Machine::Process {
  Process(Network& network, Host& host, SimulatedDisk& disk, replication::StoredCopy stored)
      : data_links(network, host, Port::kData, disk.id()),
        heartbeat_links(network, host, Port::kHeartbeats, disk.id()),
        heartbeats(heartbeat_links, host),
        replica({host.name, disk.id(), disk, data_links, heartbeats, host}, std::move(stored)) {}

  SimulatedLinks data_links, heartbeat_links;
  replication::Heartbeats heartbeats;
  replication::Replica replica;
  std::optional<Pod> pod;
  bool pod_was_killed = false;
  const Lifetime lifetime = new_lifetime();
};

Machine::Machine(Site& site, std::string name)
    : host(site.world, std::move(name)), disk(site.world, host), site_(site), world_(site.world) {
  site_.network.hosts[host.name] = &host;
  // The process is in the middle of a call. From now on it reaches neither the disk nor the network.
  disk.on_power_cut = [this] {
    host.powered = false;
    world_.after({}, boot_, [this] { cut_power(); });
  };
  poll_node();
}

// Without power, the process sends nothing to machines that are already destroyed.
Machine::~Machine() { host.powered = false; }

replication::Replica* Machine::replica() { return process_ ? &process_->replica : nullptr; }
Pod* Machine::pod() { return process_ && process_->pod ? &*process_->pod : nullptr; }
bool Machine::runs_pod() { return pod() != nullptr && host.runs() && world_.now() >= notices_at_; }

void Machine::cut_power() {
  world_.log(host.name + " loses its power");
  host.powered = host.suspended = false;
  clock_stopped_at_.reset();
  process_.reset();
  boot_.reset();
  is_exchanging_ = false;
  disk.lose_power();
  site_.check();
}

void Machine::power_on() {
  if (host.powered) return;
  if (boot_) cut_power();
  world_.log(host.name + " boots");
  host.powered = true;
  host.clock_origin = world_.now() - world_.up_to(seconds(20));
  boot_ = new_lifetime();
  poll_node();
}

void Machine::kill_process() {
  world_.log("the process on " + host.name + " is killed");
  process_.reset();
  restart_at_ = world_.now() + world_.up_to(seconds(world_.chance(70) ? 1 : 8));
}

void Machine::suspend(bool clock_stops) {
  if (!host.runs()) return;
  world_.log(host.name + (clock_stops ? " is paused with its clock" : " is suspended"));
  host.suspended = true;
  if (clock_stops) clock_stopped_at_ = world_.now();
}

void Machine::resume() {
  if (!std::exchange(host.suspended, false)) return;
  world_.log(host.name + " resumes");
  notices_at_ = std::max(notices_at_, world_.now() + kTickInterval + milliseconds(1));
  if (!clock_stopped_at_) return;
  const Duration paused = world_.now() - *std::exchange(clock_stopped_at_, std::nullopt);
  host.clock_origin += paused;
  // Its lease ends late. Only the data is safe until then.
  notices_at_ = std::max(notices_at_, world_.now() + replication::kTakeover);
}

void Machine::break_connections(Port port) {
  if (process_) (port == Port::kData ? process_->data_links : process_->heartbeat_links).break_connections();
}

void Machine::start_process() {
  auto stored = world_.now() < restart_at_ ? std::nullopt : disk.open();
  if (!stored) return;
  world_.log("the process of " + disk.id() + " starts");
  process_ = std::make_unique<Process>(site_.network, host, disk, std::move(*stored));
  process_->replica.set_address(host.name);
  process_->replica.set_periodic_steps(world_.chance(30));
  process_->data_links.listen(process_->replica, [this] { after_main_event(); });
  process_->heartbeat_links.listen(process_->heartbeats, [] {});
  world_.after({}, process_->lifetime, [this] { tick_main(); });
  world_.after(world_.up_to(kTickInterval), process_->lifetime, [this] { tick_heartbeats(); });
  world_.after({}, process_->lifetime, [this] { run_pod(); });
}

void Machine::tick_main() {
  const bool is_waiting = process_->replica.attachment() == Attachment::kWaiting;
  world_.after(is_waiting ? kUrgentTickInterval : kTickInterval, process_->lifetime, [this] { tick_main(); });
  if (!host.main_thread_runs()) return;
  process_->replica.tick();
  after_main_event();
  if (process_->replica.has_diverged() && host.powered) {
    world_.log("the copy " + disk.id() + " is set aside");
    const Copy* own = site_.server.record().find(host.name);
    // A copy that has lost its state cannot tell a stale record from before the formatting from a restored one.
    const bool is_misled = process_->replica.record().version == 0 && !mirror_.formatted;
    if (!site_.may_diverge && site_.server.record().lineage == 1 && !own->removing && !is_misled)
      world_.fail("a copy is set aside although the volume has one history");
    process_.reset();
    disk.set_aside();
  }
  sync();
}

void Machine::tick_heartbeats() {
  world_.after(kTickInterval, process_->lifetime, [this] { tick_heartbeats(); });
  if (!host.runs()) return;
  if (process_->heartbeats.lease_has_expired() && process_->pod) {
    world_.log("the lease of " + host.name + " has ended");
    process_->pod.reset();
    process_->pod_was_killed = true;
  }
  process_->heartbeats.tick();
}

void Machine::run_pod() {
  const bool acts = process_->pod && site_.pod_pause > Duration() && host.main_thread_runs();
  world_.after(world_.up_to(acts ? site_.pod_pause : milliseconds(400)), process_->lifetime, [this] { run_pod(); });
  if (!acts) return;
  process_->pod->act_randomly();
  after_main_event();
}

void Machine::after_main_event() {
  if (!host.powered) return;
  Process& process = *process_;
  if (process.pod && process.pod->collect_flushes()) {
    ++site_.flushes;
    site_.check();
  }
  process.replica.advance();
  if (process.replica.attachment() != Attachment::kServing) {
    if (process.pod) world_.log(host.name + " stops serving. " + process.replica.explanation());
    process.pod.reset();
    process.pod_was_killed = false;
    return;
  }
  const auto image = process.pod || process.pod_was_killed ? std::nullopt : Pod::read_all(world_, process.replica);
  if (!image) return;
  world_.log(host.name + " serves");
  ++site_.attachments;
  process.pod.emplace(world_, site_.ledger, process.replica, site_.ledger.attach(host.name, *image));
  site_.check();
}

void Machine::poll_node() {
  world_.after(kTickInterval, boot_, [this] { poll_node(); });
  if (!process_) sync();
}

void Machine::follow_wish() {
  replication::Replica& replica = process_->replica;
  const Attachment attachment = replica.attachment();
  const bool is_asking =
      attachment == Attachment::kWaiting || (attachment == Attachment::kServing && replica.size() >= site_.volume_size);
  if (wants_volume && !is_asking) replica.attach(site_.volume_size);
  else if (!wants_volume && attachment != Attachment::kDetached) replica.detach();
  else return;
  after_main_event();
  process_->heartbeats.tick();
}

void Machine::sync() {
  if (!host.main_thread_runs() || is_exchanging_) return;
  if (site_.server.is_reachable_from(host) && !host.watch_is_stale) mirror_ = site_.server.record();
  const Copy* own = mirror_.find(host.name);
  if (own == nullptr && !wants_volume) {
    if (process_) world_.after({}, process_->lifetime, [this] { process_.reset(); });
    return;
  }
  const bool is_removing = own != nullptr && own->removing;
  if (is_removing) wants_volume = false;
  if (!process_ && own != nullptr && !is_removing) start_process();
  if (process_) {
    process_->replica.set_record(mirror_);
    after_main_event();
    follow_wish();
  }
  if (!is_removing && (!process_ || (process_->replica.record() == mirror_ && !process_->replica.proposal()))) return;
  is_exchanging_ = true;
  site_.server.get(host, boot_, [this](const std::optional<Server::Stored>& stored) {
    when_running([this, stored] { exchange_records(stored); });
  });
}

void Machine::when_running(const std::function<void()>& action) {
  if (host.main_thread_runs()) return action();
  world_.after(kTickInterval, boot_, [this, action] { when_running(action); });
}

void Machine::exchange_records(const std::optional<Server::Stored>& stored) {
  is_exchanging_ = false;
  if (!stored) return;
  std::optional<Record> next;
  if (process_) {
    process_->replica.set_record(stored->record);
    after_main_event();
    next = process_->replica.proposal();
  }
  if (!host.powered || (process_ && process_->replica.has_diverged())) return;
  const Copy* own = stored->record.find(host.name);
  if (process_ && process_->replica.record() != stored->record) {
    next = replication::restored_record(stored->record, process_->replica.record());
  } else if (own != nullptr && own->removing) {
    wants_volume = false;
    process_.reset();
    disk.wipe();
    next = stored->record;
    std::erase_if(next->copies, [&](const Copy& copy) { return copy.node == host.name; });
    ++next->version;
  }
  if (!next) return;
  is_exchanging_ = true;
  site_.server.update(host, boot_, {*next, stored->resource_version}, [this, record = *next](bool succeeded) {
    when_running([this, record, succeeded] {
      is_exchanging_ = false;
      if (!succeeded || !process_) return;
      process_->replica.set_record(record);
      after_main_event();
    });
  });
}

}  // namespace skerry::volume_sim
