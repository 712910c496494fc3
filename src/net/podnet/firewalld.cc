#include "net/podnet/firewalld.h"

#include <set>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"
#include "net/podnet/names.h"

namespace skerry::network {
namespace {

// "trusted interface=skbr", "public port=8472/udp": a zone, and what follows --add- or --remove-.
using ZoneEntries = std::set<std::string>;

std::string firewalld_record(const std::string& state_dir) { return state_dir + "/firewalld"; }

ZoneEntries read_zone_entries(const std::string& state_dir) {
  const std::string text = os::read_file(firewalld_record(state_dir), 64 << 10).value_or("");
  ZoneEntries entries;
  for (const std::string_view line : split(text, '\n'))
    if (line.find(' ') != std::string_view::npos) entries.emplace(line);
  return entries;
}

Result<std::string> firewall_cmd(std::vector<std::string> argv) {
  argv.insert(argv.begin(), "firewall-cmd");
  os::CommandResult result = TRY(os::ask_tool(argv, std::chrono::seconds(60)));
  if (result.exit_code != 0) return os::tool_error(join(argv, " "), result);
  return std::move(result.output);
}

Result<std::string> change_zone(const std::string& verb, const std::string& entry) {
  const size_t space = entry.find(' ');
  return firewall_cmd({"--zone=" + entry.substr(0, space), "--" + verb + "-" + entry.substr(space + 1)});
}

// The zones in which other nodes' packets may arrive.
Result<std::set<std::string>> outer_zones() {
  const std::string default_zone = TRY(firewall_cmd({"--get-default-zone"}));
  const std::string listing = default_zone + TRY(firewall_cmd({"--get-active-zones"}));
  std::set<std::string> zones;
  for (const std::string_view line : split(listing, '\n'))
    if (!line.empty() && line[0] != ' ') zones.emplace(line.substr(0, line.find(' ')));
  for (const char* zone : {"trusted", "docker", "libvirt"}) zones.erase(zone);
  return zones;
}

Result<ZoneEntries> wanted_zone_entries(const Admission& admission) {
  ZoneEntries entries{"trusted interface=" + bridge_name(admission.instance)};
  const bool wireguard = admission.backend == Backend::kWireGuard;
  if (wireguard) entries.insert("trusted interface=" + wireguard_name(admission.instance));
  for (const IpAddress& node : admission.nodes)
    if (!wireguard)
      entries.insert("trusted interface=" + (node.is_v4() ? vxlan_name : vxlan6_name)(admission.instance));
  if (admission.backend == Backend::kRoutes)
    for (const IpRange& range : admission.pods) entries.insert("trusted source=" + range.str());
  std::vector<std::string> ports;
  for (const uint16_t port : admission.ports) ports.push_back(std::to_string(port) + "/tcp");
  // pod_rules() drops VXLAN packets that do not come from a node.
  if (!admission.nodes.empty()) ports.push_back(std::to_string(admission.tunnel_port()) + "/udp");
  if (ports.empty()) return entries;
  const std::set<std::string> zones = TRY(outer_zones());
  for (const std::string& zone : zones)
    for (const std::string& port : ports) entries.insert(zone + " port=" + port);
  return entries;
}

}  // namespace

Status admit_through_firewalld(const Admission& admission, const std::string& state_dir) {
  const ZoneEntries wanted = TRY(wanted_zone_entries(admission)), before = read_zone_entries(state_dir);
  ZoneEntries added = before;
  Status result;
  for (const std::string& entry : wanted) {
    const auto output = change_zone("add", entry);
    if (!output) result = output.error();
    else if (output->find("ALREADY_") == std::string::npos) added.insert(entry);
  }
  for (const std::string& entry : before)
    if (!wanted.contains(entry) && change_zone("remove", entry)) added.erase(entry);
  if (added == before) return result;
  std::string text;
  for (const std::string& entry : added) text += entry + "\n";
  TRY(os::write_file_atomic(firewalld_record(state_dir), text, 0600, os::Durability::kProcess));
  return result;
}

Status withdraw_from_firewalld(const std::string& state_dir, bool is_running) {
  if (!os::exists(firewalld_record(state_dir))) return {};
  // An entry that the administrator has removed or moved to another zone is no error.
  for (const std::string& entry : is_running ? read_zone_entries(state_dir) : ZoneEntries())
    if (const auto removed = change_zone("remove", entry);
        !removed && removed.error().message.find("ZONE_CONFLICT") == std::string::npos &&
        removed.error().message.find("UNKNOWN_") == std::string::npos)
      return removed.error();
  return os::remove_file(firewalld_record(state_dir));
}

}  // namespace skerry::network
