#include "node/vm/monitor.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

namespace skerry::vm {
namespace {

// The names of the commands that follow this output, which arrives byte by byte.
std::string commands_after(Monitor& monitor, const std::string& line) {
  std::string commands;
  for (const char byte : line + "\r\n") commands += monitor.read({&byte, 1}).commands;
  std::vector<std::string> names;
  for (const std::string_view command : split(commands, '\n'))
    if (!command.empty()) names.push_back(json::str(*json::parse_json(command), "execute"));
  return join(names, " ");
}

std::string block_nodes_with(const std::string& qcow2_fields) {
  return R"({"id": "query-named-block-nodes", "return": [{"image": {}}, {"image": {"format-specific": {"data": {)" +
         qcow2_fields + "}}}}]}";
}

TEST_CASE("monitor: the guest starts after its disks have been listed and its boot disk has grown") {
  Monitor monitor(1 << 30);
  CHECK(commands_after(monitor, R"({"QMP": {}})").empty());
  CHECK(commands_after(monitor, R"({"return": {}, "id": "qmp_capabilities"})").empty());
  CHECK(commands_after(monitor, block_nodes_with(R"("compat": "1.1")")) == "block_resize cont");
  const auto refused = monitor.read("{\"id\": \"block_resize\", \"error\": {\"desc\": \"too large\"}}\r\n");
  CHECK(refused.messages == std::vector<std::string>{"QEMU refused block_resize: too large"});
  CHECK(monitor.failure().empty());
}

TEST_CASE("monitor: a machine that must not run, or no longer does, is ended") {
  const std::pair<std::string, const char*> cases[] = {
      {block_nodes_with(R"("data-file": "/disk/data")"), "external data file"},
      {R"({"id": "query-named-block-nodes", "error": {"desc": "unknown"}})", "unknown"},
      {R"({"id": "query-named-block-nodes", "ret)", "unreadable"},
      {R"({"event": "STOP"})", "paused"}};
  for (const auto& [output, cause] : cases) {
    Monitor monitor(0);
    CHECK(commands_after(monitor, output) == "quit");
    CHECK(monitor.failure().find(cause) != std::string::npos);
  }
}

TEST_CASE("monitor: only the first I/O error is reported") {
  Monitor monitor(0);
  const std::string error = "{\"event\": \"BLOCK_IO_ERROR\", \"data\": {\"reason\": \"No space left on device\"}}\r\n";
  const auto reaction = monitor.read(error + error);
  REQUIRE(reaction.messages.size() == 1);
  CHECK(reaction.messages[0].ends_with("No space left on device"));
  CHECK(reaction.commands.empty());
}

}  // namespace
}  // namespace skerry::vm
