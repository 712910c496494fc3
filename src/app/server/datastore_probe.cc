#include "app/server/datastore_probe.h"

#include <fcntl.h>

#include <array>
#include <cerrno>
#include <limits>
#include <utility>

#include "lib/os/fd.h"

namespace skerry::app {
namespace {

// It writes the block if the file is new.
bool read_probe_block(int fd) {
  constexpr ssize_t kBlockBytes = 4096;
  alignas(kBlockBytes) std::array<char, kBlockBytes> block{};
  if (::fcntl(fd, F_SETFL, O_DIRECT | O_NOATIME) != 0) return false;
  const ssize_t count = ::pread(fd, block.data(), block.size(), 0);
  return count == kBlockBytes || (count >= 0 && ::pwrite(fd, block.data(), block.size(), 0) >= 0);
}

Status disk_probe_result(const char* action, const std::string& file) {
  const int error = errno;
  // A full disk has a cause of its own, some file systems have no direct I/O, and O_NOATIME needs the file's owner.
  if (error == ENOSPC || error == EDQUOT || error == EINVAL || error == EPERM) return {};
  return errno_error(action + file, error);
}

}  // namespace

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

// The store's own file cannot be used, because closing a descriptor of it would release SQLite's locks.
Status DatastoreProbe::probe_disk() {
  const os::Fd fd(::open(file_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!fd) return disk_probe_result("open ", file_);
  const MonoTime now = SystemClock().mono();
  if (now < next_read_) return {};
  if (!read_probe_block(fd.get())) TRY(disk_probe_result("access ", file_));
  next_read_ = now + kDiskReadInterval;
  return {};
}

Status DatastoreProbe::probe() {
  if (!file_.empty()) TRY(probe_disk());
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
