// Link: can the server be reached?
//
// What becomes of requests tells. After one that found no connection, or lost it, nothing is sent any more. Instead the
// server is "knocked at": each second a new connection is tried, whether or not the one before has been given up. So a
// link that dropped every packet for an hour is found again within about a second of its return, unless it is to be
// spared (Ways::pause). The failure of a request that began before the link broke says nothing about the link of now.
// One whose answer is merely late proves nothing either, as servers may be slow: then a knock decides, and everything
// goes on meanwhile.
//
// Threads: calls from anywhere; a thread of its own, from the first failure on, which sleeps while the server answers.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include "kube/client/server_away.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "lib/http/client.h"

namespace skerry::client {

// Pure: for Link::Ways::pause. After `eager_for` the pause grows with the time away, up to `longest`.
std::chrono::milliseconds pause_between_knocks(std::chrono::milliseconds away, std::chrono::milliseconds eager_for,
                                               std::chrono::milliseconds longest);

class Link {
 public:
  struct Ways {
    std::function<void()> forget;  // lets go of all connections there are
    // Begins one try on a new connection, and calls one of the two when it is known what came of it. Any thread.
    std::function<std::unique_ptr<http::StreamClient::Handle>(std::function<void()> answered,
                                                              std::function<void(const Error& why)> failed)>
        knock;
    std::chrono::milliseconds patience;  // with a knock that has to decide
    // Until the next knock, when the server has been away for so long. Null: a second.
    std::function<std::chrono::milliseconds(std::chrono::milliseconds away)> pause = nullptr;
  };
  explicit Link(Ways ways) : ways_(std::move(ways)) {}
  ~Link();  // no knock runs any more

  // May something be sent? If so, a number to give to failed() or late(); if not, the error of the last try.
  Result<uint64_t> enter() const;
  void failed(uint64_t entered, const Error& why);  // no connection
  void late(uint64_t entered, const Error& why);    // no answer
  bool up() const;
  // Something has changed on this side, like the machine's address: knocks begin anew, quickly.
  void hurry();

  void on_return(std::weak_ptr<const std::function<void()>> heard) { listeners_.add(std::move(heard)); }

 private:
  enum class State { kUp, kDoubted, kDown };

  void leave(uint64_t entered, const Error& why, State to);
  // An answer leads from `state` to kUp.
  std::unique_ptr<http::StreamClient::Handle> knock(State state);
  void run();
  void decide(std::unique_lock<Mutex>& l);
  void knock_until_answered(std::unique_lock<Mutex>& l);

  const Ways ways_;
  ReturnListeners listeners_;
  mutable Mutex mutex_;  // guards all below
  ConditionVariable changed_;
  uint64_t outages_ = 0;
  uint64_t answers_ = 0;  // to knocks
  State state_ = State::kUp;
  bool stopping_ = false, hurried_ = false;
  Error why_;  // of the last try: what keeps the server away may change
  Thread thread_;
};

}  // namespace skerry::client
