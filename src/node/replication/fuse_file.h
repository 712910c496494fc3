// FuseFile: shows a serving Replica to the kernel as one regular file, on which the node puts a loop device.
//
// It speaks the kernel's FUSE protocol directly, as a single file needs only a few of its requests. Destroying it fails
// all open and later requests, so a file system on top can never write again.
//
// Threads: that of the Replica.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/os/fd.h"
#include "node/replication/replica.h"

struct fuse_in_header;

namespace skerry::replication {

class FuseFile {
 public:
  // `device` is from CopyHost::mount.
  FuseFile(os::Fd device, Replica& replica);

  // The descriptor to wait for, or -1 while no request can be taken.
  int fd_to_poll() const;
  // Handles one request. Returns false if the file has been unmounted.
  bool serve();
  // Answers the flushes that have completed, and the reads that waited for a repair.
  void answer_waiting();

 private:
  void handle(const fuse_in_header& header, std::string_view body);
  void initialize(uint64_t request, std::string_view body);
  void answer_attributes(uint64_t request);
  void read(uint64_t request, std::string_view body);
  void write(uint64_t request, std::string_view body);
  void zero(uint64_t request, std::string_view body);
  void answer(uint64_t request, int error, std::string_view body = {});

  os::Fd device_;
  Replica& replica_;
  std::vector<char> request_;
  std::deque<std::pair<uint64_t, uint64_t>> flushes_;    // The number of the flush, and the request that waits for it.
  std::vector<std::pair<uint64_t, std::string>> reads_;  // Requests with their bodies.
};

}  // namespace skerry::replication
