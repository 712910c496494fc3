#include "delivery/fleet/site/pull_retries.h"

#include <algorithm>

namespace skerry::fleet {

void PullRetries::link_is_down() {
  for (auto& [name, entry] : entries_) entry = {.revision = entry.revision, .link_was_down = true};
}

MonoTime PullRetries::failed(const std::string& name, const std::string& revision, MonoTime now) {
  Entry& entry = entries_[name];
  if (entry.revision != revision) entry = {.revision = revision};
  if (!entry.due) {
    const seconds delay = first_delay_ * (int64_t{1} << std::min(2 * entry.retries, 20));
    entry.due = entry.link_was_down ? now : now + std::min<seconds>(delay, kLongestDelay);
  }
  return *entry.due;
}

void PullRetries::retried(const std::string& name) {
  Entry& entry = entries_[name];
  entry = {.revision = entry.revision, .retries = entry.retries + 1};
}

bool PullRetries::counts_against_commit(const std::string& name) const {
  const auto found = entries_.find(name);
  return found != entries_.end() && found->second.retries > 0;
}

}  // namespace skerry::fleet
