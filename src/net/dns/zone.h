// Zone: the cluster's names, as the Kubernetes DNS specification 1.1.0 asks, from Services and EndpointSlices.
//
//   <service>.<ns>.svc.<zone>                    A, AAAA: cluster IPs, or the ready endpoints of a headless Service;
//   CNAME
//   _<port>._<proto>.<service>.<ns>.svc.<zone>   SRV
//   <endpoint>.<service>.<ns>.svc.<zone>         A, AAAA of one endpoint (its hostname, or its dashed address)
//   <a-b-c-d>.<ns>.pod.<zone>                    A, AAAA
//   <zone>, ns.dns.<zone>                        SOA, NS; the addresses of the cluster's DNS
//   dns-version.<zone>                           TXT
//   <node>                                       A, AAAA: the internal addresses of a node whose name has no dot
//   <d.c.b.a>.in-addr.arpa, <...>.ip6.arpa       PTR of cluster IPs, ready endpoints and nodes
//
// Fed by object handlers, kept as small records, not as objects. Thread-safe.
#pragma once

#include <map>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "kube/client/object_source.h"
#include "lib/base/ip_address.h"
#include "net/dns/message.h"

namespace skerry::dns {

// The address that a name below in-addr.arpa or ip6.arpa asks about; none for any other.
IpAddress reversed_address(std::string_view name);

class Zone {
 public:
  // "cluster.local", {"10.43.0.10"}, {"10.42.0.1"}. The last is where pods reach this node's ingress.
  explicit Zone(std::string domain, std::vector<std::string> own_addresses = {},
                std::vector<std::string> ingress_addresses = {});

  const std::string& domain() const { return domain_; }

  // Subscribes to both; before they are started.
  void follow(client::ObjectSource& services, client::ObjectSource& endpoint_slices);
  void set_service(const std::string& key, const Json* service);               // null: gone
  void set_slice(const std::string& key, const Json* endpoint_slice);          // null: gone
  void set_node(const std::string& name, std::vector<std::string> addresses);  // none: gone

  // The answer if the name is this zone's (also NXDOMAIN and empty answers); nothing if it must be asked upstream. Who
  // asks for the address of an external name gets also that of the name it stands for, as resolvers in pods do not ask
  // again: from the zone, or `goes_on_with` says what to ask upstream.
  std::optional<Answer> resolve(const Question& question) const;

  // The answer for a node's name, with or without dots; nothing for other names, and for other types than addresses.
  // A node chooses its own name, so resolve() leaves those with dots to the upstreams, which come first.
  std::optional<Answer> resolve_node(const Question& question) const;

 private:
  struct Port {
    std::string name, protocol;  // protocol lower case
    uint16_t number = 0;
  };
  struct Service {
    std::vector<std::string> ips;  // none: headless
    std::string external_name;
    bool headless = false, publish_not_ready = false;
    std::vector<Port> ports;
  };
  struct Endpoint {
    std::string ip, hostname;  // `ip` is a name in a slice of type FQDN
    bool ready = true;
  };
  struct Slice {
    std::string service;  // "ns/name"
    std::vector<Endpoint> endpoints;
    std::vector<Port> ports;
  };

  struct Target {          // an address behind a Service's name
    std::string name, ip;  // `name`: what an SRV record points to
    const std::vector<Port>* ports;
  };

  std::optional<Answer> find_node(const Question& question) const;
  std::optional<Answer> find(const Question& question) const;
  const Service* service_named(const std::string& key) const;
  Answer nothing() const;  // exists, but not with this type
  Answer no_such_name() const;
  Answer service_answer(const Question& q, const std::string& ns, const std::vector<std::string_view>& left) const;
  std::vector<Target> targets_of(const std::string& key, const Service& service, std::string_view endpoint) const;
  std::vector<std::string> names_of(const std::string& ip) const;
  std::string name_of(const std::string& key) const;
  std::string endpoint_label(const Endpoint& e) const;

  const std::string domain_;
  const std::vector<std::string> own_addresses_;
  const Service dns_service_, ingress_service_;  // stand in for the Services that k3s has
  mutable std::shared_mutex mutex_;              // guards all below
  std::map<std::string, Service> services_;
  std::map<std::string, Slice> slices_;
  std::map<std::string, std::vector<std::string>> nodes_;
  std::multimap<std::string, std::string> slices_of_;  // service key -> slice key
};

}  // namespace skerry::dns
