#include "ops/telemetry/sender.h"

#include <doctest/doctest.h>

#include "lib/base/guarded.h"
#include "lib/base/testing/temp_dir.h"
#include "ops/telemetry/compression.h"

namespace skerry::telemetry {
namespace {

// It refuses a whole request for one bad item, as Prometheus does.
class StrictBackend final : public Backend {
 public:
  StrictBackend(Guarded<std::string>& accepted, std::atomic<size_t>& sent) : accepted_(accepted), sent_(sent) {}
  Verdict send(Signal /*signal*/, const std::string& frames) override {
    const std::string items = *zstd_decompress(frames);
    sent_ += items.size();
    if (items.find('!') != std::string::npos)
      return {.outcome = Verdict::kRefused, .status = 400, .message = "too old"};
    *accepted_.lock() += items;
    return {.outcome = Verdict::kAccepted, .status = 200, .sent_bytes = frames.size()};
  }
  void stop() override {}

 private:
  Guarded<std::string>& accepted_;
  std::atomic<size_t>& sent_;
};

TEST_CASE("telemetry sender: a refusal costs only its own record, and alerts go first") {
  const test_support::TempDir directory;
  const SystemClock clock;
  Queue queue(directory.path(), 4 << 20);
  for (const char* item : {"!", "a", "b", "!", "!", "c"}) REQUIRE(queue.push(Signal::kLogs, {item, 1}));
  REQUIRE(queue.push(Signal::kAlerts, {"A", 1}));
  Guarded<std::string> accepted;
  std::atomic<size_t> sent{0};
  const Sender sender(queue, {Signal::kLogs, Signal::kAlerts}, std::make_unique<StrictBackend>(accepted, sent),
                      seconds(1), {}, clock);
  for (const MonoTime end = clock.mono() + seconds(60); queue.waiting_bytes(Signal::kLogs) > 0 && clock.mono() < end;)
    sleep_for(milliseconds(5));
  CHECK(*accepted.lock() == "Aabc");
  CHECK(sent == 1 + 2 * 6);
  CHECK(queue.counts(Signal::kLogs).refused == 3);
}

TEST_CASE("telemetry sender: alerts pass a closed uplink only within their allowance") {
  const test_support::TempDir directory;
  const SystemClock clock;
  Queue queue(directory.path(), 4 << 20);
  for (int i = 0; i < 3; ++i) REQUIRE(queue.push(Signal::kAlerts, {std::string(400'000, 'A'), 1}));
  Guarded<std::string> accepted;
  std::atomic<size_t> sent{0}, asked{0};
  const UplinkLimits limits{.may_send = [&] { return ++asked == 0; }, .alert_bytes_per_day = 1};
  const Sender sender(queue, {Signal::kAlerts}, std::make_unique<StrictBackend>(accepted, sent), milliseconds(1),
                      limits, clock);
  for (const MonoTime end = clock.mono() + seconds(60); asked < 20 && clock.mono() < end;) sleep_for(milliseconds(5));
  CHECK(queue.counts(Signal::kAlerts).sent == 1);
}

class OfflineBackend final : public Backend {
 public:
  Verdict send(Signal /*signal*/, const std::string& /*frames*/) override { return {.status = 503}; }
  void stop() override {}
};

TEST_CASE("telemetry sender: an attempt that sends nothing costs nothing") {
  const test_support::TempDir directory;
  const SystemClock clock;
  Queue queue(directory.path(), 4 << 20);
  REQUIRE(queue.push(Signal::kLogs, {"a", 1}));
  std::atomic<size_t> asked{0}, counted{0};
  const UplinkLimits limits{.may_send = [&] { return ++asked > 0; },
                            .count = [&](uint64_t bytes) { counted += bytes; }};
  const Sender sender(queue, {Signal::kLogs}, std::make_unique<OfflineBackend>(), milliseconds(1), limits, clock);
  for (const MonoTime end = clock.mono() + seconds(60); asked < 2 && clock.mono() < end;) sleep_for(milliseconds(5));
  REQUIRE(asked >= 2);
  CHECK(counted == 0);
}

TEST_CASE("telemetry sender: only a judgment of the data removes it") {
  const auto outcome = [](int status, const std::string& body, const std::string& type = "text/plain") {
    http::ClientResponse response{.status = status, .body = body};
    response.headers.set("Content-Type", type);
    return judge_response(Signal::kLogs, response);
  };
  for (const int status : {301, 401, 403, 404, 405, 407, 415, 429, 500, 502, 503})
    CHECK(outcome(status, "").outcome == Verdict::kRetry);
  CHECK(outcome(400, "Client sent an HTTP request to an HTTPS server.").outcome == Verdict::kRetry);
  CHECK(outcome(200, "<html>Log in</html>", "text/html").outcome == Verdict::kRetry);
  CHECK(outcome(400, "bad\x1b[2J").message == "the backend answers 400: bad [2J");
  CHECK(outcome(413, "").outcome == Verdict::kRefused);
  const Verdict partial = outcome(200, "\x0a\x07\x08\x02\x12\x03old", "application/x-protobuf");
  CHECK(partial.outcome == Verdict::kAccepted);
  CHECK(partial.rejected == 2);
  CHECK(partial.message == "old");
}

}  // namespace
}  // namespace skerry::telemetry
