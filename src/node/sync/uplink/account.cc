#include "node/sync/uplink/account.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::agent {
namespace {

constexpr milliseconds kAskAgainWithin = std::chrono::minutes(1);
constexpr uint64_t kLeastWorthKeeping = 64'000;  // bytes; to write the file takes about half as many

// "1 <day of the period's begin> <bytes> <seconds>"; a later version may add words.
UplinkUse use_in(std::string_view text) {
  const auto words = split(trim(text), ' ');
  const auto number = [&](size_t i, int64_t most) {
    return i < words.size() ? std::clamp<int64_t>(parse_int(words[i]).value_or(0), 0, most) : 0;
  };
  return {std::chrono::sys_days(std::chrono::days(number(1, 100'000))), static_cast<uint64_t>(number(2, INT64_MAX)),
          seconds(number(3, INT32_MAX))};
}

std::string text_of_use(const UplinkUse& use) {
  return "1 " + std::to_string(use.period.time_since_epoch().count()) + " " + std::to_string(use.bytes) + " " +
         std::to_string(use.ran.count()) + "\n";
}

}  // namespace

UplinkAccount::UplinkAccount(UplinkTerms terms, std::string file, const Clock& clock,
                             std::function<uint64_t()> to_server)
    : terms_(std::move(terms)),
      file_(std::move(file)),
      clock_(clock),
      to_server_(std::move(to_server)),
      counted_at_(clock.mono()) {
  use_ = kept_ = use_in(os::read_file(file_, 256).value_or(""));
}

UplinkUse UplinkAccount::current() {
  std::lock_guard l(mutex_);
  const seconds passed = std::chrono::floor<seconds>(clock_.mono() - counted_at_);
  counted_at_ += passed;
  use_.ran += passed;
  if (terms_.budget) use_ = in_period(*terms_.budget, use_, clock_.now());
  if (const uint64_t all = to_server_ ? to_server_() : 0; all > counted_to_server_)
    use_.bytes += all - std::exchange(counted_to_server_, all);
  return use_;
}

uint64_t UplinkAccount::used() { return current().bytes; }

void UplinkAccount::count(uint64_t bytes) {
  (void)current();  // it may be another period by now
  std::lock_guard l(mutex_);
  use_.bytes += bytes;
}

std::optional<UplinkWait> UplinkAccount::wait() {
  const WallTime now = clock_.now();
  const auto until = [&](const char* reason, const std::string& why, WallTime end) {
    return UplinkWait{
        reason, why + " until " + format_rfc3339(end) + "; a pod with skerry.io/urgent=true does not wait",
        std::clamp<milliseconds>(std::chrono::ceil<milliseconds>(end - now), seconds(1), kAskAgainWithin)};
  };
  if (const UplinkUse use = current(); terms_.budget && use.bytes >= terms_.budget->bytes)
    return until("UplinkBudgetUsedUp", "the node's uplink-budget of " + terms_.budget->text + " is used up",
                 terms_.budget->end(use.period));
  if (const auto next = terms_.hours ? terms_.hours->next(now) : std::nullopt)
    return until("WaitingForCheapHours", "the node's uplink is outside its off-peak window (uplink-hours)", *next);
  return std::nullopt;
}

UplinkAccount::Standing UplinkAccount::standing() {
  Standing s;
  s.message = "no uplink-budget is set";
  if (terms_.budget) {
    const UplinkUse use = current();
    s.used_up = use.bytes >= terms_.budget->bytes;
    s.message =
        (s.used_up ? "all" : "less than " + std::to_string((use.bytes * 5 / terms_.budget->bytes + 1) * 20) + "%") +
        " of " + terms_.budget->text + " used since " + format_rfc3339(WallTime(use.period));
  }
  if (terms_.hours) s.message += "; the off-peak window is " + in_quotes(terms_.hours->text);
  if (terms_.statuses_wait) s.message += "; statuses of running pods and events wait, too";
  return s;
}

void UplinkAccount::keep(bool now) {
  if (!terms_.budget) return;
  std::lock_guard l(keeping_);
  const UplinkUse use = current();
  const uint64_t budget = terms_.budget->bytes;
  // Once it is used up, more changes nothing.
  const bool grown =
      kept_.bytes < budget && use.bytes >= std::min(budget, kept_.bytes + std::max(budget / 100, kLeastWorthKeeping));
  const bool due = grown || use.period != kept_.period || std::chrono::abs(use.ran - kept_.ran) >= std::chrono::days(1);
  if (use == kept_ || !(due || now)) return;
  const Status written = os::write_file_atomic(file_, text_of_use(use), 0600);
  if (written) kept_ = use;
  else if (!complained_) LOG_WARN("agent", "cannot save the uplink usage: " << written.error().message);
  complained_ = !written;
}

}  // namespace skerry::agent
