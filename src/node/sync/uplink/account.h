// UplinkAccount: counts what goes over a metered link, and says what has to wait (lib/base/uplink_allowance.h).
//
// The count is kept in a file, which is written when a hundredth of the budget or a day has gone: that much a power cut
// may lose. No thread and no timer: it is brought up to date by whoever asks. Thread-safe.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "lib/base/thread.h"
#include "lib/base/uplink_allowance.h"
#include "node/sync/uplink/terms.h"

namespace skerry::agent {

class UplinkAccount final : public UplinkAllowance::Keeper {
 public:
  // `to_server`: bytes of the connections to the server since this process began; may be null. The clock outlives it.
  UplinkAccount(UplinkTerms terms, std::string file, const Clock& clock, std::function<uint64_t()> to_server);

  std::optional<UplinkWait> wait() override;
  void count(uint64_t bytes) override;

  const UplinkTerms& terms() const { return terms_; }
  uint64_t used();  // in this period
  // For the Node's condition. It goes by fifths of the budget, as each change is sent.
  struct Standing {
    bool used_up = false;
    std::string message{};
    bool operator==(const Standing&) const = default;
  };
  Standing standing();

  // Writes the file if that is due, or with `now` if anything has changed. May wait for the disk.
  void keep(bool now = false);

 private:
  UplinkUse current();

  const UplinkTerms terms_;
  const std::string file_;
  const Clock& clock_;
  const std::function<uint64_t()> to_server_;

  Mutex keeping_;  // taken before mutex_
  UplinkUse kept_;
  bool complained_ = false;

  Mutex mutex_;  // guards all below
  UplinkUse use_;
  uint64_t counted_to_server_ = 0;
  MonoTime counted_at_;
};

}  // namespace skerry::agent
