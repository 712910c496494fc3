#include "node/join/time_floor.h"

#include <sys/timex.h>

#include "lib/base/known_time.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::identity {

bool is_credible(WallTime word, WallTime built) { return word >= built && word <= built + known_time::kLongestSleep; }

// A file that is lost or damaged costs little: the floor is lower, or wrong until the server is heard.
TimeFloor::TimeFloor(std::string file, WallTime built) : file_(std::move(file)), built_(built), kept_(built) {
  const std::string text = os::read_file(file_, 4096).value_or("");
  if (const auto kept = parse_rfc3339(split(text, '\n')[0]); kept && is_credible(*kept, built)) kept_ = *kept;
  known_time::set_notion({kept_, false});
}

void TimeFloor::learn(WallTime word) {
  if (is_credible(word, built_)) known_time::set_notion({word, true});
  keep();
}

void TimeFloor::learn_if_synchronized(const Clock& clock) {
  timex state{};
  if (const int result = ::adjtimex(&state); result >= 0 && result != TIME_ERROR) learn(clock.now());
  keep();
}

void TimeFloor::keep() {
  const WallTime now = known_time::notion_now()->time;
  if (std::chrono::abs(now - kept_) >= std::chrono::days(1) &&
      os::write_file_atomic(file_, format_rfc3339(now) + "\n", 0600))
    kept_ = now;
}

}  // namespace skerry::identity
