#include "third.h"

#include <filesystem>
#include <utility>

#include "../disk.h"
#include "store/raft/node.h"
#include "store/raft/witness/place.h"
#include "store/raft/witness/service.h"

namespace skerry::sim {
namespace {
constexpr const char* kToken = "what the witness has made up";
}

Third::Third(const std::string& folder) : disk_(folder + "/witness") { std::filesystem::create_directories(disk_); }

raft::Member Third::new_member() const {
  return raft::witness::describe(raft::new_id(), "witness", wire.address, kToken).value();
}

void Third::start() {
  if (process_) return;
  note("the witness starts");
  process_ = &make_process("witness", disk_);
  process_->wire = &wire;
  wire.on = true;
  paused_until_ = 0;
  sim::start(*process_, [this] {
    auto service = raft::witness::Service::listen(disk_, kToken, {}, raft::witness::kDefaultPort);
    if (!service) fail("the witness does not start: " + service.error().message);
    for (;;) service->serve(milliseconds(-1));
  });
}

void Third::kill(bool loses_power) {
  if (!process_) return;
  Process& process = *process_;
  sim::kill(process);
  if (std::exchange(process_, nullptr) != &process) return;
  note(loses_power ? "the witness loses its power" : "the witness is killed");
  wire.on = !loses_power;
  close_sockets(process, !loses_power);
  close_files(disk_);
  if (loses_power) cut_power(disk_);
}

void Third::pause(Time duration) {
  if (!process_ || paused_until_ > now()) return;
  freeze(*process_, duration);
  paused_until_ = now() + duration;
  note("the witness pauses for " + show(duration));
}

void Third::set_disk(Time slow_sync, bool full) {
  if (!process_) return;
  if (slow_sync != 0 || full) note(full ? "the witness has a full disk" : "the witness has a slow disk");
  process_->slow_sync = slow_sync;
  process_->disk_full = full;
}

}  // namespace skerry::sim
