#include "control/scheduler/binding_events.h"

#include "kube/api/kinds.h"
#include "kube/client/server_away.h"

namespace skerry::scheduler {
namespace {

constexpr size_t kEventWriters = 8;

}  // namespace

BindingEvents::BindingEvents(client::Client& client, Executor& executor,
                             std::map<std::string, client::EventRecorder>& recorders)
    : client_(client),
      clock_(executor.clock()),
      recorders_(recorders),
      writers_("events", *this, executor, kEventWriters) {
  writers_.start();
}

void BindingEvents::record(const std::string& profile, const api::Object& pod, const std::string& node) {
  Binding binding{profile, "Successfully assigned " + pod.key() + " to " + node,
                  client::reference_to(api::kPods, "Pod", pod), clock_.now()};
  size_t count = 0;
  {
    auto waiting = waiting_.lock();
    waiting->push_back(std::move(binding));
    count = waiting->size();
  }
  writers_.enqueue(std::to_string(count % kEventWriters));
  if (count > kMostWaiting) write_oldest();
}

Result<client::Outcome> BindingEvents::reconcile(const client::Key& key) {
  if (write_oldest() > 0) writers_.enqueue(key);
  return client::Outcome{};
}

size_t BindingEvents::write_oldest() {
  Binding binding;
  {
    auto waiting = waiting_.lock();
    if (waiting->empty()) return 0;
    binding = std::move(waiting->front());
    waiting->pop_front();
  }
  auto write = client::EventCorrelator(binding.profile, "")
                   .decide(binding.pod, "Normal", "Scheduled", binding.message, binding.at, clock_.mono());
  const auto created = client_.create(api::kEvents, write->ns, std::move(write->event));
  if (!created && client::try_later(created.error()))
    recorders_.at(binding.profile)
        .record(binding.pod, "Normal", "Scheduled", binding.message,
                std::chrono::duration_cast<milliseconds>(clock_.now() - binding.at));
  return waiting_.lock()->size();
}

}  // namespace skerry::scheduler
