#include <doctest/doctest.h>

#include "lib/base/guarded.h"
#include "lib/os/files.h"
#include "node/plugins/grpc/client.h"
#include "node/plugins/grpc/plugin_registry.h"
#include "node/plugins/grpc/registration.h"
#include "node/plugins/grpc/server.h"
#include "node/plugins/grpc/socket.h"

namespace skerry::grpc {
namespace {

constexpr seconds kLong(60);
constexpr api::Field kNote[] = {field(1, "text", kString), field(2, "numbers", kListOf<kInt64>),
                                field(3, "labels", kMapOf<kString>)};
constexpr Method kEcho{"/test.Notes/Echo", kMessage<kNote>, kMessage<kNote>};

struct Folder {
  Folder() { REQUIRE(::mkdtemp(path.data())); }
  ~Folder() { (void)os::remove_tree(path); }
  std::string path = "/tmp/skerry-grpc-XXXXXX";
};

bool eventually(const std::function<bool()>& holds) {
  for (int i = 0; i < 6000 && !holds(); ++i) sleep_for(milliseconds(10));
  return holds();
}

// Answers with a text as long as the first number says.
Result<Json> echo(Json note) {
  if (json::str(note, "text") == "fail") return internal_error("100 % wrong");
  if (note.contains("numbers")) note["text"] = std::string(note["numbers"][0].get<size_t>(), 'x');
  return note;
}

TEST_CASE("grpc: calls are answered, refused and bounded") {
  Folder folder;
  const std::string socket = folder.path + "/s";
  CHECK(code_of(call(socket, kEcho, {}, kLong).error()) == Code::kUnavailable);
  auto server = Server::listen(socket, {{kEcho, echo}}).value();
  const Json note = {{"text", "xx"}, {"numbers", {2, -1}}, {"labels", {{"a", "b"}}}};
  CHECK(call("unix://" + socket, kEcho, note, kLong).value() == note);
  CHECK(call(socket, kEcho, {}, kLong).value() == Json::object());
  CHECK(json::str(call(socket, kEcho, {{"numbers", {300'000}}}, kLong).value(), "text").size() == 300'000);
  CHECK(code_of(call(socket, kEcho, {{"numbers", {kMostUnread}}}, kLong).error()) == Code::kResourceExhausted);
  CHECK(code_of(call(socket, kEcho, {{"text", std::string(100'000, 'x')}}, kLong).error()) == Code::kUnavailable);
  CHECK(call(socket, kEcho, {{"text", "fail"}}, kLong).error().message ==
        "rpc error: code = Unknown desc = 100 % wrong");
  CHECK(code_of(call(socket, kGetInfo, {}, kLong).error()) == Code::kUnimplemented);

  std::atomic<bool> heard = false, ended = false;
  Stream stream(
      socket, kEcho, note, [&](const Json& got) { heard = got == note; }, [&](Status s) { ended = s.has_value(); });
  CHECK(eventually([&] { return heard && ended; }));
}

TEST_CASE("grpc: nobody waits for ever for a server that says nothing") {
  Folder folder;
  const std::string socket = folder.path + "/s";
  const os::Fd mute = listen_unix(socket).value();
  CHECK(code_of(call(socket, kEcho, {}, milliseconds(20)).error()) == Code::kDeadlineExceeded);
  Cancel cancel;
  Thread canceller("cancel", [&] { cancel.cancel(); });
  CHECK(code_of(call(socket, kEcho, {}, kLong, &cancel).error()) == Code::kCanceled);
  bool told = false;
  {
    Stream stream(socket, kEcho, {}, nullptr, [&](Status) { told = true; });
  }
  CHECK_FALSE(told);
}

TEST_CASE("plugin registry: plugins come, are replaced, go, and are told why they are refused") {
  Folder folder;
  Guarded<std::string> story;
  auto begins = [&](const std::string& text) { return eventually([&] { return story.lock()->starts_with(text); }); };
  auto announce = [&](const std::string& type, const std::string& name) {
    auto info = [=](const Json&) { return Json{{"type", type}, {"name", name}}; };
    auto hear = [&](const Json& status) { return *story.lock() += json::str(status, "error", "ok") + " ", Json(); };
    return Server::listen(folder.path + "/p.sock", {{kGetInfo, info}, {kNotifyRegistrationStatus, hear}}).value();
  };
  const PluginHandler handler{[&](const Plugin& p) { return *story.lock() += "+" + p.name + " ", Status(); },
                              [&](const Plugin& p) { *story.lock() += "-" + p.name + " "; }};
  SystemClock clock;
  const auto first = announce("Known", "a");
  const auto registry = PluginRegistry::watch(folder.path, {{"Known", handler}}, clock).value();
  REQUIRE(begins("+a ok "));
  const auto second = announce("Known", "b");
  REQUIRE(begins("+a ok -a +b ok "));
  REQUIRE(os::remove_file(folder.path + "/p.sock"));
  REQUIRE(begins("+a ok -a +b ok -b "));
  const auto third = announce("Other", "c");
  CHECK(begins("+a ok -a +b ok -b RegisterPlugin error -- no handler registered for plugin type: Other"));
}

}  // namespace
}  // namespace skerry::grpc
