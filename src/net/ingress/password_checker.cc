#include "net/ingress/password_checker.h"

#include <algorithm>

#include "lib/crypto/sha256.h"

namespace skerry::ingress {
namespace {

constexpr size_t kMostChecksWaiting = 64, kMostWaitersOfCheck = 1024, kMostPasswordsRemembered = 1024;
constexpr ptrdiff_t kMostChecksOfParty = 4;

}  // namespace

PasswordChecker::Outcome PasswordChecker::check(const Claim& claim, std::string_view client,
                                                std::weak_ptr<Waiter> waiter) {
  if (!claim.is_slow()) return claim.holds() ? Outcome::kRight : Outcome::kWrong;
  const std::string digest = crypt::sha256(claim.hash + '\n' + claim.password);
  if (right_.contains(digest)) return Outcome::kRight;
  if (!jobs_.contains(digest)) {
    const std::string party = http::party_at(client).grouped();
    if (jobs_.size() >= kMostChecksWaiting ||
        std::ranges::count_if(jobs_, [&](const auto& job) { return job.second.party == party; }) >= kMostChecksOfParty)
      return Outcome::kBusy;
    jobs_[digest].party = party;
    worker_.post(
        [this, claim, digest] { wires_.loop.post([this, digest, right = claim.holds()] { finish(digest, right); }); });
  }
  auto& waiters = jobs_[digest].waiters;
  if (waiters.size() >= kMostWaitersOfCheck) return Outcome::kBusy;
  waiters.push_back(std::move(waiter));
  return Outcome::kLater;
}

void PasswordChecker::finish(const std::string& digest, bool right) {
  if (right && right_.size() >= kMostPasswordsRemembered) right_.erase(right_.begin());  // as good as any
  if (right) right_.insert(digest);
  const auto job = jobs_.extract(digest);
  for (const auto& waiter : job.mapped().waiters)
    if (const auto hear = waiter.lock()) (*hear)(right);
  wires_.take_turns();
}

}  // namespace skerry::ingress
