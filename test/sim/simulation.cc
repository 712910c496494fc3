#include "simulation.h"

#include <utility>

#include "lib/base/small_blocks.h"
#include "scheduler.h"

namespace skerry::sim {

Simulation::Simulation(uint64_t seed, WallTime start) : scheduler_(std::make_unique<Scheduler>(*this, seed, start)) {}
Simulation::~Simulation() = default;

void Simulation::run(std::function<void()> main) {
  const SmallBlocks blocks;  // for all fibers, so that no executor's waiting depends on what it keeps
  scheduler_->run(std::move(main));
}
Simulation* Simulation::current() { return scheduler ? &scheduler->simulation : nullptr; }
const Clock& Simulation::clock() const { return *scheduler_; }
Random& Simulation::random() { return scheduler_->program; }
uint64_t Simulation::fingerprint() const { return scheduler_->fingerprint(); }
Simulation::Process Simulation::start(std::string name, std::function<void()> main) {
  return scheduler_->start_process(std::move(name), std::move(main));
}
Simulation::Process Simulation::self() const { return scheduler_->process(); }
bool Simulation::alive(Process process) const { return scheduler_->alive(process); }
void Simulation::kill(Process process) { scheduler_->kill(process); }
void Simulation::shift_calendar(Process process, std::chrono::nanoseconds by) { scheduler_->shift(process, by); }

}  // namespace skerry::sim
