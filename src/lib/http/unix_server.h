// UnixServer: HTTP on a UNIX socket for commands on this machine, by cpp-httplib, with a thread for each connection.
//
// It takes the handlers of Server, and keeps answering when that one's threads are all busy. Only root and this
// process' own user get in, until it is opened to all.
#pragma once

#include <memory>
#include <string>

#include "lib/http/server.h"

namespace skerry::http {

class UnixServer {
 public:
  // The remote address of a request is "local:<uid>"; this one is also that of the process' own user.
  static constexpr const char* kRoot = "local:0";

  UnixServer(std::string path, Handler handler);
  ~UnixServer();  // stop()
  UnixServer(const UnixServer&) = delete;
  UnixServer& operator=(const UnixServer&) = delete;

  // Takes the place of a socket that a killed process left. An Error where the path is too long for a socket.
  Status start();
  // After start(): gives the socket a second name, on the same file system, by which every user reaches it.
  Status open_to_all(const std::string& path);
  // Ends all connections, those taken over included, and waits for the handlers. Idempotent.
  void stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace skerry::http
