#include "delivery/source/source.h"

#include "delivery/source/job.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"

namespace skerry::source {

Status Job::may_go_on() const {
  if (limits.cancelled && limits.cancelled()) return Error(Reason::kServiceUnavailable, "cancelled");
  if (SystemClock().mono() > deadline)
    return Error(Reason::kTimeout, "timed out after " + format_duration(limits.timeout));
  return {};
}

Status Job::may_connect(const std::string& host, const IpAddress& address) const {
  return limits.may_reach ? limits.may_reach(to_lower(host), address.str()) : Status();
}

std::string Job::credential(const std::string& name) const {
  const auto it = origin.credentials.find(name);
  if (it == origin.credentials.end()) return "";
  // Most come from files, by `kubectl create secret --from-file`.
  return std::string(trim(decode_user_bytes(it->second).value_or(it->second)));
}

Result<HighestVersion> HighestVersion::in(const std::string& range) {
  auto parsed = VersionRange::parse(range.empty() ? "*" : range);
  if (!parsed) return Error(Reason::kBadRequest, in_quotes(range) + " is not a valid version range");
  HighestVersion highest;
  highest.text_ = range;
  highest.range_ = std::move(*parsed);
  return highest;
}

bool HighestVersion::offer(std::string_view text) {
  auto version = text.size() <= 255 ? SemanticVersion::parse(text) : std::nullopt;
  if (exact_ || !version) return false;
  exact_ = text == text_ && split(text, '.').size() >= 3;
  if (!exact_ && (!range_.holds(*version) || (best_ && version->compare(*best_) <= 0))) return false;
  best_ = std::move(version);
  return true;
}

std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view before = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(before.size() + 1, text.size()));
  return before;
}

std::string one_line(std::string_view text) {
  text = trim(text);
  std::string line(take_until(text, '\n').substr(0, 200));
  std::erase_if(line, [](unsigned char c) { return c < ' '; });
  return line;
}

Result<Fetched> fetch(const Origin& origin, tree::Store& store, const Memo& memo, const Limits& limits) {
  const tree::Store::Hold hold = store.hold();
  const Job job{origin, store, memo, limits, SystemClock().mono() + limits.timeout};
  if (origin.kind == Origin::Kind::kGit) return fetch_git(job);
  const bool is_in_registry = origin.kind != Origin::Kind::kArchive && origin.url.starts_with("oci://");
  if (origin.verify_tag || (origin.verify_commit && !is_in_registry))
    return Error(Reason::kBadRequest, "signatures can be verified only for Git sources and oci:// URLs");
  if (origin.kind == Origin::Kind::kOci) return fetch_oci(job, origin);
  return origin.kind == Origin::Kind::kChart ? fetch_chart(job) : fetch_archive(job);
}

}  // namespace skerry::source
