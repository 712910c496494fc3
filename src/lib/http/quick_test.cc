// ServerOptions::quick: requests that are answered on the loop.
#include <doctest/doctest.h>

#include <future>

#include "lib/http/event_loop.h"
#include "lib/http/server.h"
#include "lib/http/test_sockets.h"
#include "lib/http/workers.h"

namespace skerry::http {
namespace {

void answer_with_thread(const Request& request, ResponseWriter& writer) {
  writer.send(200, "text/plain", "<" + request.path + (writer.loop()->in_loop() ? " loop>" : " worker>"));
}

std::string quick_get_of(const std::string& path) { return "GET " + path + " HTTP/1.1\r\nHost: x\r\n\r\n"; }

TEST_CASE("quick: answers of the loop and of workers keep the order of pipelined requests") {
  ServerOptions options;
  options.quick = [](const Request& request, ResponseWriter& writer) {
    writer.headers().set("X-Tried", "quick");
    if (request.path == "/throws") throw std::runtime_error("on purpose");
    if (request.path.starts_with("/quick")) answer_with_thread(request, writer);
  };
  Server server(options, answer_with_thread);
  REQUIRE(server.start());
  const std::string answers = raw(
      server.port(), quick_get_of("/quick1") + quick_get_of("/slow") + quick_get_of("/throws") +
                         "POST /quick2 HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nx" + quick_get_of("/quick3"));
  size_t at = 0;
  for (const char* expected : {"</quick1 loop>", "</slow worker>", " 500 ", "</quick2 worker>", "</quick3 loop>"}) {
    at = answers.find(expected, at);
    REQUIRE_MESSAGE(at != answers.npos, expected);
  }
  CHECK(raw(server.port(), quick_get_of("/slow")).find("X-Tried") == std::string::npos);
}

TEST_CASE("quick: a request does not overtake those of its line") {
  std::promise<void> begun, offered, release;
  const auto take_turn = [](ResponseWriter& writer) {
    return writer.take_turn({.party = {"user", false, "level"}, .at_once = 1, .waiting_each = 5}, nullptr) ==
           Turn::kNow;
  };
  ServerOptions options;
  options.quick = [&](const Request& request, ResponseWriter& writer) {
    if (request.path == "/hold") return;
    if (take_turn(writer)) answer_with_thread(request, writer);
    if (request.path == "/second") offered.set_value();
  };
  Server server(options, [&](const Request& request, ResponseWriter& writer) {
    if (!take_turn(writer)) return;
    if (request.path == "/hold") {
      begun.set_value();
      release.get_future().wait();
    }
    answer_with_thread(request, writer);
  });
  REQUIRE(server.start());
  CHECK(raw(server.port(), quick_get_of("/first")).ends_with("</first loop>"));
  auto held = std::async(std::launch::async, raw, server.port(), quick_get_of("/hold"));
  begun.get_future().wait();
  auto second = std::async(std::launch::async, raw, server.port(), quick_get_of("/second"));
  offered.get_future().wait();
  release.set_value();
  CHECK(held.get().ends_with("</hold worker>"));
  CHECK(second.get().ends_with("</second worker>"));
}

}  // namespace
}  // namespace skerry::http
