#include "lib/os/socket_messages.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace skerry::os {
namespace {

// The header of sendmsg and recvmsg, with room for one descriptor.
struct MessageHeader {
  MessageHeader(const char* bytes, size_t size) : data{const_cast<char*>(bytes), size} {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control;
    header.msg_controllen = CMSG_LEN(sizeof(int));
  }

  iovec data;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr header{};
};

Status send_exactly(int socket, std::string_view bytes, int fd) {
  while (!bytes.empty()) {
    MessageHeader message(bytes.data(), bytes.size());
    cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof fd);
    std::memcpy(CMSG_DATA(rights), &fd, sizeof fd);
    if (fd < 0) message.header.msg_controllen = 0;
    const ssize_t sent = ::sendmsg(socket, &message.header, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return errno_error("send on the control socket", errno);
    bytes.remove_prefix(static_cast<size_t>(sent));
    fd = -1;
  }
  return {};
}

// The result grows with what arrives, so a wrong length allocates nothing.
Result<std::string> receive_exactly(int socket, size_t size, Fd& fd) {
  std::string bytes;
  char buffer[16 << 10];
  while (bytes.size() < size) {
    MessageHeader message(buffer, std::min(sizeof buffer, size - bytes.size()));
    const ssize_t received = ::recvmsg(socket, &message.header, MSG_CMSG_CLOEXEC);
    if (received < 0 && errno == EINTR) continue;
    if (received < 0) return errno_error("receive on the control socket", errno);
    if (received == 0) return Error(Reason::kServiceUnavailable, "the control socket was closed");
    if (cmsghdr* const rights = CMSG_FIRSTHDR(&message.header); rights && rights->cmsg_type == SCM_RIGHTS) {
      int number = -1;
      std::memcpy(&number, CMSG_DATA(rights), sizeof number);
      fd.reset(number);
    }
    bytes.append(buffer, static_cast<size_t>(received));
  }
  return bytes;
}

}  // namespace

Status send_message(int socket, std::string_view bytes, int fd) {
  const auto size = static_cast<uint32_t>(bytes.size());
  TRY(send_exactly(socket, {reinterpret_cast<const char*>(&size), sizeof size}, fd));
  return send_exactly(socket, bytes, -1);
}

Result<SocketMessage> receive_message(int socket, size_t most_bytes) {
  SocketMessage message;
  uint32_t size = 0;
  const std::string length = TRY(receive_exactly(socket, sizeof size, message.fd));
  std::memcpy(&size, length.data(), sizeof size);
  if (size > most_bytes)
    return Error(Reason::kRequestEntityTooLarge,
                 "a message on the control socket exceeds " + std::to_string(most_bytes >> 20) + " MiB");
  message.bytes = TRY(receive_exactly(socket, size, message.fd));
  return message;
}

}  // namespace skerry::os
