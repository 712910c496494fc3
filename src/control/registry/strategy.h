// Strategy: what is done to objects of a kind when they are written, where that takes the registry's own means
// (addresses, the clock, who asks). All else that is peculiar to a kind stands in its row (api::Resource).
#pragma once

#include <cstdint>
#include <string>

#include "control/registry/service_allocator.h"
#include "kube/api/request.h"
#include "kube/api/resource.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::registry {

struct StrategyContext {
  const Clock& clock;
  Random& random;
  const api::UserInfo& user;
  ServiceAllocator::Choice& services;
  std::vector<std::string>& warnings;
};

struct Strategy {
  Status (*prepare_create)(StrategyContext&, Json& object) = nullptr;
  Status (*prepare_update)(StrategyContext&, Json& object, const Json& old) = nullptr;
  void (*prepare_delete)(Json& object) = nullptr;  // once, when the deletion begins
  Status (*prepare_status)(StrategyContext&, Json& object, const Json& old) = nullptr;
};

// Of a collection ("deployments.apps"), which keeps it. Most kinds have none.
Strategy strategy_of(std::string_view collection);

// The functions of the table: strategy_*.cc.
Status prepare_pod(StrategyContext&, Json& pod);
Status prepare_pod_update(StrategyContext&, Json& pod, const Json& old);
Status prepare_pod_status(StrategyContext&, Json& pod, const Json& old);
Status prepare_job(StrategyContext&, Json& job);
Status prepare_devices(StrategyContext&, Json& slice);
Status prepare_devices_update(StrategyContext&, Json& slice, const Json& old);
Status prepare_service(StrategyContext&, Json& service);
Status prepare_service_update(StrategyContext&, Json& service, const Json& old);
Status prepare_namespace(StrategyContext&, Json& ns);
Status prepare_namespace_update(StrategyContext&, Json& ns, const Json& old);
Status prepare_node(StrategyContext&, Json& node);
Status prepare_node_update(StrategyContext&, Json& node, const Json& old);
Status prepare_limit_range(StrategyContext&, Json& range);
Status prepare_claim(StrategyContext&, Json& claim);
Status prepare_claim_update(StrategyContext&, Json& claim, const Json& old);
Status prepare_volume(StrategyContext&, Json& volume);
Status prepare_volume_status(StrategyContext&, Json& volume, const Json& old);
Status prepare_csr(StrategyContext&, Json& csr);
Status prepare_csr_update(StrategyContext&, Json& csr, const Json& old);
Status prepare_api_service(StrategyContext&, Json& service);
Status prepare_crd(StrategyContext&, Json& crd);
Status prepare_crd_update(StrategyContext&, Json& crd, const Json& old);
void prepare_crd_delete(Json& crd);

// A Namespace has finalizers in its spec, too.
bool waits_for_finalizers(const api::Resource& row, const Json& object);

// Writes that differ only in this are heartbeats: Lease renewals and node status times. They do not reach the disk at
// once.
bool is_heartbeat(const api::Resource& row, const Json& object, const Json& old);

// Gives a Namespace the label by which it is selected. Its defaults cannot where the request leaves the name out.
void label_with_name(Json& ns);

}  // namespace skerry::registry
