// Enforcer: the node's side. From the mirror and the pods that are here to the kernel; a pod starts when it says so.
//
// It changes nothing in the kernel before it knows all: what an earlier run left stays until then. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "kube/client/event_sink.h"
#include "kube/client/node_sources.h"
#include "lib/base/clock.h"
#include "lib/base/ip_address.h"
#include "net/policy/mesh_feed.h"

namespace skerry::policy {

class Enforcer {
 public:
  // What is referred to outlives it.
  struct Parts {
    std::string node, instance;
    bool has_conventional_veths = false;
    std::vector<IpRange> pod_ranges;  // of the cluster
    std::vector<IpAddress> dns;       // as pods call it
    client::NodeSources& sources;
    client::Client& uplink;
    client::EventSink& events;
    const Clock& clock;
    // Kept with the mirror, and in step with it. No value: it is deleted.
    std::function<std::vector<std::pair<std::string, std::string>>(const std::string& prefix)> load_notes;
    std::function<void(const std::string& key, std::optional<std::string> value)> save_note;
    std::string engine;   // "auto", "ebpf" or "nftables"
    std::string pin_dir;  // for eBPF; its own
    std::vector<IpRange> service_ranges{};
  };
  static std::unique_ptr<Enforcer> make(Parts parts);  // before the mirror starts
  virtual ~Enforcer() = default;

  virtual void start() = 0;                           // the mirror has read its disk
  virtual void network_is_up(uint16_t dns_port) = 0;  // the bridge is there
  virtual void look() = 0;                            // one of the mirror's collections has become fresh
  virtual void stop() = 0;

  // A pod has these addresses, and nothing of it runs. True: its rules are in force. False: ask again in a moment. An
  // Error tells why it must not start; ask again later.
  virtual Result<bool> admit(const Json& pod, const std::vector<std::string>& addresses) = 0;
  virtual void release(const std::string& uid) = 0;
  virtual std::string fault() const = 0;  // why the last write of the rules has failed, or empty

  virtual MeshFeed& mesh() = 0;

  // For who passes a TCP connection on from this node, and so past the rules of its pods. Never waits for long.
  // It is empty if the caller should ask again shortly.
  virtual std::optional<bool> allows_relayed(const IpAddress& client, const IpAddress& server, uint16_t port,
                                             bool is_open) const = 0;
};

}  // namespace skerry::policy
