// Lifecycle: signals of the process, readiness told to the service manager, facts of the host.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "app/config/options.h"
#include "kube/layout/layout.h"
#include "lib/base/ip_address.h"
#include "lib/base/result.h"

namespace skerry::app {

// For an upgrade (upgrading.h) the process makes way, and the service goes on.
enum class Ending { kStopped, kForUpgrade };

// Waits for SIGTERM or SIGINT; or for a SIGHUP after which `restarts` says true, which it returns.
bool wait_for_stop(const std::function<bool()>& restarts = nullptr);
// Waits until `ready` is true, says so to the service manager and in layout.ready_file(), waits for the signal, says
// that it is going. The signal is heard while waiting, too.
Ending serve_until_stopped(const Layout& layout, const std::function<bool()>& ready);
// Makes serve_until_stopped() return kForUpgrade, so that the process executes itself again. Any thread.
void request_restart();
// While this file exists, a stop of the service also stops the pods gracefully.
inline constexpr char kStopPodsMarker[] = "/run/skerry-stop-pods";
// Is the service manager stopping everything, and not just this service? Also true with that file.
bool machine_goes_down();

// The name that this box has inherited (swapping.h); else --node-name, the stored name, or the host's name in lower
// case.
std::string node_name(const Options& options);
// Call it once a cluster has accepted the name. Until then, a conflict can be resolved by renaming the host.
void store_node_name(const Options& options);
// --node-ip, or the address of the route to the outside. Without such a route: the address of the last time, so that a
// node starts its pods when its network does not come up; or that of the first interface. ServiceUnavailable where
// there is none. One for each family of `pods` that the machine has, with a comma.
Result<std::string> node_ip(const Options& options, const Layout& layout, const std::vector<IpRange>& pods = {},
                            const std::function<bool(const std::string&)>& is_unfit = nullptr);

// Remembers advertise-address if this machine has it. One that it never had may belong to a NAT router.
void note_advertised_address(const Options& options, const Layout& layout);
// A sentence for each configured address that this machine lacks, although it has others of that family.
std::vector<std::string> stale_address_settings(const Options& options, const Layout& layout);
bool has_default_route();
// --resolv-conf, or systemd-resolved's list where /etc/resolv.conf only names its stub.
std::string resolv_conf(const Options& options);
// Takes more file descriptors, as many as are allowed.
void raise_limits();

}  // namespace skerry::app
