#include "replica/message.h"

#include <string>

namespace skerry::replica {
namespace {

constexpr uint8_t kWireVersion = 1;
constexpr size_t kPartBytes = 1 << 20;
constexpr size_t kMostSteps = 1 << 14, kMostValues = 1 << 17;
constexpr uint64_t kMostRevision = uint64_t{1} << 54;  // what the store's ids hold
constexpr uint64_t kIsVolatile = 1, kDeletes = 2, kKeepsGoing = 4;
enum : uint64_t { kDeleted = 0, kPlain = 1, kSealed = 2 };

class Packer {
 public:
  void number(uint64_t n) {
    for (; n >= 0x80; n >>= 7) out_ += static_cast<char>(n | 0x80);
    out_ += static_cast<char>(n);
  }
  void revision(int64_t n) { number(static_cast<uint64_t>(n)); }
  void text(std::string_view s) {
    number(s.size());
    out_ += s;
  }
  void ticket(const Ticket& t) {
    number(t.origin);
    number(t.number);
  }
  void step(const store::Decided& step) {
    const store::Transaction& t = step.transaction;
    revision(step.revision);
    number((t.is_volatile ? kIsVolatile : 0) | (t.deletes ? kDeletes : 0) | (t.keeps_going ? kKeepsGoing : 0));
    number(t.operations.size());
    for (size_t i = 0; i < t.operations.size(); ++i) {
      const store::Operation& op = t.operations[i];
      const Bytes& written = step.written.empty() ? op.value : step.written[i];
      const bool puts = op.kind == store::Operation::Kind::kPut;
      number(!puts ? kDeleted : written == op.value ? kPlain : kSealed);
      text(op.key);
      number(static_cast<uint64_t>(op.expected) + 1);
      if (puts) text(*written);
    }
  }
  void reserve(size_t bytes) { out_.reserve(bytes); }
  Bytes take() { return make_bytes(std::move(out_)); }

 private:
  std::string out_;
};

// After the first thing that is wrong, all is 0 or empty.
class Unpacker {
 public:
  explicit Unpacker(std::string_view in) : in_(in) {}
  bool whole() const { return whole_; }

  uint64_t number(uint64_t most = UINT64_MAX) {
    uint64_t n = 0;
    for (int shift = 0; shift < 64 && !in_.empty(); shift += 7) {
      const auto byte = static_cast<uint8_t>(in_.front());
      in_.remove_prefix(1);
      n |= static_cast<uint64_t>(byte & 0x7f) << shift;
      if (byte < 0x80) return n <= most ? n : fail();
    }
    return fail();
  }
  int64_t revision() { return static_cast<int64_t>(number(kMostRevision)); }
  std::string text() {
    uint64_t size = number();
    if (size > in_.size()) size = fail();
    std::string s(in_.substr(0, static_cast<size_t>(size)));
    in_.remove_prefix(s.size());
    return s;
  }
  Ticket ticket() { return {number(), number()}; }
  store::Decided step() {
    store::Decided step;
    store::Transaction& t = step.transaction;
    step.revision = revision();
    const uint64_t flags = number();
    t.is_volatile = flags & kIsVolatile;
    t.deletes = flags & kDeletes;
    t.keeps_going = flags & kKeepsGoing;
    for (uint64_t n = number(store::Transaction::kMaxOperations); n > 0 && whole_; --n) {
      store::Operation& op = t.operations.emplace_back();
      const uint64_t form = number(kSealed);
      if (t.is_volatile && form == kSealed) fail();
      op.key = text();
      op.expected = static_cast<int64_t>(number() - 1);
      step.written.push_back(form == kDeleted ? nullptr : make_bytes(text()));
      if (form == kDeleted) op.kind = store::Operation::Kind::kDelete;
      if (form == kPlain) op.value = step.written.back();
    }
    if (t.operations.empty()) fail();
    return step;
  }

 private:
  uint64_t fail() {
    whole_ = false;
    in_ = {};
    return 0;
  }

  std::string_view in_;
  bool whole_ = true;
};

}  // namespace

size_t bytes_of(const store::Transaction& transaction) {
  size_t bytes = 0;
  for (const store::Operation& op : transaction.operations)
    bytes += 128 + op.key.size() + (op.value ? op.value->size() : 0);
  return bytes;
}

Bytes encode(const Message& message) {
  Packer out;
  size_t bytes = 64;
  for (const store::Decided& step : message.steps) bytes += bytes_of(step.transaction);
  out.reserve(bytes);
  out.number(kWireVersion);
  out.number(static_cast<uint8_t>(message.kind));
  out.number(message.position.term);
  out.number(message.position.index);
  out.revision(message.position.beat);
  out.ticket(message.ticket);
  out.number(message.floor);
  out.number(message.last);
  out.revision(message.revision);
  out.text(reason_name(message.error.reason));
  out.text(message.error.message);
  out.number(message.steps.size());
  for (size_t i = 0; i < message.steps.size(); ++i) {
    out.step(message.steps[i]);
    out.ticket(message.tickets[i]);
  }
  out.number(message.values.size());
  for (const store::Value& value : message.values) {
    out.text(value.key);
    out.revision(value.revision);
    out.text(*value.value);
  }
  return out.take();
}

Result<Message> decode(std::string_view bytes) {
  Unpacker in(bytes);
  if (const uint64_t version = in.number(); version > kWireVersion)
    return Error(Reason::kNotImplemented, "it is of version " + std::to_string(version) + ", this program knows " +
                                              std::to_string(kWireVersion) + ": upgrade this server");
  Message message;
  message.kind = static_cast<Kind>(in.number(0x7f));
  message.position = {in.number(), in.number(), in.revision()};
  message.ticket = in.ticket();
  message.floor = in.number();
  message.last = in.number() != 0;
  message.revision = in.revision();
  message.error.reason = reason_from_name(in.text());
  message.error.message = in.text();
  for (uint64_t n = in.number(kMostSteps); n > 0 && in.whole(); --n) {
    message.steps.push_back(in.step());
    message.tickets.push_back(in.ticket());
  }
  for (uint64_t n = in.number(kMostValues); n > 0 && in.whole(); --n) {
    store::Value& value = message.values.emplace_back();
    value.key = in.text();
    value.revision = in.revision();
    value.value = make_bytes(in.text());
  }
  const bool has_one = message.kind == Kind::kCommit || message.kind == Kind::kBeat;
  if (!in.whole() || (has_one && message.steps.size() != 1)) return Error(Reason::kBadRequest, "it is damaged");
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
