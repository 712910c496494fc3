#include "node/replication/control.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <iterator>

#include "lib/os/unix_socket.h"

namespace skerry::replication {
namespace {

constexpr const char* kAttachmentNames[] = {"detached", "waiting", "serving", "fenced"};

Result<std::optional<Record>> optional_record(const Json& value) {
  if (value.is_null()) return std::optional<Record>();
  Record record = TRY(api::replication::from_json(value));
  return std::optional(std::move(record));
}

}  // namespace

std::string encode(const Command& command) {
  Json value = {{"serial", command.serial},
                {"nodeIP", command.node_ip},
                {"detach", command.detach},
                {"formatted", command.formatted},
                {"exit", command.exit}};
  if (command.has_periodic_steps) value["periodicSteps"] = *command.has_periodic_steps;
  if (command.questioned_writes) value["questionedWrites"] = *command.questioned_writes;
  if (!command.scrub.empty()) value["scrub"] = command.scrub;
  if (command.record) value["record"] = to_json(*command.record);
  if (const auto& attach = command.attach)
    value["attach"] = {{"size", attach->size}, {"device", attach->device}, {"pods", attach->pods}};
  return json::dump(value);
}

Result<Command> decode_command(const std::string& packet) {
  const Json value = TRY(json::parse_json(packet));
  Command command;
  command.serial = static_cast<uint64_t>(json::integer(value, "serial"));
  command.record = TRY(optional_record(json::find(value, "record")));
  command.node_ip = json::str(value, "nodeIP");
  if (const Json& attach = json::find(value, "attach"); attach.is_object())
    command.attach = AttachRequest{static_cast<uint64_t>(json::integer(attach, "size")), json::str(attach, "device"),
                                   json::strings(json::find(attach, "pods"))};
  command.detach = json::boolean(value, "detach");
  command.formatted = json::boolean(value, "formatted");
  command.exit = json::boolean(value, "exit");
  if (json::find(value, "periodicSteps").is_boolean())
    command.has_periodic_steps = json::boolean(value, "periodicSteps");
  if (const Json& writes = json::find(value, "questionedWrites"); writes.is_array())
    command.questioned_writes = json::strings(writes);
  command.scrub = json::str(value, "scrub");
  return command;
}

std::string encode(const ProcessState& state) {
  Json value = {
      {"serial", state.serial},           {"executable", state.executable},
      {"record", to_json(state.record)},  {"attachment", kAttachmentNames[static_cast<size_t>(state.attachment)]},
      {"explanation", state.explanation}, {"size", state.size}};
  value["report"] = to_json(state.report);
  if (state.proposal) value["proposal"] = to_json(*state.proposal);
  return json::dump(value);
}

Result<ProcessState> decode_state(const std::string& packet) {
  const Json value = TRY(json::parse_json(packet));
  const auto* name = std::ranges::find(kAttachmentNames, json::str(value, "attachment"));
  if (name == std::end(kAttachmentNames)) return Error(Reason::kBadRequest, "unknown attachment state");
  ProcessState state;
  state.serial = static_cast<uint64_t>(json::integer(value, "serial"));
  state.executable = json::str(value, "executable");
  state.record = TRY(api::replication::from_json(json::find(value, "record")));
  state.proposal = TRY(optional_record(json::find(value, "proposal")));
  state.attachment = static_cast<Attachment>(name - kAttachmentNames);
  state.explanation = json::str(value, "explanation");
  state.size = static_cast<uint64_t>(json::integer(value, "size"));
  state.report = api::replication::report_from_json(json::find(value, "report"));
  return state;
}

std::string executable_identity() {
  struct stat file {};
  (void)::stat("/proc/self/exe", &file);
  return std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino);
}

Result<os::Fd> listen_for_node(const std::string& directory) {
  return os::listen_unix(directory + "/socket", SOCK_SEQPACKET | SOCK_NONBLOCK);
}
Result<os::Fd> connect_to_process(const std::string& directory) {
  return os::connect_unix(directory + "/socket", SOCK_SEQPACKET | SOCK_NONBLOCK);
}

Status send_packet(int socket, const std::string& packet) {
  if (::send(socket, packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL) >= 0) return {};
  return errno_error("send to the volume's process", errno);
}

Result<std::optional<std::string>> receive_packet(int socket) {
  const ssize_t size = ::recv(socket, nullptr, 0, MSG_DONTWAIT | MSG_PEEK | MSG_TRUNC);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return std::optional<std::string>();
  if (size <= 0) return Error(Reason::kGone, "the connection has ended");
  std::string packet(static_cast<size_t>(size), '\0');
  if (::recv(socket, packet.data(), packet.size(), MSG_DONTWAIT) != size) return errno_error("receive", errno);
  return std::optional(std::move(packet));
}

}  // namespace skerry::replication
