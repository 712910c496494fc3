// MirrorGuard: lets the mirror hear only the cluster that it mirrors.
//
// A server whose store was lost answers "there are no pods", and a node that believed it would end its pods and delete
// their volumes. So each list, and each watch that begins with one, counts only when the server has shown afterwards
// that it is the one this node knows: by the cluster's identity (the uid of its namespace kube-system, made once) and a
// history that includes what was seen. Until then nothing of it reaches the mirror, which stays as if the server were
// away. Watches that go on where they were ask only after an interruption, and once an hour.
//
// Whoever wants the node to serve that server all the same says so in an annotation of the Node (kAcceptAnnotation).
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/guarded.h"
#include "lib/base/thread.h"

namespace skerry::agent {

inline constexpr const char* kAcceptAnnotation = "skerry.io/accept-cluster";

// A cluster at some moment. Empty: none is known yet.
struct Acquaintance {
  std::string cluster;
  int64_t revision = 0;
  std::string epoch{};          // see kube/api/epoch_check.h
  int64_t last_write = 0;       // of what is known: the last revision that was no heartbeat
  bool lacks_writes = false;    // of a server: its answer to the epoch check
  std::string lacking_epoch{};  // of what is known: the ID of the epoch that was first found to lack writes
};
enum class Likeness { kSame, kOtherCluster, kOlderState };
// Pure: is the server the one that is known?
Likeness compare(const Acquaintance& known, const Acquaintance& server);
// Pure: what the annotation has to say; it fits this one case only.
std::string acceptance(const Acquaintance& known, const Acquaintance& server);

// Why the mirror does not listen.
struct Estrangement {
  Likeness why = Likeness::kSame;  // kSame: it does
  std::string message;
  bool operator==(const Estrangement&) const = default;
};

class MirrorGuard final : public client::Client {
 public:
  struct Parts {
    client::Client& uplink;
    const Clock& clock;
    std::string node_name;
    Acquaintance known;                             // from the last time
    std::function<void(const Acquaintance&)> save;  // rarely called
    // First and when it changes; on a thread that may block on the uplink.
    std::function<void(const Estrangement&)> tell;
    std::function<void(const Acquaintance&)> save_deferred{};  // after each write that is seen
  };
  explicit MirrorGuard(Parts parts) : parts_(std::move(parts)), seen_(parts_.known.revision), record_(parts_.known) {}

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;
  void on_return(std::weak_ptr<const std::function<void()>> heard) override {
    parts_.uplink.on_return(std::move(heard));
  }

  // A revision that is known to have been.
  void saw(int64_t revision);
  void save();
  Likeness likeness() const { return likeness_; }

 private:
  Status verify();
  Status ask();
  Result<Acquaintance> server(const Acquaintance& known);
  void saw_write(int64_t revision);
  void save_record();
  bool accepted(const std::string& token);
  void tell(Estrangement now);

  const Parts parts_;
  std::atomic<Likeness> likeness_{Likeness::kSame};
  std::atomic<uint64_t> asked_{0};
  std::atomic<bool> doubtful_{true};  // something has failed since the server was asked

  Mutex turn_;            // one question at a time; guards all below but seen_
  uint64_t covered_ = 0;  // the questions that the last answer is good for
  Status answer_;
  MonoTime asked_at_{};
  std::atomic<int64_t> seen_;
  Guarded<Acquaintance> record_;                   // what is saved; watches update it without turn_
  std::optional<std::set<std::string>> relisted_;  // the watches that have begun anew since an acceptance
  Estrangement told_;
  bool has_told_ = false;
};

}  // namespace skerry::agent
