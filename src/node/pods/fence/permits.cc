#include "node/pods/fence/permits.h"

#include <utility>

#include "kube/api/autonomy.h"

namespace skerry::agent {

Permits::Permits(client::Client& uplink, Mirror& mirror, Executor& executor,
                 std::function<void(const std::string&)> wake)
    : uplink_(uplink),
      mirror_(mirror),
      clock_(executor.clock()),
      wake_(std::move(wake)),
      controller_("permits", *this, executor, 2) {
  on_return_.emplace(uplink_, [this] {
    auto all = entries_.lock();
    for (auto& [uid, entry] : *all) {
      entry.retry.reset();
      if (entry.asking) controller_.enqueue(uid);
    }
  });
  controller_.start();
}

void Permits::stop() {
  on_return_.reset();
  controller_.stop();
}

void Permits::ask(const api::Meta& pod) {
  auto all = entries_.lock();
  Entry& entry = (*all)[pod.uid];
  entry.ns = pod.ns;
  entry.name = pod.name;
  if (!std::exchange(entry.asking, true)) controller_.enqueue(pod.uid);
}

Permits::Answer Permits::answer(const std::string& uid) {
  auto all = entries_.lock();
  const auto it = all->find(uid);
  return it == all->end() ? Answer{} : it->second.answer;
}

Result<client::Outcome> Permits::reconcile(const client::Key& uid) {
  Entry was;
  entries_.with([&](auto& all) {
    if (all.contains(uid)) was = all[uid];
  });
  if (!was.asking) return client::Outcome{};
  const MonoTime asked_at = clock_.mono();
  const api::ObjectPtr live = uplink_.get(api::kPods, was.ns, was.name).value_or(nullptr);
  const api::ObjectPtr mirrored = mirror_.source(api::kPods).get(api::make_key(was.ns, was.name));
  const Json pod = live ? live->json() : Json();
  // One that is to end is not begun again for the moment until the mirror knows.
  bool counts = live && mirrored && live->meta().uid == uid && !api::is_marked_disconnected(pod) &&
                live->meta().deleting == mirrored->meta().deleting;
  // Before the first promise: after a power cut the node must know that the pod is one to ask for.
  if (counts && !was.answer.asked_at && !mirror_.sync()) counts = false;
  client::Outcome outcome;
  entries_.with([&](auto& all) {
    if (!all.contains(uid)) return;
    Entry& entry = all[uid];
    entry.answer.tried = true;
    entry.asking = !counts;
    if (!counts) return void(outcome.requeue_after = entry.retry.next());
    entry.answer = {asked_at, api::promise_in(json::find(pod, "status")), true};
    entry.retry.reset();
  });
  if (counts || !was.answer.tried) wake_(uid);
  return outcome;
}

}  // namespace skerry::agent
