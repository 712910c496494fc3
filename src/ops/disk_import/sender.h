// The sender of the protocol in node/vm/disk_transfer.h.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "ops/disk_import/disk_source.h"

namespace skerry::disk_import {

// A stream of bytes to the receiver.
class Connection {
 public:
  virtual ~Connection() = default;
  // Blocks while the receiver is behind. Returns false if the connection has ended.
  virtual bool write(std::string_view bytes) = 0;
  // Returns what arrives within `timeout`, which may be nothing. The end of the connection is an error.
  virtual Result<std::string> read(milliseconds timeout) = 0;
};

class DiskSender {
 public:
  DiskSender(Connection& connection, const Clock& clock) : connection_(connection), clock_(clock) {}

  // Call these once each, in this order. Until commit(), the volume's old disk is untouched.
  Status await_greeting();
  Status send(const DiskSource& source, bool replace, Progress& progress);
  Status commit();

  uint64_t bytes_sent() const { return bytes_sent_; }

 private:
  Status write(std::string_view bytes);
  Status expect(std::string_view line);
  // A line that reports a failure is returned as an error.
  Result<std::optional<std::string>> next_line(milliseconds timeout);

  Connection& connection_;
  const Clock& clock_;
  std::string received_;
  uint32_t checksum_ = 0;
  uint64_t bytes_sent_ = 0;
  MonoTime last_write_;
};

}  // namespace skerry::disk_import
