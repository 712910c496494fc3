#include "node/runtime/shim_protocol.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace skerry::runtime {

namespace {

void put(std::string& out, uint32_t n) { out.append(reinterpret_cast<const char*>(&n), sizeof n); }

bool take(std::string_view& in, uint32_t& n) {
  if (in.size() < sizeof n) return false;
  memcpy(&n, in.data(), sizeof n);
  in.remove_prefix(sizeof n);
  return true;
}

constexpr size_t kMaxFds = 4;

}  // namespace

std::string encode_shim_message(ShimOp op, const std::vector<std::string>& fields) {
  std::string out;
  put(out, static_cast<uint32_t>(op));
  for (const std::string& field : fields) {
    put(out, static_cast<uint32_t>(field.size()));
    out += field;
  }
  return out;
}

bool decode_shim_message(std::string_view packet, ShimMessage& out) {
  uint32_t op = 0, size = 0;
  if (!take(packet, op)) return false;
  out.op = static_cast<ShimOp>(op);
  out.fields.clear();
  while (!packet.empty()) {
    if (!take(packet, size) || size > packet.size()) return false;
    out.fields.emplace_back(packet.substr(0, size));
    packet.remove_prefix(size);
  }
  return true;
}

Status send_shim_message(int socket, ShimOp op, const std::vector<std::string>& fields, const std::vector<int>& fds) {
  std::string packet = encode_shim_message(op, fields);
  if (packet.size() > kMaxShimMessage) return Error(Reason::kRequestEntityTooLarge, "message to the shim is too large");
  iovec part{packet.data(), packet.size()};
  alignas(cmsghdr) char control[CMSG_SPACE(kMaxFds * sizeof(int))];
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  if (!fds.empty() && fds.size() <= kMaxFds) {
    message.msg_control = control;
    message.msg_controllen = CMSG_SPACE(fds.size() * sizeof(int));
    cmsghdr* header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(fds.size() * sizeof(int));
    memcpy(CMSG_DATA(header), fds.data(), fds.size() * sizeof(int));
  }
  for (;;) {
    if (sendmsg(socket, &message, MSG_NOSIGNAL) >= 0) return {};
    if (errno != EINTR) return errno_error("send to the shim's socket", errno);
  }
}

Result<ShimMessage> receive_shim_message(int socket, char* buffer, int flags) {
  iovec part{buffer, kMaxShimMessage};
  alignas(cmsghdr) char control[CMSG_SPACE(kMaxFds * sizeof(int))];
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  ssize_t n;
  do n = recvmsg(socket, &message, MSG_CMSG_CLOEXEC | flags);
  while (n < 0 && errno == EINTR);
  if (n < 0) return errno_error("receive from the shim's socket", errno);
  ShimMessage out;
  for (cmsghdr* h = CMSG_FIRSTHDR(&message); h; h = CMSG_NXTHDR(&message, h)) {
    if (h->cmsg_level != SOL_SOCKET || h->cmsg_type != SCM_RIGHTS) continue;
    for (size_t at = 0; at + sizeof(int) <= h->cmsg_len - CMSG_LEN(0); at += sizeof(int)) {
      int fd;
      memcpy(&fd, CMSG_DATA(h) + at, sizeof fd);
      out.fds.emplace_back(fd);
    }
  }
  if (n == 0) return Error(Reason::kUnknown, "closed");
  if (!decode_shim_message({buffer, static_cast<size_t>(n)}, out))
    return internal_error("malformed message on the shim's socket");
  return out;
}

}  // namespace skerry::runtime
