#include "store/replicated/message.h"

#include <string>

#include "store/raft/packing.h"

namespace skerry::replica {
namespace {

constexpr uint8_t kWireVersion = 1;
constexpr size_t kPartBytes = 1 << 20;
constexpr size_t kMostSteps = 1 << 14, kMostValues = 1 << 17;
constexpr uint64_t kMostRevision = uint64_t{1} << 54;  // what the store's ids hold
constexpr uint64_t kIsVolatile = 1, kDeletes = 2, kKeepsGoing = 4;
enum : uint64_t { kDeleted = 0, kPlain = 1, kSealed = 2 };

using raft::pack_number;
using raft::pack_text;

void pack_revision(std::string& out, int64_t revision) { pack_number(out, static_cast<uint64_t>(revision)); }
int64_t unpack_revision(raft::Unpacker& in) { return static_cast<int64_t>(in.number(kMostRevision)); }

void pack_ticket(std::string& out, const Ticket& ticket) {
  pack_number(out, ticket.origin);
  pack_number(out, ticket.number);
}
Ticket unpack_ticket(raft::Unpacker& in) { return {in.id(), in.number()}; }

void pack_step(std::string& out, const store::Decided& step) {
  const store::Transaction& t = step.transaction;
  pack_revision(out, step.revision);
  pack_number(out, (t.is_volatile ? kIsVolatile : 0) | (t.deletes ? kDeletes : 0) | (t.keeps_going ? kKeepsGoing : 0));
  pack_number(out, t.operations.size());
  for (size_t i = 0; i < t.operations.size(); ++i) {
    const store::Operation& op = t.operations[i];
    const Bytes& written = step.written.empty() ? op.value : step.written[i];
    const bool puts = op.kind == store::Operation::Kind::kPut;
    pack_number(out, !puts ? kDeleted : written == op.value ? kPlain : kSealed);
    pack_text(out, op.key);
    pack_number(out, static_cast<uint64_t>(op.expected) + 1);
    if (puts) pack_text(out, *written);
  }
}

store::Decided unpack_step(raft::Unpacker& in) {
  store::Decided step;
  store::Transaction& t = step.transaction;
  step.revision = unpack_revision(in);
  const uint64_t flags = in.number();
  t.is_volatile = flags & kIsVolatile;
  t.deletes = flags & kDeletes;
  t.keeps_going = flags & kKeepsGoing;
  for (uint64_t n = in.number(store::Transaction::kMaxOperations); n > 0 && in.ok(); --n) {
    store::Operation& op = t.operations.emplace_back();
    const uint64_t form = in.number(t.is_volatile ? kPlain : kSealed);
    op.key = in.text();
    op.expected = static_cast<int64_t>(in.id() - 1);
    step.written.push_back(form == kDeleted ? nullptr : make_bytes(std::string(in.text())));
    if (form == kDeleted) op.kind = store::Operation::Kind::kDelete;
    if (form == kPlain) op.value = step.written.back();
  }
  return step;
}

}  // namespace

size_t bytes_of(const store::Transaction& transaction) {
  size_t bytes = 0;
  for (const store::Operation& op : transaction.operations)
    bytes += 128 + op.key.size() + (op.value ? op.value->size() : 0);
  return bytes;
}

Bytes encode(const Message& message) {
  std::string out;
  size_t bytes = 64;
  for (const store::Decided& step : message.steps) bytes += bytes_of(step.transaction);
  out.reserve(bytes);
  pack_number(out, kWireVersion);
  pack_number(out, static_cast<uint8_t>(message.kind));
  pack_number(out, message.position.term);
  pack_number(out, message.position.index);
  pack_revision(out, message.position.beat);
  pack_ticket(out, message.ticket);
  pack_number(out, message.floor);
  pack_number(out, message.last);
  pack_revision(out, message.revision);
  pack_text(out, reason_name(message.error.reason));
  pack_text(out, message.error.message);
  pack_number(out, message.steps.size());
  for (size_t i = 0; i < message.steps.size(); ++i) {
    pack_step(out, message.steps[i]);
    pack_ticket(out, message.tickets[i]);
  }
  pack_number(out, message.values.size());
  for (const store::Value& value : message.values) {
    pack_text(out, value.key);
    pack_revision(out, value.revision);
    pack_text(out, *value.value);
  }
  return make_bytes(std::move(out));
}

Result<Message> decode(std::string_view bytes) {
  raft::Unpacker in(bytes);
  if (const uint64_t version = in.number(); version > kWireVersion)
    return Error(Reason::kNotImplemented, "it has format version " + std::to_string(version) +
                                              ", but this server supports " + std::to_string(kWireVersion) +
                                              ": upgrade this server");
  Message message;
  message.kind = static_cast<Kind>(in.number(0x7f));
  message.position = {in.number(), in.number(), unpack_revision(in)};
  message.ticket = unpack_ticket(in);
  message.floor = in.number();
  message.last = in.number() != 0;
  message.revision = unpack_revision(in);
  message.error.reason = reason_from_name(in.text());
  message.error.message = in.text();
  for (uint64_t n = in.number(kMostSteps); n > 0 && in.ok(); --n) {
    message.steps.push_back(unpack_step(in));
    message.tickets.push_back(unpack_ticket(in));
  }
  for (uint64_t n = in.number(kMostValues); n > 0 && in.ok(); --n) {
    store::Value& value = message.values.emplace_back();
    value.key = in.text();
    value.revision = unpack_revision(in);
    value.value = make_bytes(std::string(in.text()));
  }
  const bool has_one = message.kind == Kind::kCommit || message.kind == Kind::kBeat;
  if (!in.ok() || (has_one && message.steps.size() != 1)) return Error(Reason::kBadRequest, "it is damaged");
  return message;
}

std::vector<Bytes> encode_in_parts(Message form, const std::vector<store::Value>& values) {
  std::vector<Bytes> parts;
  size_t bytes = 0;
  for (const store::Value& value : values) {
    if (bytes >= kPartBytes) {
      parts.push_back(encode(form));
      form.values.clear();
      bytes = 0;
    }
    form.values.push_back(value);
    bytes += 16 + value.key.size() + value.value->size();
  }
  form.last = true;
  parts.push_back(encode(form));
  return parts;
}

}  // namespace skerry::replica
