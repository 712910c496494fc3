// Annotations that let clang's -Wthread-safety check which lock protects what. Other compilers ignore them.
//
// The analysis understands MutexLock (thread.h), but not std::lock_guard or std::unique_lock. It treats a lambda as a
// separate function that holds no lock.
#pragma once

#ifdef __clang__
#define THREAD_ANNOTATION(x) __attribute__((x))
#else
#define THREAD_ANNOTATION(x)
#endif

// The member may be accessed only while `mutex` is held.
#define GUARDED_BY(mutex) THREAD_ANNOTATION(guarded_by(mutex))
// The caller must hold the mutexes.
#define REQUIRES_LOCK(...) THREAD_ANNOTATION(requires_capability(__VA_ARGS__))
// The caller must not hold the mutexes, because the function takes them or calls out.
#define EXCLUDES_LOCK(...) THREAD_ANNOTATION(locks_excluded(__VA_ARGS__))
