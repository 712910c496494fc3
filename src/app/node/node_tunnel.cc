#include "app/node/node_tunnel.h"

#include <algorithm>
#include <functional>

#include "lib/base/machine_address.h"
#include "lib/os/fd.h"
#include "lib/os/socket_address.h"

namespace skerry::app {
namespace {

bool declares_port(const Json& pod, uint16_t port) {
  for (const char* kind : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), kind))
      for (const Json& declared : json::list_of(container, "ports"))
        if (json::integer(declared, "containerPort") == port) return true;
  return false;
}

// Of a pod on the host's network only the ports that it names: the others are the machine's.
bool has_pod_at(runtime::Runtime& containers, agent::KubeletApi& kubelet, const IpAddress& address, uint16_t port) {
  const std::string text = address.str();
  for (const runtime::SandboxInfo& sandbox : containers.list_sandboxes()) {
    if (sandbox.state != runtime::SandboxState::kReady || sandbox.config.host_network) continue;
    if (sandbox.ip == text || std::ranges::count(sandbox.ips, text) > 0) return true;
  }
  // Whatever a pod's status says, a socket can be bound only to an address of this machine.
  const os::SocketAddress any_port(address, 0);
  const os::Fd probe(::socket(any_port.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!may_be_a_machine(address) || ::bind(probe.get(), any_port.get(), any_port.size()) != 0) return false;
  const Json pods = kubelet.pods();
  return std::ranges::any_of(json::list_of(pods, "items"), [port](const Json& pod) {
    return json::boolean(pod, {"spec", "hostNetwork"}) && declares_port(pod, port);
  });
}

}  // namespace

NodeTunnel::NodeTunnel(client::RemoteClient& uplink, NodeProcess& node)
    : end_({.start = std::bind_front(&client::RemoteClient::start, &uplink),
            .endpoint_port = node.endpoint_port(),
            .is_own_pod =
                std::bind_front(has_pod_at, std::ref(node.container_runtime()), std::ref(node.kubelet_api()))}),
      on_return_(uplink, [this] { end_.is_back(); }) {}

}  // namespace skerry::app
