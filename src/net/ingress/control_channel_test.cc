#include "net/ingress/control_channel.h"

#include <doctest/doctest.h>
#include <sys/socket.h>

#include "lib/base/thread.h"
#include "lib/os/files.h"

using namespace skerry;
using namespace skerry::ingress;

namespace {

std::pair<os::Fd, os::Fd> connected_sockets() {
  int ends[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0);
  return {os::Fd(ends[0]), os::Fd(ends[1])};
}

}  // namespace

TEST_CASE("control channel: a descriptor arrives with its own message, also after a large one") {
  const auto channel = connected_sockets(), passed = connected_sockets();
  const Json large = {{"text", std::string(2 << 20, 'x')}};
  const Thread sender("sender", [&] {
    CHECK(send_control_message(channel.first.get(), json::dump(large)));
    CHECK(send_control_message(channel.first.get(), "{}", passed.first.get()));
  });
  const auto first = receive_control_message(channel.second.get());
  const auto second = receive_control_message(channel.second.get());
  REQUIRE(first);
  REQUIRE(second);
  CHECK(first->body == large);
  CHECK(!first->fd);
  REQUIRE(os::write_all(second->fd.get(), "y"));
  char received = 0;
  CHECK(::read(passed.second.get(), &received, 1) == 1);
  CHECK(received == 'y');
}

TEST_CASE("control channel: a message that is too long, cut short or not JSON is an error") {
  for (const auto& [length, text] : {std::pair<uint32_t, std::string>{UINT32_MAX, "{}"}, {3, "{}"}, {2, "{]"}}) {
    auto channel = connected_sockets();
    REQUIRE(os::write_all(channel.first.get(), std::string(reinterpret_cast<const char*>(&length), 4) + text));
    channel.first.reset();
    CHECK(!receive_control_message(channel.second.get()));
  }
}
