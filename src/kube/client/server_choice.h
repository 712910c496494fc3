// ServerChoice: which of a cluster's servers a RemoteClient speaks to.
//
// It stays with one while that serves. Once the link is down all are knocked at, and the first to answer that is not
// cut off from the majority is it. A server that falls silent (dropped packets, a process that stands still) would be
// found out only by the next request and its time-out, so where there are several it is asked whenever nothing has come
// from it for a while: two seconds, one while a request waits, and less for an urgent one (urgent_request.h). If it
// stays silent, the others are asked too. It is left if one of them answers first, and that on a new connection: a slow
// link is as slow to the others. A thrifty client asks only while a request of its own waits.
//
// Threads: calls from anywhere. With one server none of its own; else an executor's, which asks.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kube/client/link.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/http/client.h"

namespace skerry::client {

class ServerChoice {
 public:
  // References outlive it. `silence`: as in http::ClientRequest; `patience`: as in Link::Ways. `explain` words why a
  // knock has failed.
  ServerChoice(std::string first, http::StreamClient& http, const Clock& clock, milliseconds silence,
               milliseconds patience, std::function<Error(const Error&)> explain, bool thrifty = false,
               std::function<milliseconds(milliseconds away)> pause = nullptr);
  ~ServerChoice();

  // Those beside the first, which always stays. The current one is kept until it fails.
  void set_others(const std::vector<std::string>& urls);
  // Further addresses, which are tried only while the link is down.
  void set_spares(const std::vector<std::string>& urls);
  std::string current() const { return state_.lock()->current; }
  std::vector<std::string> all() const;  // the current one first

  Link& link() { return link_; }
  // Anything has come from the current one.
  void heard() { heard_at_ = lookout_.clock().mono(); }
  // A request waits for its answer as long as this is kept.
  std::shared_ptr<void> waiting(bool urgent = false);
  // Of a request that was sent after Link::enter() had said `entered`.
  void note_answer(uint64_t entered, const http::ClientResponse& answer);

 private:
  struct State {
    std::string current;
    std::vector<std::string> all;
    size_t waiting = 0, urgent = 0;  // requests, and the urgent ones among them
    MonoTime waiting_since{};        // without interruption
    MonoTime asked_at{};             // when the last check ended
    std::optional<MonoTime> look_at{};
    Executor::TimerId look = 0;
  };
  std::unique_ptr<http::StreamClient::Handle> knock(std::function<void()> answered,
                                                    std::function<void(const Error&)> failed);
  http::ClientRequest question(const std::string& server, milliseconds timeout, bool new_connection) const;
  bool is_to_be_left(const http::ClientResponse& answer) const;
  std::optional<MonoTime> next_check(const State& state) const;
  void look_later(State& state);
  void look();
  void ask_whether_it_is_there(milliseconds head_start);

  const std::string first_;
  http::StreamClient& http_;
  const milliseconds silence_;
  const std::function<Error(const Error&)> explain_;
  const bool thrifty_;
  Guarded<State> state_;
  Guarded<std::vector<std::string>> spares_;
  std::atomic<MonoTime> heard_at_;
  Executor lookout_;
  Link link_;  // last: its thread uses all above
};

}  // namespace skerry::client
