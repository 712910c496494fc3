#include "lib/os/tools.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

#include "lib/base/shutdown.h"
#include "lib/base/strings.h"

namespace skerry::os {
namespace {

std::string tool_folders() {
  const char* path = std::getenv("PATH");
  return (path ? std::string(path) + ":" : "") + "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
}

// If Skerry exited, such a tool would die of SIGPIPE halfway, or still be writing when the next start mounts the
// volume.
bool rewrites_file_system(const std::string& name) {
  return name.starts_with("mkfs") || name == "e2fsck" || name == "xfs_repair" || name == "resize2fs";
}

}  // namespace

std::string path_of_tool(const std::string& name) {
  const std::string folders = tool_folders();
  for (std::string_view folder : split(folders, ':')) {
    std::string path = std::string(folder) + "/" + name;
    if (folder.starts_with('/') && ::access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

bool has_tool(const std::string& name) { return !path_of_tool(name).empty(); }

Result<CommandResult> ask_tool(const std::vector<std::string>& argv, std::chrono::milliseconds timeout) {
  SpawnOptions spawn;
  spawn.program = path_of_tool(argv[0]);
  if (spawn.program.empty()) return Error(Reason::kNotFound, "this machine has no " + argv[0]);
  spawn.argv = argv;
  spawn.env = {"PATH=" + tool_folders(), "LC_ALL=C"};
  std::optional<ShutdownHold> hold;
  if (rewrites_file_system(argv[0])) hold.emplace();
  return run_command(spawn, timeout);
}

Status run_tool(const std::vector<std::string>& argv, std::chrono::milliseconds timeout) {
  const CommandResult result = TRY(ask_tool(argv, timeout));
  return result.exit_code == 0 ? Status() : tool_error(argv[0], result);
}

Error tool_error(const std::string& name, const CommandResult& result) {
  constexpr size_t kLastWords = 2000;
  const std::string_view said = trim(result.output);
  const std::string output(said.substr(said.size() - std::min(said.size(), kLastWords)));
  return internal_error(name + " ended with " + std::to_string(result.exit_code) +
                        (output.empty() ? "" : ": " + output));
}

}  // namespace skerry::os
