// FairShares: something that there is only so much of, shared so that nobody can take it away from the others.
//
// A party may hold as much as it leaves free: half of all when it is alone, in the end a third when there are two. So
// the next one always finds something, and nobody has to choose a bound for each. Where shares are held for long,
// parties that come one after the other leave less and less; there each may hold only a fraction of what it leaves
// free. Thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace skerry {

class FairShares {
 public:
  enum class Claim {
    kShare,  // as much as is left free for others
    kAll,    // all that is there: for those whom the others depend on
  };

  // What a party holds, until this is destroyed. The FairShares must live longer.
  class Share {
   public:
    Share(Share&& other) noexcept;
    Share& operator=(Share&& other) noexcept;
    ~Share();
    // False: not granted, and it holds what it held. Less is always granted.
    bool resize(size_t amount);

   private:
    friend class FairShares;
    Share(FairShares& all, std::string_view party, Claim claim) : all_(&all), party_(party), claim_(claim) {}
    FairShares* all_;
    std::string party_;
    Claim claim_;
    size_t amount_ = 0;
  };

  // Nobody may hold more than what is left free, divided by `part`.
  explicit FairShares(size_t total, size_t part = 1) : total_(total), part_(part) {}
  FairShares(const FairShares&) = delete;
  FairShares& operator=(const FairShares&) = delete;

  std::optional<Share> take(std::string_view party, size_t amount, Claim claim = Claim::kShare);
  size_t used() const;

 private:
  bool change(const Share& share, size_t amount);
  void count(std::string_view party, size_t before, size_t now);

  const size_t total_, part_;
  mutable std::mutex mutex_;  // guards the rest
  size_t used_ = 0;
  std::map<std::string, size_t, std::less<>> held_;
};

}  // namespace skerry
