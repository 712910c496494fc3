#include "node/vm/monitor.h"

#include <utility>

namespace skerry::vm {
namespace {

constexpr const char* kListBlockNodes = "query-named-block-nodes";

// The reply has the command's name as its ID.
std::string monitor_command(const char* name, Json arguments = Json::object()) {
  return json::dump({{"execute", name}, {"id", name}, {"arguments", std::move(arguments)}}) + "\n";
}

}  // namespace

std::string Monitor::first_commands() {
  return monitor_command("qmp_capabilities") + monitor_command(kListBlockNodes, {{"flat", true}});
}

std::string Monitor::power_button() { return monitor_command("system_powerdown"); }

Monitor::Reaction Monitor::read(std::string_view output) {
  Reaction reaction;
  for (size_t end; (end = output.find('\n')) != std::string_view::npos; output.remove_prefix(end + 1)) {
    const std::string line = std::exchange(unfinished_line_, {}).append(output.substr(0, end));
    if (const auto message = json::parse_json(line)) react(*message, reaction);
    else quit("QEMU sent an unreadable message: " + message.error().message, reaction);
  }
  unfinished_line_ += output;
  return reaction;
}

void Monitor::react(const Json& message, Reaction& reaction) {
  const std::string command = json::str(message, "id"), event = json::str(message, "event");
  if (message.contains("error")) {
    std::string why = "QEMU refused " + command + ": " + json::str(message, {"error", "desc"});
    if (command == kListBlockNodes || command == "cont") quit(std::move(why), reaction);
    else reaction.messages.push_back(std::move(why));
  } else if (command == kListBlockNodes) {
    start_guest(message, reaction);
  } else if (event == "STOP") {
    // Nothing would resume it, and its pod would look healthy.
    quit("QEMU has paused the machine after an error", reaction);
  } else if (event == "BLOCK_IO_ERROR" && !std::exchange(has_reported_io_error_, true)) {
    reaction.messages.push_back("the guest gets I/O errors from a disk: " + json::str(message, {"data", "reason"}));
  }
}

// Whoever shares a volume can change a qcow2 header after the launcher has read it, and no option of QEMU turns off
// external data files.
void Monitor::start_guest(const Json& block_nodes, Reaction& reaction) {
  for (const Json& node : json::list_of(block_nodes, "return"))
    if (json::find(node, {"image", "format-specific", "data"}).contains("data-file"))
      return quit("a qcow2 image names an external data file, which is not allowed", reaction);
  if (grow_boot_disk_to_ > 0)
    reaction.commands += monitor_command("block_resize", {{"node-name", "disk0"}, {"size", grow_boot_disk_to_}});
  reaction.commands += monitor_command("cont");
}

void Monitor::quit(std::string why, Reaction& reaction) {
  if (failure_.empty()) failure_ = std::move(why);
  reaction.commands += monitor_command("quit");
}

}  // namespace skerry::vm
