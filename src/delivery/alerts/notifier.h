// Notifier: delivers the notifications of one AlertReceiver, retries them, and writes the receiver's status.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "delivery/alerts/receiver_settings.h"
#include "kube/client/cache.h"
#include "kube/client/client.h"
#include "lib/base/backoff.h"
#include "lib/base/thread.h"

namespace skerry::alerts {

struct ReceiverReport {
  std::string state = "Ready";  // or Failing, or Invalid
  std::string message{};
  size_t pending = 0;  // groups
  uint64_t delivered = 0, failures = 0;
  std::optional<WallTime> last_delivery{};
};

class Notifier {
 public:
  Notifier(client::Client& client, const Clock& clock, const client::Cache& sites)
      : client_(client), clock_(clock), sites_(sites) {}

  // Sends what is due, and returns when to run again. It blocks while the receiver is slow. One thread at a time.
  // A receiver that is not `within_limit` only gets a status that says so.
  Result<milliseconds> run(const api::ObjectPtr& receiver, const std::shared_ptr<const Alerts>& firing,
                           bool within_limit);
  // Stores the state and the status that the last run has left. One thread at a time, which is not that of run(), so
  // that a datastore that hangs delays no notification.
  Status save();

  // Any thread.
  ReceiverReport report() const;
  // Any thread. Ends the request in progress, and lets no other begin.
  void stop();

 private:
  struct Unsaved {
    api::ObjectPtr receiver{};
    std::string state{};  // empty if it has not changed
  };

  Result<milliseconds> notify(const api::Object& receiver, const std::shared_ptr<const Alerts>& firing);
  Result<Endpoint> read_endpoint(const Json& receiver);
  Status send_due(const ReceiverSettings& settings, const Endpoint& endpoint);
  Status write_status(const api::Object& receiver, const ReceiverReport& now);

  client::Client& client_;
  const Clock& clock_;
  const client::Cache& sites_;

  // Used only by run().
  std::optional<Dispatcher> dispatcher_;
  std::shared_ptr<const Alerts> firing_;
  std::string uid_;
  int64_t generation_ = 0;
  Backoff backoff_{seconds(1), seconds(60)};
  MonoTime retry_at_{};
  // Failures alternate between the routes, because receivers of release 7a9bd3d9 needed no entry in NO_PROXY.
  bool bypasses_proxy_ = false;
  std::string failure_;  // of the last attempt
  std::string warning_;
  api::ObjectPtr secret_;  // as it was last read

  mutable Mutex mutex_;
  ReceiverReport report_ GUARDED_BY(mutex_);
  Unsaved unsaved_ GUARDED_BY(mutex_);
  std::weak_ptr<http::Client> http_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
};

inline constexpr size_t kMaxReceivers = 16;

}  // namespace skerry::alerts
