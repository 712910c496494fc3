// One byte, whose lowest bit makes the copy the primary, and then the stream that another copy sends to it.
//
// Each message is encoded and decoded again unchanged. No stream makes the copy access its disk outside the volume,
// send a message that is too large, or lower its term.
#include <cassert>

#include "node/replication/replica.h"

namespace skerry::replication {
namespace {

// A disk of zeros, and connections that lead nowhere.
struct Surroundings final : Disk, Links, Clock {
  Status access(uint64_t offset, uint64_t length) const {
    assert(offset <= size && length <= size - offset);
    return {};
  }
  Status read(uint64_t offset, std::span<char> out) override { return access(offset, out.size()); }
  Status write(uint64_t offset, std::string_view bytes) override { return access(offset, bytes.size()); }
  Status zero(uint64_t offset, uint64_t length) override { return access(offset, length); }
  Status sync() override { return {}; }
  Status read_checksums(uint64_t first, std::span<uint32_t> out) override { return write_checksums(first, out); }
  Status write_checksums(uint64_t first, std::span<const uint32_t> checksums) override {
    return access(first * kBlockBytes, checksums.size() * kBlockBytes);
  }
  Status sync_checksums() override { return {}; }
  Status keep_block(uint64_t offset, std::string_view block) override { return access(offset, block.size()); }
  Status grow(uint64_t to) override {
    assert(to >= size && to <= api::replication::kLargestVolume);
    if (to > 64 * kExtentBytes) return internal_error("the disk is full");
    size = to;
    return {};
  }
  Status save_stamps(size_t first, std::span<const Era> stamps) override {
    assert(first + stamps.size() <= extents_in(size));
    return {};
  }
  Status save_state(const CopyState& state) override {
    assert(state.term >= term);
    term = state.term;
    return {};
  }
  Status recover() override { return {}; }

  LinkId connect(const Copy& /*to*/) override { return kLink; }
  void send(LinkId /*link*/, const Message& message) override { assert(message.payload.size() <= kLargestPayload); }
  void push() override {}
  size_t queued_bytes(LinkId /*link*/) const override { return 0; }
  void close(LinkId /*link*/) override {}

  WallTime now() const override { return {}; }
  MonoTime mono() const override { return time; }

  static constexpr LinkId kLink = 1;
  uint64_t size = 2 * kBlockBytes, term = 0;
  MonoTime time{seconds(100)};
};

void check_encoding(const Message& message) {
  std::string first, second;
  append_message(first, message);
  std::string_view incomplete = std::string_view(first).substr(0, first.size() - 1), whole = first;
  assert(!take_message(incomplete).value());
  append_message(second, *take_message(whole).value());
  assert(whole.empty() && first == second);
}

void receive_stream(bool is_primary, std::string_view stream) {
  Surroundings around;
  Heartbeats heartbeats(around, around);
  Replica replica({"a", "id-a", around, around, heartbeats, around}, {{.size = around.size}, {1}});
  replica.set_address("a:1");
  replica.set_record(
      {1, 1, 1, is_primary ? "a" : "b", true, true, {{"a", "id-a", "a:1", true}, {"b", "id-b", "b:1", true}}});
  if (is_primary) replica.attach(around.size);
  heartbeats.tick();
  for (auto next = take_message(stream); next && *next; next = take_message(stream)) {
    const Message& message = **next;
    check_encoding(message);
    const bool is_heartbeat = message.type == MessageType::kPing || message.type == MessageType::kPong;
    if (is_heartbeat || message.type == MessageType::kRejected)
      heartbeats.on_message(Surroundings::kLink, "id-b", message);
    if (!is_heartbeat) replica.on_message(Surroundings::kLink, "id-b", message);
    around.time += milliseconds(200);
    replica.tick();
    heartbeats.tick();
    (void)replica.proposal();
    if (Primary* primary = replica.primary()) (void)primary->write(0, "data");
  }
}

}  // namespace
}  // namespace skerry::replication

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0)
    skerry::replication::receive_stream(data[0] % 2 == 1, {reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
