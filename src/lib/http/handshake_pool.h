// HandshakePool: the threads that compute a server's TLS handshakes, in the order of a HandshakeQueue, so that open
// connections do not wait for them. The threads start on demand, end when idle, and never wait for a client.
// Internal to http.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "lib/base/executor.h"
#include "lib/http/handshake_queue.h"
#include "lib/http/transport.h"

namespace skerry::http {

class HandshakePool {
 public:
  // How a step has ended.
  struct Step {
    Transport::Io io;
    std::shared_ptr<const PeerCertificate> peer{};  // with kDone
    std::string error{};                            // with kEnd and kFailed
  };

  // The handshake of one connection. All calls come from the thread that owns the connection.
  class Handshake : private HandshakeQueue::Entry {
   public:
    // `on_step` tells that thread to call take_step(). It runs on a thread of the pool and must not block.
    Handshake(HandshakePool& pool, Transport& transport, std::function<void()> on_step)
        : pool_(pool), transport_(transport), on_step_(std::move(on_step)) {}
    ~Handshake();  // waits for a step that is being computed
    Handshake(const Handshake&) = delete;
    Handshake& operator=(const Handshake&) = delete;

    // The socket is ready. The transport belongs to the pool until take_step() returns a step, or this is destroyed.
    void request_step(const std::string& group);
    std::optional<Step> take_step();

   private:
    friend class HandshakePool;
    Step compute() noexcept;

    HandshakePool& pool_;
    Transport& transport_;
    const std::function<void()> on_step_;
    // The pool's mutex guards both.
    bool computing_ = false;
    std::optional<Step> step_;
  };

  HandshakePool();  // with half of the processors, and from one to four threads

 private:
  void call_thread();  // with the lock held
  void run();

  const size_t max_threads_;
  const SystemClock clock_;
  Mutex mutex_;  // guards the three below
  HandshakeQueue queue_;
  size_t threads_ = 0;          // in run()
  bool awaits_window_ = false;  // one of them does
  ConditionVariable queue_changed_, step_ended_;
  Executor executor_;  // last, because its threads use all of the above
};

}  // namespace skerry::http
