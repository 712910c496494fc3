// The messages that the copies of a volume exchange, and the connections that carry them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "kube/api/replication.h"
#include "lib/base/result.h"

namespace skerry::replication {

using Copy = api::replication::Copy;
using Record = api::replication::Record;

// The numbers are part of the wire format. Each comment names the fields that the message uses.
enum class MessageType : uint8_t {
  // From the primary, on the data connection.
  kHello = 1,       // term, lineage, era: its last checkpoint, length: its size, sequence: its revision, HelloPayload.
  kWrite = 2,       // era, offset, payload.
  kZero = 3,        // era, offset, length.
  kFlush = 4,       // sequence. With a payload, it need only make that step of the History durable.
  kCheckpoint = 5,  // era, sequence: its revision, length: the blocks without a good copy, payload: its CheckpointLog.
  kCompare = 6,     // offset, length, era: the primary's stamp of that extent.
  kResize = 7,      // length.
  // The answers.
  kWelcome = 8,   // era: the last common checkpoint, length: its size, payload: a bit per extent written since.
  kRejected = 9,  // term: the highest that it has seen. Also answers kPing. attached: it prefers another machine.
  kFlushed = 10,  // sequence.
  kHashes = 11,   // offset, length, payload.
  // On the heartbeat connection. kPong repeats the fields of kPing.
  kPing = 12,  // term, attached, sequence: when it was sent.
  kPong = 13,
  // On the data connection, between copies of kProtocolRevision. kWelcome has the revision in `sequence`, and an
  // `offset` of 1 if the copy needs a scrub, and is `attached` if it lacks acknowledged writes. kRejected has the
  // revision if the histories have diverged, and then the version of the copy's record in `offset`.
  kHistory = 14,    // payload, attached: is_history_shared. The copy has all that the primary has sent so far.
  kWriteLost = 15,  // era, offset, payload: one block that is known to be damaged.
  kVerify = 16,     // offset: of a chunk, sequence, payload: the primary's hashes.
  kVerified = 17,   // sequence, payload: a BlockState for each block, and then the data unless all hashes are equal.
  kWriteUnproven = 18,  // era, offset, payload: one block that is BlockState::kUnproven.
};

struct Message {
  MessageType type;
  bool attached = false;
  uint64_t term = 0, lineage = 0, era = 0, offset = 0, length = 0, sequence = 0;
  std::string_view payload{};
};

// The payload of a kHello is a History, followed by `offset` bytes of CheckpointLog.
struct HelloPayload {
  std::string_view history, checkpoints;
};
HelloPayload split_hello(const Message& hello);

// Copies without checksums and histories send zero.
inline constexpr uint64_t kProtocolRevision = 1;
inline constexpr size_t kLargestPayload = 256 << 10;

void append_message(std::string& out, const Message& message);
// Removes the first message from `bytes`, or returns nothing if it is incomplete. The payload points into `bytes`.
Result<std::optional<Message>> take_message(std::string_view& bytes);

// Identifies a connection for as long as the process runs. Zero stands for none.
using LinkId = uint64_t;

// Ordered, authenticated connections to other copies. No method calls the LinkHandler.
class Links {
 public:
  virtual ~Links() = default;
  // Messages may be sent at once. A failure is reported as LinkHandler::on_closed.
  virtual LinkId connect(const Copy& to) = 0;
  // Queues the message, which may wait for push().
  virtual void send(LinkId link, const Message& message) = 0;
  virtual void push() = 0;
  virtual size_t queued_bytes(LinkId link) const = 0;
  virtual void close(LinkId link) = 0;
};

class LinkHandler {
 public:
  virtual ~LinkHandler() = default;
  // Whether the copy with this ID may connect.
  virtual bool knows(const std::string& id) const = 0;
  virtual void on_message(LinkId link, const std::string& id, const Message& message) = 0;
  virtual void on_closed(LinkId link) = 0;
};

}  // namespace skerry::replication
