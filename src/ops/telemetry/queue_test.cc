#include "ops/telemetry/queue.h"

#include <doctest/doctest.h>

#include <fstream>
#include <random>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"
#include "ops/telemetry/compression.h"
#include "ops/telemetry/segment.h"

namespace skerry::telemetry {
namespace {

std::string drain(Queue& queue, Signal signal) {
  std::string all;
  for (Batch batch; (batch = queue.peek(signal, 100)).records > 0; queue.pop(batch, 0))
    all += *zstd_decompress(batch.frames);
  return all;
}

std::string incompressible(size_t size, unsigned seed) {
  std::mt19937 random(seed);
  std::string bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

TEST_CASE("telemetry queue: a restart repeats what was sent after the last checkpoint, and skips nothing") {
  const test_support::TempDir directory;
  {
    Queue queue(directory.path(), 4 << 20);
    REQUIRE(queue.push(Signal::kLogs, {"a", 1}));
    CHECK(drain(queue, Signal::kLogs) == "a");
    queue.set_mark("source", 1);
    REQUIRE(queue.checkpoint());
    REQUIRE(queue.push(Signal::kLogs, {"b", 1}));
    CHECK(drain(queue, Signal::kLogs) == "b");
    REQUIRE(queue.push(Signal::kLogs, {"c", 1}));
    queue.set_mark("source", 2);
  }
  Queue queue(directory.path(), 4 << 20);
  CHECK(queue.mark("source") == 1);
  REQUIRE(queue.push(Signal::kLogs, {"d", 1}));
  CHECK(drain(queue, Signal::kLogs) == "bcd");
  CHECK(queue.waiting_bytes(Signal::kLogs) == 0);
}

TEST_CASE("telemetry queue: damage to any byte costs only its record, and is counted") {
  const size_t size = encode_record({"b", 1}).size();
  for (size_t at = size; at < 2 * size; ++at) {
    const test_support::TempDir directory;
    Queue queue(directory.path(), 4 << 20);
    for (const char* text : {"a", "b", "c"}) REQUIRE(queue.push(Signal::kLogs, {text, 1}));
    const std::string path = std::string(directory.path()) + "/logs-1";
    std::string bytes = *os::read_file(path);
    bytes[at] = static_cast<char>(~bytes[at]);
    std::ofstream(path) << bytes;
    CHECK(drain(queue, Signal::kLogs) == "ac");
    CHECK(queue.counts(Signal::kLogs).dropped == 1);
  }
}

TEST_CASE("telemetry queue: a flood displaces only its own signal, also while a batch of it is being sent") {
  const test_support::TempDir directory;
  Queue queue(directory.path(), 4 << 20);
  REQUIRE(queue.push(Signal::kAlerts, {"alert", 1}));
  REQUIRE(queue.push(Signal::kSamples, {"sample", 1}));
  REQUIRE(queue.push(Signal::kLogs, {"first", 3}));
  const Batch in_flight = queue.peek(Signal::kLogs, 0);
  for (unsigned i = 0; i < 100; ++i) REQUIRE(queue.push(Signal::kLogs, {incompressible(100'000, i), 10}));
  CHECK(queue.waiting_bytes(Signal::kLogs) <= 4 << 20);
  queue.pop(in_flight, 1);
  CHECK(drain(queue, Signal::kLogs).ends_with(incompressible(100'000, 99)));
  const Counts counts = queue.counts(Signal::kLogs);
  CHECK(counts.dropped >= 500);
  CHECK(counts.sent + counts.refused + counts.dropped == 1003);
  CHECK(drain(queue, Signal::kAlerts) == "alert");
  CHECK(drain(queue, Signal::kSamples) == "sample");
  CHECK(queue.push(Signal::kLogs, {incompressible(kMaxFrameBytes, 0), 1}).error().is(Reason::kRequestEntityTooLarge));
}

}  // namespace
}  // namespace skerry::telemetry
