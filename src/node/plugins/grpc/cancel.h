// Cancel: ends, once and for all, whatever waits with it. Any thread.
#pragma once

#include <sys/eventfd.h>

#include <atomic>

#include "lib/os/fd.h"

namespace skerry::grpc {

class Cancel {
 public:
  void cancel() {
    cancelled_ = true;
    ::eventfd_write(fd_.get(), 1);
  }
  bool cancelled() const { return cancelled_; }
  int fd() const { return fd_.get(); }  // readable once it is

 private:
  const os::Fd fd_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::atomic<bool> cancelled_{false};
};

}  // namespace skerry::grpc
