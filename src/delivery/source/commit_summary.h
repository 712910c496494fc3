// What a Source shows of a Git commit or an OCI artifact. Whoever can push chooses these bytes. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/clock.h"

namespace skerry::source {

struct CommitSummary {
  std::string subject{};
  std::string author{};            // the name, without the address
  std::optional<WallTime> time{};  // of the committer
};

// `commit` is the content of a commit object. A field that is missing or malformed stays empty.
CommitSummary summarize_commit(std::string_view commit);

// Returns the first line that is not blank as at most 200 bytes of valid UTF-8. Other bytes become U+FFFD. Control
// characters, and those that change the direction of text, are left out.
std::string printable_line(std::string_view text);

}  // namespace skerry::source
