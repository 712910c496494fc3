#include "sim/volumes/world.h"

#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace skerry::volume_sim {

void World::after(Duration delay, std::function<void()> action) {
  events_.emplace((now_ + delay).count(), std::move(action));
}

void World::after(Duration delay, const Lifetime& lifetime, std::function<void()> action) {
  after(delay, [owner = std::weak_ptr(lifetime), action = std::move(action)] {
    if (!owner.expired()) action();
  });
}

void World::run_for(Duration duration) {
  const Duration end = now_ + duration;
  while (!events_.empty() && events_.begin()->first <= end.count()) {
    const auto event = events_.extract(events_.begin());
    now_ = Duration(event.key());
    event.mapped()();
  }
  now_ = end;
}

bool World::run_until(Duration limit, const std::function<bool()>& condition) {
  for (const Duration end = now_ + limit; !condition(); run_for(milliseconds(50)))
    if (now_ >= end) return false;
  return true;
}

void World::log(const std::string& text) const {
  if (verbose_) std::printf("%9.3f %s\n", std::chrono::duration<double>(now_).count(), text.c_str());
}

void World::fail(const std::string& text) const {
  std::printf("FAILED: seed %" PRIu64 " at %.3f s: %s\nRepeat it with: make sim-volumes SEED=%" PRIu64 "\n", seed_,
              std::chrono::duration<double>(now_).count(), text.c_str(), seed_);
  std::fflush(stdout);
  std::_Exit(1);
}

}  // namespace skerry::volume_sim
