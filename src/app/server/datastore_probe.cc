#include "app/server/datastore_probe.h"

#include <limits>
#include <utility>

namespace skerry::app {

Json DatastoreProbe::check() {
  const SystemClock clock;
  const MonoTime deadline = clock.mono() + kLongestWait;
  MutexLock lock(mutex_);
  const uint64_t successes = successes_;
  const MonoTime since = unconfirmed_since_.value_or(clock.mono());
  unconfirmed_since_ = since;
  if (!is_running_) {
    thread_.join();
    thread_ = Thread("datastore probe", [this] { run(); });
    is_running_ = true;
  }
  while (is_running_ && successes_ == successes && clock.mono() < deadline)
    finished_.wait_until(lock.native(), deadline);

  Json result = Json::object();
  if (successes_ != successes) return result;
  result["seconds"] = std::chrono::floor<seconds>(clock.mono() - since).count();
  if (!error_.empty()) result["error"] = error_;
  return result;
}

void DatastoreProbe::run() {
  const Status answered = probe();
  const MutexLock lock(mutex_);
  is_running_ = false;
  error_ = answered ? "" : answered.error().message;
  if (answered) {
    ++successes_;
    unconfirmed_since_.reset();
  }
  finished_.notify_all();
}

Status DatastoreProbe::probe() {
  store::Transaction transaction;
  transaction.keeps_going = true;
  store::Operation& put = transaction.operations.emplace_back();
  put.key = "/skerry/health";
  put.value = make_bytes("{}");
  if (const uint64_t failures = store_.stats().failures; failures != past_failures_) {
    TRY(store_.commit(std::move(transaction)));
    past_failures_ = failures;
    return {};
  }
  if (is_shared_) return store_.barrier();
  // The condition never holds, so the transaction passes through the commit queue and changes nothing.
  put.expected = std::numeric_limits<int64_t>::max();
  transaction.is_volatile = true;
  const Result<int64_t> refused = store_.commit(std::move(transaction));
  return refused || refused.error().is(Reason::kConflict) ? Status() : Status(refused.error());
}

}  // namespace skerry::app
