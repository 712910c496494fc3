// Job: one call of fetch(), as the kinds of origins see it.
#pragma once

#include "delivery/source/source.h"
#include "lib/base/ip_address.h"
#include "lib/base/semver.h"

namespace skerry::source {

using Sink = std::function<Status(std::string_view)>;

inline constexpr seconds kConnectTimeout{20}, kStallTimeout{60};

struct Job {
  const Origin& origin;
  tree::Store& store;
  const Memo& memo;
  const Limits& limits;
  MonoTime deadline;

  Status may_go_on() const;
  Status may_connect(const std::string& host, const IpAddress& address) const;
  std::string credential(const std::string& name) const;  // without white space around it; empty: none
};

Result<Fetched> fetch_git(const Job& job);
Result<Fetched> fetch_archive(const Job& job);
Result<Fetched> fetch_chart(const Job& job);
// What `wanted` names, with the credentials of the job.
Result<Fetched> fetch_oci(const Job& job, const Origin& wanted);

// Of versions that come one by one, finds the highest in a range; before all, the one that is spelled as the range.
class HighestVersion {
 public:
  static Result<HighestVersion> in(const std::string& range);
  bool offer(std::string_view version);  // is it the best so far?

 private:
  std::string text_;
  VersionRange range_;
  std::optional<SemanticVersion> best_;
  bool exact_ = false;
};

// Of what a peer said: the first line, at most 200 bytes, without control characters.
std::string one_line(std::string_view text);
// Takes what stands before the first `separator` off the text, with the separator; all if there is none.
std::string_view take_until(std::string_view& text, char separator);

}  // namespace skerry::source
