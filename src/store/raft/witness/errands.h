// Errands: the thread that goes to the witness, so that nobody else waits for it. While it has nothing else to do it
// looks every few seconds whether the witness is there: one that is needed once a year must not be found missing then.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/base/thread.h"
#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

class Errands {
 public:
  using Go = std::function<Result<Answer>(const Request&)>;
  struct Done {
    Request request;
    std::optional<Answer> answer;
  };

  // `go` may never return, and outlive this. `returned` is called by the thread, with no lock that the methods take,
  // when take() has something.
  Errands(Go go, Request look, milliseconds look_every, std::function<void()> returned);
  // Waits for `returned`, but only a moment for `go`: then the thread is left to the end of the process.
  ~Errands();

  // None of these waits. A request replaces one that has not left yet.
  void send(const Request& request);
  std::optional<Done> take();
  // Of the last errand: "" if the witness answered, else why not. None until the first is back or overdue.
  std::optional<std::string> trouble(MonoTime now) const;
  uint64_t recorded_term() const;  // in the last answer
  void retire();                   // no more errands

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
  std::unique_ptr<Thread> thread_;
};

}  // namespace skerry::raft::witness
