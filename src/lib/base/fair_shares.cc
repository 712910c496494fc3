#include "lib/base/fair_shares.h"

#include <algorithm>
#include <utility>

namespace skerry {

FairShares::Share::Share(Share&& other) noexcept
    : all_(other.all_),
      party_(std::move(other.party_)),
      claim_(other.claim_),
      amount_(std::exchange(other.amount_, 0)) {}

FairShares::Share& FairShares::Share::operator=(Share&& other) noexcept {
  if (this == &other) return *this;
  resize(0);
  all_ = other.all_;
  party_ = std::move(other.party_);
  claim_ = other.claim_;
  amount_ = std::exchange(other.amount_, 0);
  return *this;
}

FairShares::Share::~Share() { resize(0); }

bool FairShares::Share::resize(size_t amount) {
  if (amount == amount_) return true;
  if (!all_->change(*this, amount)) return false;
  amount_ = amount;
  return true;
}

std::optional<FairShares::Share> FairShares::take(std::string_view party, size_t amount, Claim claim) {
  Share share(*this, party, claim);
  if (!share.resize(amount)) return std::nullopt;
  return share;
}

size_t FairShares::used() const {
  std::lock_guard lock(mutex_);
  return used_;
}

bool FairShares::change(const Share& share, size_t amount) {
  std::lock_guard lock(mutex_);
  if (amount > share.amount_) {
    const size_t more = amount - share.amount_;
    const size_t free = total_ - std::min(total_, used_);
    if (more > free) return false;
    const auto held = held_.find(share.party_);
    if (share.claim_ == Claim::kShare && ((held == held_.end() ? 0 : held->second) + more) * part_ > free - more)
      return false;
  }
  count(share.party_, share.amount_, amount);
  return true;
}

void FairShares::count(std::string_view party, size_t before, size_t now) {
  if (before == now) return;
  used_ = used_ - before + now;
  auto held = held_.find(party);
  if (held == held_.end()) held = held_.emplace(party, 0).first;
  held->second = held->second - before + now;
  if (held->second == 0) held_.erase(held);
}

}  // namespace skerry
