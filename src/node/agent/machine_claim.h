// MachineClaim ensures that only one machine acts as a node, even if its disk has been cloned. It wraps the node's
// uplink. Thread-safe.
//
// An annotation of the Node names the boot of the machine that holds it. Any other machine, usually the same one after
// a reboot, adds a claim with a new random word. A live holder or an earlier live claimant rejects the claim. If it
// stays unanswered, its author becomes the holder. So a machine stops only on proof that another one is running
// now, and never because of a restored datastore, a restored disk or a wrong clock.
//
// A claimant runs its pods. Its requests, except lists and watches, wait for as long as a connected holder needs to
// answer.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/base/thread.h"

namespace skerry::agent {

class MachineClaim final : public client::Client {
 public:
  struct Options {
    std::string node, machine;  // See os::running_machine_id().
    // On a server: whether the Raft members prefer another machine. This one then neither claims nor rejects.
    std::function<bool()> is_outranked;
    std::function<void()> on_duplicate;  // This machine has to stop.
    // On a server: whether it does not serve. A later claimant, which may serve, then gets to reject this machine
    // first.
    std::function<bool()> is_impaired = [] { return false; };
  };
  MachineClaim(client::Client& uplink, const Clock& clock, Options options)
      : uplink_(uplink), clock_(clock), options_(std::move(options)) {}

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override {
    return uplink_.watch(std::move(request), std::move(handler));
  }
  void on_return(std::weak_ptr<const std::function<void()>> heard) override { uplink_.on_return(std::move(heard)); }

  void set_address(std::string address) { *address_.lock() = std::move(address); }
  // Waits like a request. It is false if the server cannot be asked.
  bool is_disputed();

  // These are for MachineClaimWatcher.
  bool is_settled(const Json& node) const;
  // Reads the Node, and acts on it. Returns when to call it again, or zero.
  Result<milliseconds> advance();
  // A rejection from before an outage does not prove that the holder is running now, nor does silence disprove it.
  void note_outage() { was_interrupted_ = true; }
  // The address of the machine that this one has rejected since the last call, or "".
  std::string take_rejected();

 private:
  enum class State { kWaiting, kActing, kDuplicate };

  bool is_excluded() const { return state_ == State::kDuplicate || options_.is_outranked(); }
  Status wait_for_objection();
  void note_failed_request();
  Result<milliseconds> step() REQUIRES_LOCK(mutex_);
  Result<milliseconds> act_on(const Json& node) REQUIRES_LOCK(mutex_);
  Status add_claim(const Json& node) REQUIRES_LOCK(mutex_);
  Status reject_claim(const Json& node) REQUIRES_LOCK(mutex_);
  Status annotate(const Json& node, Json annotations);

  client::Client& uplink_;
  const Clock& clock_;
  const Options options_;
  Guarded<std::string> address_;
  std::atomic<State> state_{State::kWaiting};
  std::atomic<bool> was_interrupted_{false};
  std::atomic<MonoTime> offline_since_{MonoTime::max()};

  Mutex mutex_;  // It is held during requests.
  std::string holder_ GUARDED_BY(mutex_), claim_ GUARDED_BY(mutex_), rejected_ GUARDED_BY(mutex_);
  MonoTime acts_at_ GUARDED_BY(mutex_), holds_at_ GUARDED_BY(mutex_), failed_at_ GUARDED_BY(mutex_);
  Error failure_ GUARDED_BY(mutex_);
  int failed_updates_ GUARDED_BY(mutex_) = 0;
  bool has_given_way_ GUARDED_BY(mutex_) = false;
};

}  // namespace skerry::agent
