// Tools: programs of the machine, found on the PATH or where systems keep them. No shell is involved.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/process.h"

namespace skerry::os {

inline constexpr std::chrono::minutes kToolPatience{2};

bool has_tool(const std::string& name);
std::string path_of_tool(const std::string& name);  // empty if there is none
// Runs it to its end, however that is. NotFound if there is no such program.
Result<CommandResult> ask_tool(const std::vector<std::string>& argv, std::chrono::milliseconds timeout = kToolPatience);
// The same where anything but success is an error, which has its output.
Status run_tool(const std::vector<std::string>& argv, std::chrono::milliseconds timeout = kToolPatience);
Error tool_error(const std::string& name, const CommandResult& result);

}  // namespace skerry::os
