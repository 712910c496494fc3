#include "store/raft/witness/errands.h"

#include <utility>
#include <vector>

#include "lib/base/guarded.h"

namespace skerry::raft::witness {

struct Errands::Shared {
  Mutex mutex;
  ConditionVariable changed;
  std::optional<Request> next;
  std::optional<Done> done;
  std::optional<std::string> trouble;
  std::optional<MonoTime> away_since;  // in `go`
  uint64_t recorded_term = 0;
  bool retired = false;

  void run(const Go& go, const Request& look, milliseconds look_every, const std::function<void()>& returned) {
    std::unique_lock lock(mutex);
    while (!retired) {
      const Request request = std::exchange(next, {}).value_or(look);
      away_since = SystemClock().mono();
      lock.unlock();
      const Result<Answer> answer = go(request);
      lock.lock();
      away_since.reset();
      changed.notify_all();
      if (retired) return;
      trouble = answer ? "" : answer.error().message;
      if (answer) recorded_term = answer->record.term;
      if (request.ask != Ask::kLook) {
        done = Done{request, answer ? std::optional(*answer) : std::nullopt};
        lock.unlock();
        returned();
        lock.lock();
      }
      changed.wait_for(lock, look_every, [&] { return retired || next; });
    }
  }
};

Errands::Errands(Go go, Request look, milliseconds look_every, std::function<void()> returned)
    : shared_(std::make_shared<Shared>()),
      thread_(std::make_unique<Thread>(
          "raft-witness", [shared = shared_, go = std::move(go), look, look_every, returned = std::move(returned)] {
            shared->run(go, look, look_every, returned);
          })) {}

Errands::~Errands() {
  retire();
  std::unique_lock lock(shared_->mutex);
  // A simulation wants every thread back, and has no share that hangs.
  if (detail::simulator || shared_->changed.wait_for(lock, milliseconds(200), [&] { return !shared_->away_since; }))
    return;
  // Nobody waits for it, not even the end of the process: it touches nothing but what it shares.
  static auto& abandoned = *new Guarded<std::vector<std::unique_ptr<Thread>>>;
  abandoned.lock()->push_back(std::move(thread_));
}

void Errands::send(const Request& request) {
  const std::lock_guard lock(shared_->mutex);
  shared_->next = request;
  shared_->changed.notify_all();
}

std::optional<Errands::Done> Errands::take() {
  const std::lock_guard lock(shared_->mutex);
  return std::exchange(shared_->done, {});
}

std::optional<std::string> Errands::trouble(MonoTime now) const {
  const std::lock_guard lock(shared_->mutex);
  if (shared_->away_since && now - *shared_->away_since > seconds(3)) return "it hangs";
  return shared_->trouble;
}

uint64_t Errands::recorded_term() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->recorded_term;
}

void Errands::retire() {
  const std::lock_guard lock(shared_->mutex);
  shared_->retired = true;
  shared_->changed.notify_all();
}

}  // namespace skerry::raft::witness
