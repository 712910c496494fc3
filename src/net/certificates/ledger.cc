#include "net/certificates/ledger.h"

#include <algorithm>

#include "kube/auth/certificates.h"
#include "lib/base/strings.h"

namespace skerry::issuer {
namespace {

constexpr int64_t kHour = 3600, kWeek = 7 * 24 * kHour;
constexpr int64_t kRenewalIsKnown = 52 * kWeek;  // an uplink may be away for long
constexpr int64_t kEntriesPerWeeklyOrder = 10;

int64_t unix_seconds(WallTime time) { return std::chrono::floor<seconds>(time.time_since_epoch()).count(); }

std::string entry_key(const Ledger::Order& order) {
  return order.ns + "/" + auth::sha256_hex(join(order.hosts, " ")).substr(0, 16);
}

// 1, 4, 16, 64 minutes, up to 8 hours: Let's Encrypt allows five failures for a name in an hour.
int64_t wait_after(int64_t failures) {
  return std::min(int64_t{15} << (2 * std::min<int64_t>(failures, 8)), 8 * kHour);
}

}  // namespace

Ledger Ledger::read(std::string_view text, WallTime now) {
  Ledger ledger;
  const int64_t t = ledger.now_ = unix_seconds(now);
  for (std::string_view line : split(text, '\n')) {
    const auto words = split(line, ' ');
    const auto number = [&](size_t i) { return std::max<int64_t>(parse_int(words[i]).value_or(0), 0); };
    const auto wait = [&](size_t i) { return number(i) > t + kWeek + kHour ? 0 : number(i); };
    if (words[0] == "paused" && words.size() == 2) ledger.paused_until_ = wait(1);
    if (words[0] == "charged" && words.size() == 3 && wait(2) > t - kWeek) ledger.charged_.emplace(words[1], wait(2));
    if (words[0] == "names" && words.size() == 5 && (wait(3) > t - kWeek || number(4) > t - kRenewalIsKnown))
      ledger.entries_[std::string(words[1])] = {std::min<int64_t>(number(2), 1000), wait(3), number(4)};
  }
  return ledger;
}

std::string Ledger::text() const {
  using std::to_string;
  std::string lines = paused_until_ > now_ ? "paused " + to_string(paused_until_) + "\n" : "";
  for (const auto& [ns, time] : charged_) lines += join({"charged", ns, to_string(time)}, " ") + "\n";
  for (const auto& [key, e] : entries_)
    lines += join({"names", key, to_string(e.failures), to_string(e.wait_until), to_string(e.renewal)}, " ") + "\n";
  return lines;
}

bool Ledger::is_free(const Order& order) const {
  const auto it = entries_.find(entry_key(order));
  return it != entries_.end() && (it->second.failures > 0 || it->second.renewal <= now_);
}

Ledger::Hold Ledger::hold(const Order& order, int64_t per_week) const {
  if (paused_until_ > now_) return {seconds(paused_until_ - now_), "the ACME server asked to retry later"};
  const auto entry = entries_.find(entry_key(order));
  if (entry != entries_.end() && entry->second.wait_until > now_)
    return {seconds(entry->second.wait_until - now_), "the last order for these names has failed"};
  if (is_free(order)) return {};
  int64_t orders = 0, oldest = now_;
  for (auto [it, end] = charged_.equal_range(order.ns); it != end; ++it)
    orders++, oldest = std::min(oldest, it->second);
  if (orders >= per_week)
    return {seconds(oldest + kWeek - now_),
            "this namespace has reached its limit of " + std::to_string(per_week) + " orders a week"};
  const auto known = std::distance(entries_.lower_bound(order.ns + "/"), entries_.lower_bound(order.ns + "0"));
  if (entry == entries_.end() && known >= kEntriesPerWeeklyOrder * per_week)
    return {seconds(kWeek), "this namespace has too many certificates"};
  return {};
}

void Ledger::begin(const Order& order) {
  if (!is_free(order)) charged_.emplace(order.ns, now_);
  Entry& entry = entries_[entry_key(order)];
  entry.wait_until = now_ + wait_after(++entry.failures);
}

void Ledger::failed(const Order& order, seconds retry_after) {
  Entry& entry = entries_[entry_key(order)];
  entry.failures = std::max<int64_t>(entry.failures, 1);
  entry.wait_until = now_ + std::max<int64_t>(wait_after(entry.failures), retry_after.count());
}

// A certificate that is due when it comes makes the next order no free one.
void Ledger::succeeded(const Order& order, WallTime renewal) {
  const int64_t due = unix_seconds(renewal);
  entries_[entry_key(order)] = {0, 0, due > now_ ? due : now_ + kHour};
}

}  // namespace skerry::issuer
