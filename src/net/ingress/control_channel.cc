#include "net/ingress/control_channel.h"

#include "lib/os/socket_messages.h"

namespace skerry::ingress {

Status send_control_message(int socket, std::string_view json_text, int fd) {
  if (json_text.size() > kMaxControlMessageBytes)
    return Error(Reason::kRequestEntityTooLarge, "a message to or from the ingress proxy exceeds 256 MiB");
  return os::send_message(socket, json_text, fd);
}

Result<ControlMessage> receive_control_message(int socket) {
  Result<os::SocketMessage> received = os::receive_message(socket, kMaxControlMessageBytes);
  if (!received) return received.error();
  Json body = TRY(json::parse_json(received->bytes));
  return ControlMessage{std::move(body), std::move(received->fd)};
}

Json port_to_json(Port port) { return {{"number", port.number}, {"udp", port.udp}}; }

Port port_from_json(const Json& port) {
  return {static_cast<uint16_t>(json::integer(port, "number")), json::boolean(port, "udp")};
}

}  // namespace skerry::ingress
