// PasswordChecker: hashes that are made to be slow are computed on a thread beside the loop, and once for each
// password. The loop's thread only.
#pragma once

#include <map>
#include <set>

#include "lib/base/executor.h"
#include "net/ingress/passwords.h"
#include "net/ingress/wire.h"

namespace skerry::ingress {

class PasswordChecker {
 public:
  explicit PasswordChecker(Wires& wires) : wires_(wires) {}

  enum class Outcome { kRight, kWrong, kLater, kBusy };
  using Waiter = std::function<void(bool right)>;
  // kLater: `waiter` hears it, if it is still there.
  Outcome check(const Claim& claim, std::string_view client, std::weak_ptr<Waiter> waiter);

 private:
  struct Job {
    std::string party;
    std::vector<std::weak_ptr<Waiter>> waiters{};
  };
  void finish(const std::string& digest, bool right);

  Wires& wires_;
  std::set<std::string> right_;      // digests of claims
  std::map<std::string, Job> jobs_;  // by those
  const SystemClock clock_{};
  Executor worker_{1, clock_, "passwords"};
};

}  // namespace skerry::ingress
