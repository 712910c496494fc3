#include "net/podnet/sysctls.h"

#include <unistd.h>

#include <algorithm>
#include <thread>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sysinfo.h"
#include "net/podnet/links.h"

namespace skerry::network {
namespace {

constexpr std::string_view kRoot = "/proc/sys/";

std::string record_of(const std::string& state_dir) { return state_dir + "/sysctls"; }

std::string read_value(const std::string& path) { return std::string(trim(os::read_file(path, 256).value_or(""))); }

bool write_value(const std::string& path, const std::string& value) {
  return os::write_existing(path, value).has_value();
}

// "skbr" or "sk<instance>br", of any instance.
bool any_bridge() {
  auto links = Links::open();
  if (!links) return false;
  for (auto& link : links->all())
    if (starts_with(link.name, "sk") && ends_with(link.name, "br") && link.name.size() <= 8) return true;
  return false;
}

}  // namespace

void set_sysctl(const std::string& path, const std::string& value, const std::string& state_dir) {
  const std::string before = read_value(path);
  if (before == value) return;
  if (!state_dir.empty() && !before.empty()) {
    // Written first: a power cut between the two forgets the setting as well.
    const std::string boot = os::boot_id();
    std::string text;
    if (auto old = os::read_file(record_of(state_dir), 64 << 10))
      for (std::string_view line : split(*old, '\n'))
        if (ends_with(line, " " + boot) && !starts_with(line, path + " ")) text += std::string(line) + "\n";
    text += path + " " + before + " " + boot + "\n";
    if (auto kept = os::write_file_atomic(record_of(state_dir), text, 0600, os::Durability::kProcess); !kept)
      LOG_WARN("network", "what " << path << " was set to cannot be saved for uninstall: " << kept.error().message);
  }
  if (!write_value(path, value))
    LOG_WARN("network", "cannot set " << path << " to " << value << "; pods may not reach other networks");
}

void set_link_sysctl(bool v4, const std::string& link, const char* name, const char* value) {
  const std::string path =
      std::string(v4 ? "/proc/sys/net/ipv4/conf/" : "/proc/sys/net/ipv6/conf/") + link + "/" + name;
  if (const std::string now = read_value(path); !now.empty() && now != value) write_value(path, value);
}

void switch_forwarding_on(bool v4, const std::string& state_dir) {
  if (v4) return set_sysctl("/proc/sys/net/ipv4/ip_forward", "1", state_dir);
  const std::string conf = "/proc/sys/net/ipv6/conf/";
  if (read_value(conf + "all/forwarding") == "1") return;
  std::vector<std::string> names{"default"};
  if (auto links = Links::open())
    for (const LinkInfo& link : links->all()) names.push_back(link.name);
  for (const std::string& name : names)
    if (read_value(conf + name + "/accept_ra") == "1" && read_value(conf + name + "/forwarding") == "0")
      set_sysctl(conf + name + "/accept_ra", "2", state_dir);
  set_sysctl(conf + "all/forwarding", "1", state_dir);
}

void tune_conntrack(const std::string& state_dir) {
  const std::string prefix = "/proc/sys/net/netfilter/nf_conntrack_";
  const auto set = [&](const char* name, const std::string& value) {
    // The capacity is read-only in all network namespaces but the first.
    if (::access((prefix + name).c_str(), W_OK) == 0) set_sysctl(prefix + name, value, state_dir);
  };
  if (read_value(prefix + "tcp_timeout_established") == "432000") set("tcp_timeout_established", "86400");
  if (read_value(prefix + "tcp_timeout_close_wait") == "60") set("tcp_timeout_close_wait", "3600");
  const int64_t capacity = std::clamp<int64_t>(int64_t{32768} * std::thread::hardware_concurrency(), 131072, 1048576);
  const int64_t current = parse_int(read_value(prefix + "max")).value_or(0);  // 0: unlimited
  if (current > 0 && current < capacity) set("max", std::to_string(capacity));
}

Status restore_sysctls(const std::string& state_dir) {
  auto text = os::read_file(record_of(state_dir), 64 << 10);
  if (!text) return text.error().is(Reason::kNotFound) ? Status() : Status(text.error());
  if (any_bridge()) return {};
  Status result;
  const std::string boot = os::boot_id();
  for (std::string_view line : split(*text, '\n')) {
    auto words = split(line, ' ');
    if (words.size() != 3 || words[2] != boot || !starts_with(words[0], kRoot) ||
        words[0].find("..") != std::string_view::npos)
      continue;
    const std::string path(words[0]), value(words[1]);
    if (const std::string now = read_value(path); now.empty() || now == value) continue;  // empty: its link has gone
    if (!write_value(path, value) && result) result = internal_error("cannot set " + path + " back to " + value);
  }
  if (Status removed = os::remove_file(record_of(state_dir)); !removed && result) result = removed;
  return result;
}

}  // namespace skerry::network
