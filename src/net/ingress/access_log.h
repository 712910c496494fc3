// The access log: a line of JSON for each request and each relayed connection, when it is over.
//
// The proxy never waits for it: a thread writes what has gathered, and what does not fit before it is counted and left
// out.
#pragma once

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/os/broker.h"
#include "net/ingress/visitor.h"

namespace skerry::ingress {

class AccessLog;
// Appends the lines of a request to the file, which it opens and rotates.
os::Operation access_log_writer(std::string file);
Result<std::shared_ptr<AccessLog>> open_access_log(os::Operation writer);

// A string of JSON in printable ASCII, whatever the bytes are. Of a long text the beginning.
std::string logged_text(std::string_view text);

class AccessLine {
 public:
  AccessLine(AccessLog* log, const Visitor& visitor, std::string_view protocol);
  AccessLine(const AccessLine&) = delete;
  ~AccessLine();  // writes it

  void add(std::string_view key, std::string_view text);  // unless that is empty
  int status = 0;
  uint64_t bytes = 0;  // to the client; of an answer its body

 private:
  AccessLog& log_;
  const MonoTime begun_;
  std::string text_;
};

}  // namespace skerry::ingress
