#include "kube/tunnel/switchboard.h"

#include <doctest/doctest.h>

#include <utility>

#include "kube/tunnel/pace.h"

using namespace skerry;
using namespace skerry::tunnel;

namespace {

// A socket whose reader takes what comes, or nothing while it `stalls`.
struct PlayedEnd final : http::ByteStream {
  Callbacks callbacks;
  std::string got;
  size_t waiting = 0;
  int pauses = 0;
  bool stalls = false, was_closed = false, aborted = false;

  void start(Callbacks given) override { callbacks = std::move(given); }
  bool write(Bytes bytes) override {
    got += *bytes;
    if (stalls) waiting += bytes->size();
    return true;
  }
  size_t pending() const override { return waiting; }
  bool closed() const override { return was_closed || aborted; }
  bool wait_pending_at_most(size_t) override { return true; }
  void pause() override { ++pauses; }
  void resume() override { --pauses; }
  void close() override { was_closed = true; }
  void abort() override { aborted = true; }
};
using PlayedPtr = std::shared_ptr<PlayedEnd>;

struct TwoBoards {
  std::shared_ptr<size_t> spare = std::make_shared<size_t>(Switchboard::kSpare);
  PlayedPtr called;
  std::shared_ptr<Switchboard> server = std::make_shared<Switchboard>(Switchboard::Owner{.has_news = [] {}}, spare);
  std::shared_ptr<Switchboard> node = std::make_shared<Switchboard>(
      Switchboard::Owner{.has_news = [] {},
                         .called = [this](uint32_t id, std::string_view) { node->connect(id, called); }},
      spare);

  void exchange() {
    REQUIRE(node->feed(server->take(50'000)));
    const std::string back = node->take(50'000);
    REQUIRE(server->feed(std::string_view(back).substr(0, back.size() / 3)));
    REQUIRE(server->feed(std::string_view(back).substr(back.size() / 3)));
  }
  // The server's end and the node's.
  std::pair<PlayedPtr, PlayedPtr> connect() {
    const auto caller = std::make_shared<PlayedEnd>();
    called = std::make_shared<PlayedEnd>();
    server->call("", [&](Result<uint32_t> id) { server->connect(*id, caller); });
    exchange();
    return {caller, called};
  }
};

std::string one_frame(Kind kind, uint32_t channel, std::string_view payload) {
  std::string bytes;
  append_frame(bytes, {kind, channel, payload});
  return bytes;
}

}  // namespace

TEST_CASE("switchboard: a reader that stalls stops its own writer, and the rest arrives whole before its end") {
  TwoBoards boards;
  const auto [stalled, stalled_source] = boards.connect();
  const auto [reader, source] = boards.connect();
  stalled->stalls = true;
  std::string sent;
  for (int round = 0; round < 100; ++round) {
    const std::string bytes(30'000, static_cast<char>(round));
    if (stalled_source->pauses == 0) stalled_source->callbacks.on_data(bytes);
    if (source->pauses == 0) source->callbacks.on_data(bytes), sent += bytes;
    boards.exchange();
  }
  source->callbacks.on_data("end");
  source->callbacks.on_close();
  for (int round = 0; round < 5; ++round) boards.exchange();
  CHECK(stalled_source->pauses == 1);
  CHECK(stalled->got.size() <= Switchboard::kFirstWindow);
  CHECK(sent.size() > 2'000'000);
  CHECK((reader->got == sent + "end"));
  CHECK(reader->was_closed);
  boards.server->end();
  CHECK(stalled->aborted);
  CHECK(*boards.spare == Switchboard::kSpare);
}

TEST_CASE("switchboard: a node may not call, nor send beyond its credit; what is not known is passed over") {
  const std::string full = one_frame(Kind::kData, 1, std::string(kLargestPayload, 'x'));
  const std::pair<std::string, bool> cases[] = {
      {full + full, true},
      {full + full + one_frame(Kind::kData, 1, "x"), false},
      {one_frame(Kind::kData, 1, std::string(kLargestPayload + 1, 'x')), false},
      {one_frame(Kind::kCall, 7, ""), false},
      {one_frame(Kind::kData, 7, "late"), true},
      {one_frame(static_cast<Kind>(99), 1, "new"), true}};
  for (const auto& [bytes, fine] : cases) {
    TwoBoards boards;
    boards.connect();
    CHECK(boards.server->feed(bytes).has_value() == fine);
  }
}

TEST_CASE("switchboard: calls are bounded, and a node's reason gets into no header") {
  TwoBoards boards;
  std::string why;
  for (size_t i = 0; i < Switchboard::kMostChannels; ++i)
    REQUIRE(boards.server->call("", [&](Result<uint32_t> answer) { why = answer.error().message; }) != 0);
  CHECK(boards.server->call("", nullptr) == 0);
  REQUIRE(boards.server->feed(one_frame(Kind::kClose, 1, "no\r\nX: y")));
  CHECK(why == "no??X: y");
}

TEST_CASE("pace: it fills a link, and keeps less than a second's worth waiting there") {
  for (const size_t per_second : {16'000, 100'000, 1'000'000}) {
    Pace pace;
    pace.note(std::chrono::milliseconds(50), 20);
    for (int i = 0; i < 500; ++i)
      pace.note(std::chrono::milliseconds(50 + pace.bytes() * 1000 / per_second), pace.bytes() / 4);
    CHECK(pace.bytes() >= per_second / 10);
    CHECK(pace.bytes() < per_second);
  }
}
