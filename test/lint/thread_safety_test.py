#!/usr/bin/env python3
"""With the build's own flags, clang refuses code that breaks a lock annotation."""
import subprocess

from lib import check, done

SOURCE = """#include "lib/base/thread.h"
struct Counter {
  skerry::Mutex mutex;
  int value GUARDED_BY(mutex) = 0;
  void add_locked() REQUIRES_LOCK(mutex) { ++value; }
  void notify() EXCLUDES_LOCK(mutex) {}
  void correct() { skerry::MutexLock lock(mutex); add_locked(); lock.unlock(); notify(); }
  void unlocked_write() { ++value; }
  void unlocked_call() { add_locked(); }
  void locked_call() { skerry::MutexLock lock(mutex); notify(); }
};
"""
RULE = "probe: ; @$(QUICK_CXX) -fsyntax-only -x c++ -"

ended = subprocess.run(["env", "-u", "MAKEFLAGS", "make", "-f", "src/toolchain.mk", "V=debug", "GEN=src", "TP=src", "ARCH_CPPFLAGS=", "--eval", RULE, "probe"],
                       input=SOURCE, text=True, capture_output=True)
refused = [int(line.split(":")[1]) for line in ended.stderr.splitlines() if "error:" in line and "thread-safety" in line]
check(refused == [8, 9, 10], f"exactly the three wrong functions are refused, in lines {refused}")
done()
