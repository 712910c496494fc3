// PodCertificates keeps the keys and certificates of this node's podCertificate volume sources.
//
// get() returns what is known and never waits. On the uplink's executor, a new key is generated, a
// PodCertificateRequest is created and its answer is awaited. The pod is woken when key and certificate have been
// replaced together. Both are stored in NodeState and are served until they are replaced, even if they have expired.
//
// This machine's clock may be wrong, so a refresh is timed on the monotonic clock from the server's timestamps. After a
// restart, or when the clock is set, that timing is lost, and each certificate is refreshed once.
//
// The node's requests are watched only while one of them is pending.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "kube/client/cache.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "kube/client/server_away.h"
#include "node/sync/mirror.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

struct PodCredential {
  std::string key_pem, chain_pem;
};

class PodCertificates final : public client::Reconciler {
 public:
  // All of them outlive it.
  struct Parts {
    std::string node_name;
    client::Client& uplink;
    Executor& uplink_work;
    Mirror& mirror;
    NodeState& state;
    client::EventRecorder& events;
    // Called with a pod's UID when get() has another answer for it. It must only note that.
    std::function<void(const std::string& pod_uid)> changed;
  };
  explicit PodCertificates(Parts parts);
  ~PodCertificates() override;

  void start();
  void stop();

  // Without a certificate, the error is the signer's refusal or ServiceUnavailable. A pod that the node has created
  // itself gets the certificates of the pod whose tokens it gets.
  Result<PodCredential> get(const Json& pod, const Json& projection) EXCLUDES_LOCK(mutex_);
  // Call it periodically. It notices that this machine's clock was set or that the machine was suspended.
  void check_clock() EXCLUDES_LOCK(mutex_);
  void forget_pod(const std::string& pod_uid) EXCLUDES_LOCK(mutex_);

  // Advances one certificate by one step. It blocks on the uplink.
  Result<client::Outcome> reconcile(const client::Key& key) override EXCLUDES_LOCK(mutex_);
  static client::Key key(const Json& pod, const Json& projection);

 private:
  // One attempt to get a certificate. Only the reconcile of its key changes it.
  struct Attempt {
    std::string key_pem{};
    std::string request_name{};  // It is empty until the request is created.
    MonoTime requested{};
  };
  struct Entry {
    PodCredential credential{};
    std::string ns{};
    Json spec{};  // The part of the request that the pod determines. It is null until get() is called.
    Attempt attempt{};
    MonoTime due{};
    std::optional<Error> failure{};
    Backoff retry{seconds(1), std::chrono::minutes(10)};
  };
  Status create_request(const Entry& entry, Attempt& attempt);
  // Returns the issued request, or null while it is pending.
  Result<Json> advance(const Entry& entry, Attempt& attempt);
  void accept(const client::Key& key, Entry& entry, const Json& request) REQUIRES_LOCK(mutex_);
  milliseconds note_failure(Entry& entry, const Error& error) REQUIRES_LOCK(mutex_);
  void update_watch() EXCLUDES_LOCK(mutex_);
  // An empty name selects all entries.
  void enqueue_for_request(const std::string& name) EXCLUDES_LOCK(mutex_);

  const Parts parts_;
  const Clock& clock_;
  client::Controller controller_;
  std::optional<client::OnReturn> on_return_;
  std::unique_ptr<client::Cache> watch_;  // Only update_watch() and stop() use it.

  Mutex mutex_;
  std::map<client::Key, Entry> entries_ GUARDED_BY(mutex_);
  std::chrono::nanoseconds wall_ahead_ GUARDED_BY(mutex_);  // of the monotonic clock
};

}  // namespace skerry::agent
