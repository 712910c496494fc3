// How the node talks to the process of one copy: JSON packets on a Unix socket in the copy's directory.
//
// The process outlives upgrades of Skerry while its volume is mounted, so fields may be added but must keep their
// meaning. The process sends its state when the node connects, after each command, and whenever the state changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/os/fd.h"
#include "node/replication/replica.h"

namespace skerry::replication {

// The process is `skerry __replicate DIRECTORY NODE ROOT_CGROUP DEVICES`. Its standard streams are its first
// connection.
inline constexpr const char* kProcessCommand = "__replicate";
// Of the files in the directory DEVICES on which volumes are mounted.
inline constexpr std::string_view kDeviceSuffix = ".device";
// Each copy listens on two adjacent TCP ports of this range: the even one for data, the odd one for heartbeats.
inline constexpr uint16_t kFirstPort = 10600, kLastPort = 10999;

struct AttachRequest {
  uint64_t size = 0;
  std::string device{};             // Where to mount the file.
  std::vector<std::string> pods{};  // The UIDs of the pods to kill when the volume is fenced.
  bool operator==(const AttachRequest&) const = default;
};

struct Command {
  uint64_t serial = 0;
  std::optional<Record> record{};
  std::string node_ip{};  // Empty: unchanged.
  std::optional<AttachRequest> attach{};
  bool detach = false, formatted = false, exit = false;
  std::string scrub{};  // The annotation that requests one. Empty: unchanged.
  std::optional<bool> has_periodic_steps{};
  std::optional<std::vector<std::string>> questioned_writes{};
};

struct ProcessState {
  uint64_t serial = 0;  // Of the last command on this connection.
  std::string executable{};
  Record record{};
  std::optional<Record> proposal{};
  Attachment attachment = Attachment::kDetached;
  std::string explanation{};
  uint64_t size = 0;
  api::replication::Report report{};
  bool operator==(const ProcessState&) const = default;
};

std::string encode(const Command& command);
std::string encode(const ProcessState& state);
Result<Command> decode_command(const std::string& packet);
Result<ProcessState> decode_state(const std::string& packet);

// Identifies the file from which this process runs.
std::string executable_identity();

Result<os::Fd> listen_for_node(const std::string& directory);
Result<os::Fd> connect_to_process(const std::string& directory);
// These never wait. An Error means that the connection has ended; nothing, that no packet is there.
Status send_packet(int socket, const std::string& packet);
Result<std::optional<std::string>> receive_packet(int socket);

}  // namespace skerry::replication
