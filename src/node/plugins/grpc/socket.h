// UNIX sockets that do not block, and the bytes between one and its Session.
#pragma once

#include <poll.h>

#include <string>

#include "lib/os/fd.h"
#include "node/plugins/grpc/session.h"

namespace skerry::grpc {

Result<os::Fd> connect_unix(const std::string& path);
Result<os::Fd> listen_unix(const std::string& path);  // replaces what is there; mode 0600

pollfd awaited_by(Session& session, int fd);
// Sends and receives what can be without waiting. Error: the connection has ended.
Status move_bytes(Session& session, int fd);
// As poll() takes it: -1 for MonoTime::max().
int timeout_until(MonoTime due, MonoTime now);

}  // namespace skerry::grpc
