// AddressWatch: hears from the kernel when this machine's addresses or routes change (DHCP, a cable, another network).
#pragma once

#include <functional>
#include <memory>

#include "lib/base/result.h"

namespace skerry::network {

class AddressWatch {
 public:
  // `changed` is called on a thread of its own, at the start and once after a burst of changes. Of the caller's network
  // namespace.
  static Result<std::unique_ptr<AddressWatch>> start(std::function<void()> changed);
  ~AddressWatch();  // waits for a call that runs

 private:
  struct Impl;
  explicit AddressWatch(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::network
