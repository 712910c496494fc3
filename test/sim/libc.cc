// What libraries get where they call the C library for threads, locks, time and randomness: "__wrap_f" stands for f,
// "__real_f" is the library's own (ld --wrap; the list is in rules.mk). Outside of run() all is as usual.
//
// The state of a lock stands in its own memory, as the C library has it: a lock that is free looks the same to both.
#define OPENSSL_API_COMPAT 10100  // RAND_set_rand_method()
#include <linux/futex.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#include <cerrno>
#include <cstdarg>
#include <cstring>
#include <unordered_map>
#include <vector>

#include "kernel.h"
#include "scheduler.h"

using namespace skerry::sim;

extern "C" {
extern char __data_start, _end;
int __real_pthread_mutex_lock(pthread_mutex_t*);
int __real_pthread_mutex_trylock(pthread_mutex_t*);
int __real_pthread_mutex_unlock(pthread_mutex_t*);
int __real_pthread_rwlock_rdlock(pthread_rwlock_t*);
int __real_pthread_rwlock_wrlock(pthread_rwlock_t*);
int __real_pthread_rwlock_tryrdlock(pthread_rwlock_t*);
int __real_pthread_rwlock_trywrlock(pthread_rwlock_t*);
int __real_pthread_rwlock_unlock(pthread_rwlock_t*);
int __real_pthread_cond_wait(pthread_cond_t*, pthread_mutex_t*);
int __real_pthread_cond_timedwait(pthread_cond_t*, pthread_mutex_t*, const timespec*);
int __real_pthread_cond_clockwait(pthread_cond_t*, pthread_mutex_t*, clockid_t, const timespec*);
int __real_pthread_cond_signal(pthread_cond_t*);
int __real_pthread_cond_broadcast(pthread_cond_t*);
int __real_pthread_create(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*);
int __real_pthread_join(pthread_t, void**);
int __real_pthread_detach(pthread_t);
pthread_t __real_pthread_self();
int __real_pthread_sigmask(int, const sigset_t*, sigset_t*);
void* __real_pthread_getspecific(pthread_key_t);
int __real_pthread_setspecific(pthread_key_t, const void*);
int __real_pthread_once(pthread_once_t*, void (*)());
int __real_sched_yield();
int __real_clock_gettime(clockid_t, timespec*);
int __real_gettimeofday(timeval*, void*);
time_t __real_time(time_t*);
int __real_nanosleep(const timespec*, timespec*);
int __real_usleep(useconds_t);
unsigned __real_sleep(unsigned);
ssize_t __real_getrandom(void*, size_t, unsigned);
int __real_getentropy(void*, size_t);
long __real_syscall(long, ...);
int __real___cxa_guard_acquire(uint64_t*);
void __real___cxa_guard_release(uint64_t*);
void __real___cxa_guard_abort(uint64_t*);
}

namespace {

constexpr int kOnceRuns = 1, kOnceDone = 2;  // 2: as the C library has it

// A lock that all processes share, because it belongs to a library and not to an object.
bool is_shared(const void* lock) { return lock >= &__data_start && lock < &_end; }
void count(const void* lock, int change) {
  if (is_shared(lock)) current()->shared_locks += change;
}

Time wall() { return scheduler->now().time_since_epoch().count(); }
Time mono() { return scheduler->mono().time_since_epoch().count(); }
Time time_of(const timespec& t) { return t.tv_sec * kSecond + t.tv_nsec; }
timespec timespec_of(Time t) {
  timespec s{};
  s.tv_sec = t / kSecond;
  s.tv_nsec = t % kSecond;
  return s;
}
bool is_wall(clockid_t clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE; }
// The simulation's time at which a clock shows `t`.
Time moment(clockid_t clock, const timespec& t) { return now() + (time_of(t) - (is_wall(clock) ? wall() : mono())); }

int lock(pthread_mutex_t* m) {
  auto& data = m->__data;
  const int me = static_cast<int>(current_thread());
  if (data.__lock == me) {
    if ((data.__kind & 3) != PTHREAD_MUTEX_RECURSIVE_NP) fail("a thread takes a lock that it has");
    ++data.__count;
    return 0;
  }
  while (data.__lock != 0) (void)wait_on(m);
  data.__lock = me;
  count(m, 1);
  return 0;
}
int unlock(pthread_mutex_t* m) {
  auto& data = m->__data;
  if (data.__count > 0) {
    --data.__count;
    return 0;
  }
  data.__lock = 0;
  count(m, -1);
  wake(m);
  return 0;
}
// Not where the C library counts: what it leaves there in a free lock is not always 0.
unsigned& readers_of(pthread_rwlock_t* l) { return l->__data.__pad3; }
unsigned& writer_of(pthread_rwlock_t* l) { return l->__data.__pad4; }

long futex(long* a) {
  auto* word = reinterpret_cast<uint32_t*>(a[0]);
  const long operation = a[1] & FUTEX_CMD_MASK;
  if (operation == FUTEX_WAKE) {
    wake(word);
    return 0;
  }
  if (operation != FUTEX_WAIT && operation != FUTEX_WAIT_BITSET) fail("an unknown futex operation");
  if (*word != static_cast<uint32_t>(a[2])) {
    errno = EAGAIN;
    return -1;
  }
  auto* limit = reinterpret_cast<const timespec*>(a[3]);
  Time until = kForever;
  if (limit != nullptr)
    until = operation == FUTEX_WAIT
                ? now() + time_of(*limit)
                : moment((a[1] & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC, *limit);
  if (wait_on(word, until)) return 0;
  errno = ETIMEDOUT;
  return -1;
}

int wait_for_condition(pthread_cond_t* c, pthread_mutex_t* m, Time until) {
  unlock(m);  // nobody else runs before this one waits
  const bool woken = wait_on(c, until);
  lock(m);
  return woken ? 0 : ETIMEDOUT;
}

// What pthread_setspecific() keeps for each thread, by key. An ended thread's may be found by a later one: OpenSSL, who
// has his errors there, does not mind.
std::unordered_map<const void*, std::vector<const void*>> specific;

void give_random(void* to, size_t size) {
  const std::string bytes = chance().bytes(size);
  std::memcpy(to, bytes.data(), size);
}

// OpenSSL mixes the processor's counters into what it gets from the kernel: two runs of a seed would differ.
int give_openssl(unsigned char* to, int size) {
  if (current() != nullptr) give_random(to, static_cast<size_t>(size));
  else (void)__real_getentropy(to, static_cast<size_t>(size));
  return 1;
}
[[maybe_unused]] const int openssl_told = [] {
  static const RAND_METHOD method = {nullptr, give_openssl, nullptr, nullptr, give_openssl, [] { return 1; }};
  return RAND_set_rand_method(&method);
}();

}  // namespace

extern "C" {

int __wrap_pthread_mutex_lock(pthread_mutex_t* m) {
  if (current() == nullptr) return __real_pthread_mutex_lock(m);
  scheduler->may_switch();
  return lock(m);
}
int __wrap_pthread_mutex_trylock(pthread_mutex_t* m) {
  if (current() == nullptr) return __real_pthread_mutex_trylock(m);
  const bool mine = m->__data.__lock == static_cast<int>(current_thread());
  if (m->__data.__lock != 0 && !(mine && (m->__data.__kind & 3) == PTHREAD_MUTEX_RECURSIVE_NP)) return EBUSY;
  return lock(m);
}
int __wrap_pthread_mutex_unlock(pthread_mutex_t* m) {
  if (current() == nullptr) return __real_pthread_mutex_unlock(m);
  return unlock(m);  // and nobody else runs meanwhile: lib/base/thread.h counts on it
}

int __wrap_pthread_rwlock_rdlock(pthread_rwlock_t* l) {
  if (current() == nullptr) return __real_pthread_rwlock_rdlock(l);
  while (writer_of(l) != 0) (void)wait_on(l);
  ++readers_of(l);
  count(l, 1);
  return 0;
}
int __wrap_pthread_rwlock_wrlock(pthread_rwlock_t* l) {
  if (current() == nullptr) return __real_pthread_rwlock_wrlock(l);
  while (writer_of(l) != 0 || readers_of(l) != 0) (void)wait_on(l);
  writer_of(l) = current_thread();
  count(l, 1);
  return 0;
}
int __wrap_pthread_rwlock_tryrdlock(pthread_rwlock_t* l) {
  if (current() == nullptr) return __real_pthread_rwlock_tryrdlock(l);
  return writer_of(l) != 0 ? EBUSY : __wrap_pthread_rwlock_rdlock(l);
}
int __wrap_pthread_rwlock_trywrlock(pthread_rwlock_t* l) {
  if (current() == nullptr) return __real_pthread_rwlock_trywrlock(l);
  return writer_of(l) != 0 || readers_of(l) != 0 ? EBUSY : __wrap_pthread_rwlock_wrlock(l);
}
int __wrap_pthread_rwlock_unlock(pthread_rwlock_t* l) {
  if (current() == nullptr) return __real_pthread_rwlock_unlock(l);
  if (writer_of(l) != 0) writer_of(l) = 0;
  else --readers_of(l);
  count(l, -1);
  wake(l);
  return 0;
}

int __wrap_pthread_cond_wait(pthread_cond_t* c, pthread_mutex_t* m) {
  if (current() == nullptr) return __real_pthread_cond_wait(c, m);
  return wait_for_condition(c, m, kForever);
}
int __wrap_pthread_cond_clockwait(pthread_cond_t* c, pthread_mutex_t* m, clockid_t clock, const timespec* until) {
  if (current() == nullptr) return __real_pthread_cond_clockwait(c, m, clock, until);
  return wait_for_condition(c, m, moment(clock, *until));
}
int __wrap_pthread_cond_timedwait(pthread_cond_t* c, pthread_mutex_t* m, const timespec* until) {
  if (current() == nullptr) return __real_pthread_cond_timedwait(c, m, until);
  return wait_for_condition(c, m, moment(CLOCK_REALTIME, *until));
}
int __wrap_pthread_cond_broadcast(pthread_cond_t* c) {
  if (current() == nullptr) return __real_pthread_cond_broadcast(c);
  wake(c);
  return 0;
}
int __wrap_pthread_cond_signal(pthread_cond_t* c) {
  return current() == nullptr ? __real_pthread_cond_signal(c) : __wrap_pthread_cond_broadcast(c);
}

int __wrap_pthread_create(pthread_t* id, const pthread_attr_t* attributes, void* (*work)(void*), void* argument) {
  if (current() == nullptr) return __real_pthread_create(id, attributes, work, argument);
  auto* task = scheduler->start(scheduler->process(), "thread", [work, argument] { work(argument); });
  *id = reinterpret_cast<pthread_t>(task);
  return 0;
}
int __wrap_pthread_join(pthread_t id, void** result) {
  if (current() == nullptr) return __real_pthread_join(id, result);
  scheduler->join(reinterpret_cast<Task*>(id));
  return 0;
}
int __wrap_pthread_detach(pthread_t id) { return current() == nullptr ? __real_pthread_detach(id) : 0; }
pthread_t __wrap_pthread_self() {
  return current() == nullptr ? __real_pthread_self() : reinterpret_cast<pthread_t>(scheduler->running());
}
int __wrap_pthread_sigmask(int how, const sigset_t* set, sigset_t* old) {
  return current() == nullptr ? __real_pthread_sigmask(how, set, old) : 0;
}
void* __wrap_pthread_getspecific(pthread_key_t key) {
  if (current() == nullptr) return __real_pthread_getspecific(key);
  const auto& mine = specific[scheduler->running()];
  return key < mine.size() ? const_cast<void*>(mine[key]) : nullptr;
}
int __wrap_pthread_setspecific(pthread_key_t key, const void* value) {
  if (current() == nullptr) return __real_pthread_setspecific(key, value);
  auto& mine = specific[scheduler->running()];
  if (mine.size() <= key) mine.resize(key + 1);
  mine[key] = value;
  return 0;
}

int __wrap_pthread_once(pthread_once_t* once, void (*routine)()) {
  if (current() == nullptr) return __real_pthread_once(once, routine);
  while (*once == kOnceRuns) (void)wait_on(once);
  if (*once == kOnceDone) return 0;
  *once = kOnceRuns;
  ++current()->shared_locks;
  routine();
  --current()->shared_locks;
  *once = kOnceDone;
  wake(once);
  return 0;
}
int __wrap___cxa_guard_acquire(uint64_t* guard) {
  const int mine = __real___cxa_guard_acquire(guard);
  if (mine != 0 && current() != nullptr) ++current()->shared_locks;
  return mine;
}
void __wrap___cxa_guard_release(uint64_t* guard) {
  __real___cxa_guard_release(guard);
  if (current() != nullptr) --current()->shared_locks;
}
void __wrap___cxa_guard_abort(uint64_t* guard) {
  __real___cxa_guard_abort(guard);
  if (current() != nullptr) --current()->shared_locks;
}

int __wrap_sched_yield() {
  if (current() == nullptr) return __real_sched_yield();
  scheduler->pause();
  return 0;
}

int __wrap_clock_gettime(clockid_t clock, timespec* t) {
  const bool is_mono = clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_RAW || clock == CLOCK_MONOTONIC_COARSE ||
                       clock == CLOCK_BOOTTIME;
  if (current() == nullptr || !(is_mono || is_wall(clock))) return __real_clock_gettime(clock, t);
  *t = timespec_of(is_mono ? mono() : wall());
  return 0;
}
int __wrap_gettimeofday(timeval* t, void* zone) {
  if (current() == nullptr) return __real_gettimeofday(t, zone);
  t->tv_sec = wall() / kSecond;
  t->tv_usec = wall() % kSecond / 1000;
  return 0;
}
time_t __wrap_time(time_t* t) {
  if (current() == nullptr) return __real_time(t);
  const time_t seconds = wall() / kSecond;
  if (t != nullptr) *t = seconds;
  return seconds;
}
int __wrap_nanosleep(const timespec* t, timespec* left) {
  if (current() == nullptr) return __real_nanosleep(t, left);
  skerry::sim::sleep(time_of(*t));
  return 0;
}
int __wrap_usleep(useconds_t us) {
  if (current() == nullptr) return __real_usleep(us);
  skerry::sim::sleep(Time{us} * 1000);
  return 0;
}
unsigned __wrap_sleep(unsigned s) {
  if (current() == nullptr) return __real_sleep(s);
  skerry::sim::sleep(s * kSecond);
  return 0;
}

ssize_t __wrap_getrandom(void* to, size_t size, unsigned flags) {
  if (current() == nullptr) return __real_getrandom(to, size, flags);
  give_random(to, size);
  return static_cast<ssize_t>(size);
}
int __wrap_getentropy(void* to, size_t size) {
  if (current() == nullptr) return __real_getentropy(to, size);
  give_random(to, size);
  return 0;
}

long __wrap_syscall(long number, ...) {
  long a[6];
  va_list list;
  va_start(list, number);
  for (long& v : a) v = va_arg(list, long);
  va_end(list);
  if (number == SYS_futex && current() != nullptr) return futex(a);
  return __real_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]);
}
}
