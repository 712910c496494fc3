#include "control/registry/event_expiry.h"

#include <algorithm>

namespace skerry::registry {

void EventExpiry::note(int64_t revision, MonoTime due) {
  if (marks_.empty() || due - marks_.back().first_due >= seconds(1)) marks_.push_back({due, due, revision});
  marks_.back().due = due;
  marks_.back().revision = std::max(marks_.back().revision, revision);
}

int64_t EventExpiry::expired_revision(MonoTime now) {
  for (; !marks_.empty() && marks_.front().due <= now; marks_.pop_front())
    expired_ = std::max(expired_, marks_.front().revision);
  return expired_;
}

}  // namespace skerry::registry
