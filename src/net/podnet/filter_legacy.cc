#include "net/podnet/filter_legacy.h"

#include <netinet/in.h>
#include <sys/socket.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

#include <algorithm>
#include <cstring>

#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"

namespace skerry::network {
namespace {

constexpr std::chrono::seconds kIptablesTimeout{30};

// The layouts are those of linux/netfilter_ipv4/ip_tables.h and its IPv6 twin, which are not valid C++.
constexpr int kGetInfoOption = 64, kGetEntriesOption = 65;
constexpr size_t kEntriesOffset = 40, kVerdictOffset = 32;
constexpr uint32_t kEntriesOfEmptyTable = 4;  // three policies and the end marker
struct LegacyTableInfo {
  char name[32] = "filter";
  uint32_t valid_hooks = 0, hook_entry[NF_INET_NUMHOOKS] = {}, policy_entry[NF_INET_NUMHOOKS] = {};
  uint32_t entries = 0, size = 0;
};

struct LegacyFamily {
  uint8_t family;
  int domain, level;
  size_t entry_size;
  const char *loaded_tables, *tool;
};
constexpr LegacyFamily kLegacyFamilies[] = {
    {NFPROTO_IPV4, AF_INET, IPPROTO_IP, 112, "/proc/thread-self/net/ip_tables_names", "iptables"},
    {NFPROTO_IPV6, AF_INET6, IPPROTO_IPV6, 168, "/proc/thread-self/net/ip6_tables_names", "ip6tables"}};

struct LegacyTable {
  std::string fingerprint;  // empty: the table is not loaded
  bool may_drop = false;
};

LegacyTable inspect_legacy_table(const LegacyFamily& family) {
  // Asking for a table that is not loaded would load it.
  if (os::read_file(family.loaded_tables, 4096).value_or("").find("filter") == std::string::npos) return {};
  const os::Fd fd(::socket(family.domain, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  LegacyTableInfo info;
  socklen_t size = sizeof info;
  if (::getsockopt(fd.get(), family.level, kGetInfoOption, &info, &size) != 0) return {"unreadable", true};
  std::string entries(kEntriesOffset + info.size, '\0');
  std::memcpy(entries.data(), info.name, sizeof info.name);
  std::memcpy(entries.data() + sizeof info.name, &info.size, sizeof info.size);
  size = static_cast<socklen_t>(entries.size());
  if (::getsockopt(fd.get(), family.level, kGetEntriesOption, entries.data(), &size) != 0) return {"unreadable", true};
  LegacyTable table{std::to_string(info.size), info.entries > kEntriesOfEmptyTable};
  for (const int hook : {NF_INET_LOCAL_IN, NF_INET_FORWARD, NF_INET_LOCAL_OUT}) {
    const size_t at = kEntriesOffset + info.policy_entry[hook] + family.entry_size + kVerdictOffset;
    const bool drops = read_as<int>(std::string_view(entries).substr(std::min(at, entries.size()))) == -NF_DROP - 1;
    table.fingerprint += " " + std::to_string(info.policy_entry[hook]) + (drops ? " drop" : " accept");
    table.may_drop = table.may_drop || drops;
  }
  return table;
}

Result<std::string> find_legacy_tool(const LegacyFamily& family) {
  const std::string plain = family.tool, legacy = plain + "-legacy";
  if (os::has_tool(legacy)) return legacy;
  if (const auto version = os::ask_tool({plain, "--version"}, kIptablesTimeout);
      version && version->output.find("nf_tables") == std::string::npos)
    return plain;
  return Error(Reason::kNotFound, "the host has " + legacy + " rules but not the program: install " + legacy);
}

}  // namespace

std::string legacy_fingerprint() {
  std::string all;
  for (const LegacyFamily& family : kLegacyFamilies) all += inspect_legacy_table(family).fingerprint;
  return all;
}

Result<FilterChains> read_legacy_chains() {
  FilterChains all;
  for (const LegacyFamily& family : kLegacyFamilies) {
    if (!inspect_legacy_table(family).may_drop) continue;
    const std::string tool = TRY(find_legacy_tool(family));
    const os::CommandResult listed = TRY(os::ask_tool({tool, "-w", "-S"}, kIptablesTimeout));
    if (listed.exit_code != 0) return os::tool_error(tool, listed);
    for (FilterChain& chain : parse_iptables_rules(listed.output, family.family, tool)) all.push_back(std::move(chain));
  }
  return all;
}

Status change_legacy_chain(const FilterChain& chain, const Placement& placement) {
  const auto run = [&](std::vector<std::string> argv) {
    const std::string mark = std::to_string(kAdmissionMark);
    argv.insert(argv.begin(), {chain.legacy_tool, "-w"});
    argv.insert(argv.end(), {"-m", "mark", "--mark", mark + "/" + mark, "-m", "comment", "--comment",
                             std::string(kAdmissionComment), "-j", "ACCEPT"});
    return os::run_tool(argv, kIptablesTimeout);
  };
  // Rules are deleted by their text, because another program may have changed the line numbers.
  uint64_t line = placement.before;
  for (const uint64_t removed : placement.remove) {
    TRY(run({"-D", chain.name}));
    if (removed < placement.before) --line;
  }
  if (!placement.add) return {};
  return line == 0 ? run({"-A", chain.name}) : run({"-I", chain.name, std::to_string(line)});
}

}  // namespace skerry::network
