// Linked with the objects of the executable (rules.mk), this makes its calendar SKERRY_CLOCK_AHEAD seconds fast. A
// static program cannot be given a library, and time namespaces leave the calendar alone.
#include <sys/time.h>

#include <cstdlib>
#include <ctime>

extern "C" {

int __real_clock_gettime(clockid_t, timespec*);

int __wrap_clock_gettime(clockid_t clock, timespec* now) {
  const int result = __real_clock_gettime(clock, now);
  if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE) return result;
  if (const char* ahead = std::getenv("SKERRY_CLOCK_AHEAD")) now->tv_sec += std::atol(ahead);
  return result;
}

int __wrap_gettimeofday(timeval* out, void*) {
  timespec now{};
  __wrap_clock_gettime(CLOCK_REALTIME, &now);
  *out = {now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t __wrap_time(time_t* out) {
  timespec now{};
  __wrap_clock_gettime(CLOCK_REALTIME, &now);
  if (out != nullptr) *out = now.tv_sec;
  return now.tv_sec;
}
}
