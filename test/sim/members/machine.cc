#include "machine.h"

#include <filesystem>
#include <map>
#include <utility>

#include "../disk.h"
#include "lib/base/clock.h"
#include "store/raft_transport/tls_transport.h"

namespace skerry::sim {
namespace {

const SystemClock kClock;
constexpr int kUsers = 2;

void count_leader(const raft::Leadership& now) {
  static std::map<uint64_t, raft::MemberId> by_term;
  if (now.leader != 0 && by_term.emplace(now.term, now.leader).first->second != now.leader)
    fail("term " + std::to_string(now.term) + " has two leaders");
}

}  // namespace

Machine::Machine(int number, Common& common)
    : name("m" + std::to_string(number)),
      wire("10.0.0." + std::to_string(number)),
      box(raft::new_id(), wire),
      disk_(common.folder + "/" + name),
      options_(common.options),
      common_(common) {
  std::filesystem::create_directories(disk_);
  options_.store.path = disk_ + "/state.db";
  options_.raft.dir = disk_ + "/raft";
  Process& process = make_process(name, disk_);
  finish(sim::start(process, [&] {
    if (common_.cluster != 0) {
      if (const Status ready = raft::prepare_to_join(options_.raft.dir, {box.id, common_.cluster}); !ready)
        fail("it cannot prepare to join: " + ready.error().message);
      return;
    }
    raft::Member self = member();
    self.kind = raft::Kind::kVoter;
    const auto identity = replica::found_cluster(options_, self, kClock);
    if (!identity) fail("no cluster is founded: " + identity.error().message);
    common_.cluster = identity->cluster;
  }));
  sim::kill(process);
}

raft::Member Machine::member() const { return {box.id, name, wire.address + ":6444", raft::Kind::kLearner, false, ""}; }

void Machine::start() {
  if (runs()) return;
  note(name + " starts");
  run_ = new Run{make_process(name, disk_)};
  run_->process.wire = &wire;
  wire.on = true;
  paused_until_ = 0;
  set_disk(slow_sync_, disk_full_);
  set_clock(clock_error_);
  sim::start(run_->process, [this, run = run_] { main(*run); });
}

raft::Transport& Machine::new_transport() {
  if (!common_.authority) return *new Post(box);
  auto credentials = peers::issue_credentials(*common_.authority, {common_.cluster, box.id});
  auto listener = peers::listen_for_peers(wire.address, 6444);
  if (!credentials || !listener) fail("it cannot listen for peers");
  auto transport =
      peers::TlsTransport::start(std::move(*listener), {std::move(*credentials), member().address}, kClock);
  if (!transport) fail("the transport does not start: " + transport.error().message);
  return *transport->release();
}

void Machine::main(Run& run) {
  raft::Transport& transport = new_transport();
  for (;;) {
    const bool was_full = disk_full_;
    auto opened = replica::open_replicated_store(options_, transport, kClock);
    if (opened) {
      run.store = std::move(*opened);
      break;
    }
    if (!was_full && !disk_full_) fail("the store does not open: " + opened.error().message);
    sleep(kSecond);
  }
  common_.clients.follow(*run.store, run.copy);
  run.open = true;
  for (int i = 0; i < kUsers; ++i) sim::start(run.process, [&] { common_.clients.use(*run.store); });
  for (;; sleep(between(20 * kMillisecond, 200 * kMillisecond))) {
    const raft::Leadership before = status_.leadership;
    status_ = run.store->node().status();
    count_leader(status_.leadership);
    if (status_.leadership.leads && before != status_.leadership)
      note("leads in term " + std::to_string(status_.leadership.term));
  }
}

void Machine::kill(bool loses_power) {
  if (!runs()) return;
  Run& run = *run_;
  sim::kill(run.process);
  if (std::exchange(run_, nullptr) != &run) return;
  note(name + (loses_power ? " loses its power" : " is killed"));
  status_.leadership = {};
  wire.on = !loses_power;
  close_sockets(run.process, !loses_power);
  close_files(disk_);
  if (loses_power) cut_power(disk_);
}

void Machine::stop() {
  note(name + " stops");
  does([](replica::ReplicatedStore& store) {
    (void)store.flush();
    store.node().hand_over(milliseconds(2000));
    return true;
  });
  kill(false);
}

void Machine::pause(Time duration) {
  if (!runs() || paused_until_ > now()) return;
  freeze(run_->process, duration);
  paused_until_ = now() + duration;
  note(name + " pauses for " + show(duration));
}

void Machine::set_disk(Time slow_sync, bool full) {
  slow_sync_ = slow_sync;
  disk_full_ = full;
  if (!runs()) return;
  run_->process.slow_sync = slow_sync;
  run_->process.disk_full = full;
}

void Machine::set_clock(Time error) {
  clock_error_ = error;
  if (runs()) sim::set_clock(run_->process, error);
}

replica::ReplicatedStore* Machine::store() const {
  return runs() && run_->open && paused_until_ <= now() ? run_->store.get() : nullptr;
}

bool Machine::does(const std::function<bool(replica::ReplicatedStore&)>& work) {
  if (store() == nullptr) return false;
  Run& run = *run_;
  std::optional<bool> outcome;
  sim::start(run.process, [&] {
    outcome = work(*run.store);
    wake(&outcome);
  });
  for (const Time end = now() + 5 * kMinute; !outcome && run.process.alive;) {
    (void)wait_on(&outcome, now() + 200 * kMillisecond);
    if (now() > end) fail("a call to " + name + " does not return");
  }
  return outcome.value_or(false);
}

}  // namespace skerry::sim
