#include "app/config/cluster_ranges.h"

#include "app/config/layout_settings.h"
#include "app/node/lifecycle.h"
#include "control/cluster/cluster_keys.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"
#include "net/podnet/host_networks.h"
#include "node/preflight/host_ranges.h"

namespace skerry::app {
namespace {

constexpr const char* kRangeSettings[] = {"cluster-cidr", "service-cidr"};

std::string chosen_ranges_path(const Layout& layout) { return layout.server_dir() + "/" + kChosenRangesFile; }

bool is_new_cluster(const Layout& layout) {
  // A user may have supplied the other CAs.
  return !os::exists(layout.server_dir() + "/tls/client-admin.crt") &&
         !os::exists(layout.server_dir() + "/tls/kubelet-ca.crt") && !os::exists(layout.server_dir() + "/state.db");
}

std::vector<IpRange> ranges_in_setting(const std::string& text) {
  return parse_per_family<IpRange>(text).value_or(std::vector<IpRange>());
}

std::string range_in_choice(const Options& options, std::string_view chosen, std::string_view setting) {
  if (!options.given(setting))
    for (const std::string_view line : split(chosen, '\n'))
      if (line.starts_with(setting)) return std::string(trim(line.substr(setting.size())));
  return options.text(setting);
}

// The content of kChosenRangesFile for a new cluster on this host.
std::string choose_ranges(const Options& options) {
  const std::vector<network::HostNetwork> of_host = networks_of_host();
  std::map<std::string, std::vector<IpRange>> ranges;
  for (const char* setting : kRangeSettings) ranges[setting] = ranges_in_setting(options.text(setting));
  std::string chosen;
  for (const bool pods : {true, false}) {
    const std::string setting = kRangeSettings[pods ? 0 : 1];
    // cluster-dns is an address in the range of Services, and so fixes that range.
    if (options.given(setting) || ranges[setting].size() != 1 || (!pods && options.given("cluster-dns"))) continue;
    IpRange& range = ranges[setting][0];
    const auto networks = pods ? with_name_servers(of_host, resolv_conf(options)) : of_host;
    if (network::pick_free_range(networks, range, {}) == range) continue;
    range = network::pick_free_range(networks, range, ranges[kRangeSettings[pods ? 1 : 0]]);
    chosen += setting + " " + range.str() + "\n";
  }
  return chosen;
}

}  // namespace

std::string range_setting(const Options& options, std::string_view setting) {
  if (options.given(setting)) return options.text(setting);
  const Layout layout = layout_of(options);
  if (is_new_cluster(layout)) return range_in_choice(options, choose_ranges(options), setting);
  return range_in_choice(options, os::read_checked(chosen_ranges_path(layout), 4096).value_or(""), setting);
}

Status settle_ranges(const Options& options, const Layout& layout) {
  if (!is_new_cluster(layout)) return {};
  const std::string chosen = choose_ranges(options);
  TRY(check_ranges_to_join(options, chosen));
  if (chosen.empty()) return os::remove_checked(chosen_ranges_path(layout));
  if (options.text("server").empty())
    LOG_INFO("server", "a default range overlaps a network of this host, so the cluster uses cluster-cidr "
                           << range_in_choice(options, chosen, "cluster-cidr") << " and service-cidr "
                           << range_in_choice(options, chosen, "service-cidr"));
  TRY(os::make_dirs(layout.server_dir() + "/tls", 0700));
  return os::write_checked(chosen_ranges_path(layout), chosen, 0600);
}

Status check_ranges_to_join(const Options& options, const std::string& chosen) {
  if (options.flag("disable-agent")) return {};
  // The links of a CNI plugin have addresses of the pods' range.
  const bool uses_plugins = options.text("flannel-backend") == "none" || !options.text("cni-conf-dir").empty();
  return check_host_is_outside(
      uses_plugins ? std::vector<IpRange>() : ranges_in_setting(range_in_choice(options, chosen, "cluster-cidr")),
      ranges_in_setting(range_in_choice(options, chosen, "service-cidr")), resolv_conf(options));
}

}  // namespace skerry::app
