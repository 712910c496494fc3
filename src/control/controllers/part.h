// Part: one controller: a reconciler with its queue, over caches shared with all the others.
//
// Its constructor adds handlers to the caches; the manager starts the caches, then the parts, and stops them in the
// opposite order before it destroys them.
#pragma once

#include <string>

#include "kube/api/catalog.h"
#include "kube/client/cache_set.h"
#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"

namespace skerry::controllers {

// What every controller is given. All outlive it.
struct Context {
  client::Client& client;
  client::CacheSet& caches;
  Executor& executor;  // for reconciles and events, which may wait for the disk
  Executor& prompt;    // for what writes nothing and has to be on time
  const Clock& clock;
  const api::Catalog& catalog;
};

using client::Key;
using client::Outcome;

class Part : public client::Reconciler {
 public:
  Part(Context& context, std::string name, size_t parallelism = 1)
      : Part(context, std::move(name), parallelism, context.executor) {}
  Part(Context& context, std::string name, size_t parallelism, Executor& executor)
      : context_(context), queue_(std::move(name), *this, executor, parallelism) {}

  // Once all caches are filled, keys are reconciled.
  virtual void start() {
    context_.caches.on_synced([this] { queue_.start(); });
  }
  virtual void stop() { queue_.stop(); }
  // The catalog has other rows for what this definition defines. Called by any thread; must not block.
  virtual void on_custom_kind(const Key& definition) { (void)definition; }
  client::Controller::Stats stats() const { return queue_.stats(); }

 protected:
  client::Client& client() { return context_.client; }
  client::Cache& cache(const api::Gvr& gvr) { return context_.caches.of(gvr); }
  const Clock& clock() const { return context_.clock; }
  int64_t now_s() const { return std::chrono::duration_cast<seconds>(context_.clock.now().time_since_epoch()).count(); }
  std::string now_text() const { return format_rfc3339(context_.clock.now()); }
  // Enqueues the key of every object of the kind that is added or changes, and if `deletions` that goes.
  void enqueue_all_of(const api::Gvr& gvr, bool deletions = true) {
    cache(gvr).add_handler([this, deletions](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (after) return queue_.enqueue(after->key());
      queue_.cancel_timer(before->key());
      if (deletions) queue_.enqueue(before->key());
    });
  }

  Context& context_;
  client::Controller queue_;
};

}  // namespace skerry::controllers
