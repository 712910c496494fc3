// What a node answers without asking anybody: the administrator's hosts and rewrites, then the cluster's zone. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/dns_settings.h"
#include "net/dns/message.h"
#include "net/dns/zone.h"

namespace skerry::dns {

// Nothing: it has to be asked upstream. With `goes_on_with`: aliases, which lead to a name that has to.
std::optional<Answer> answer_locally(const Question& question, const api::DnsSettings& settings, const Zone& zone);

// Those of the longest stub domain that the name is in, or the upstreams. None: the machine's.
const std::vector<api::NameServer>& servers_for(std::string_view name, const api::DnsSettings& settings);

// A pod's resolver appends the host's search domains to a name before it tries the name itself. musl gives up, and
// glibc waits, if such a query is not denied, so names that need no uplink would fail with the uplink.
enum class SearchExpansion {
  kNone,
  kOfClusterName,  // a full name of the cluster plus a search domain: denied at once
  kOfLocalName,    // another name that resolves without the host's servers: denied unless they answer promptly
};
SearchExpansion classify_expansion(std::string_view name, const std::vector<std::string>& search_domains,
                                   const api::DnsSettings& settings, const Zone& zone);

// A node's name with dots is answered only if the upstreams deny it, or there are none: a node chooses its own name,
// and must not be able to take a public one.
struct NodeFallback {
  Answer answer;
  bool is_private = false;  // no public DNS has such a name, so the answer also applies while the upstreams are silent
};
std::optional<NodeFallback> node_fallback(const Question& question, const std::vector<std::string>& search_domains,
                                          const Zone& zone);

}  // namespace skerry::dns
