#include "lib/os/process_memory.h"

#include <initializer_list>
#include <string>

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::os {
namespace {

// Returns the value of the first of `keys` that has a line such as "Pss:   120 kB", in bytes.
std::optional<uint64_t> first_size_field(std::string_view text, std::initializer_list<std::string_view> keys) {
  const auto lines = split(text, '\n');
  for (std::string_view key : keys)
    for (std::string_view line : lines) {
      if (!line.starts_with(key)) continue;
      const std::string_view value = trim(line.substr(key.size()));
      if (const auto kibibytes = parse_int(value.substr(0, value.find(' '))); kibibytes && *kibibytes >= 0)
        return static_cast<uint64_t>(*kibibytes) * 1024;
    }
  return std::nullopt;
}

}  // namespace

std::optional<ProcessMemory> parse_process_memory(std::string_view text) {
  const auto resident = first_size_field(text, {"Pss:", "VmRSS:"});
  if (!resident) return std::nullopt;
  return ProcessMemory{*resident, first_size_field(text, {"Pss_Anon:", "RssAnon:"}).value_or(0)};
}

ProcessMemory process_memory(pid_t pid) {
  for (const char* file : {"/smaps_rollup", "/status"}) {
    const std::string text = read_file("/proc/" + std::to_string(pid) + file, 1 << 20).value_or("");
    if (const auto memory = parse_process_memory(text)) return *memory;
  }
  return {};
}

}  // namespace skerry::os
