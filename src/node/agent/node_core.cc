#include "node/agent/node_core.h"

#include <cassert>
#include <cstdint>
#include <utility>

#include "node/common/files.h"
#include "node/sync/event_notes.h"
#include "node/sync/uplink/account.h"
#include "node/sync/uplink/held_back.h"

namespace skerry::agent {
namespace {

constexpr size_t kUplinkThreads = 4, kPodThreads = 8, kPullThreads = 3, kFeatureThreads = 2;
// Probes and hooks never queue, because any limit that they share lets one pod stall the others. Each container runs at
// most one attempt of each of its probes and hooks at a time, and those end with the container.
constexpr size_t kTaskThreads = SIZE_MAX / 2;

}  // namespace

Result<std::unique_ptr<NodeCore>> NodeCore::open(AgentOptions options, runtime::Runtime& runtime,
                                                 client::Client& uplink, const Clock& clock,
                                                 ComponentList& components) {
  TRY(make_directories(options.data_dir, 0700));
  TRY(make_directories(options.data_dir + "/pods", 0755));
  if (options.hostname.empty()) options.hostname = options.node_name;
  std::unique_ptr<NodeCore> core(new NodeCore(std::move(options), runtime, uplink, clock));
  TRY(core->create_parts());
  core->add_to(components);
  return core;
}

NodeCore::NodeCore(AgentOptions options, runtime::Runtime& runtime, client::Client& uplink, const Clock& clock)
    : options_(std::move(options)),
      runtime_(runtime),
      uplink_(uplink),
      clock_(clock),
      uplink_work_(kUplinkThreads, clock, "uplink"),
      pod_work_(kPodThreads, clock, "pods"),
      tasks_(kTaskThreads, clock, "tasks"),
      pulls_(kPullThreads, clock, "pulls"),
      feature_work_(kFeatureThreads, clock) {}

NodeCore::~NodeCore() { assert(!is_running_); }

Status NodeCore::create_parts() {
  store_ = TRY(MirrorStore::open(options_.data_dir + "/mirror.db", pod_work_));
  state_ = std::make_unique<NodeState>(*store_);
  mirror_ = std::make_unique<Mirror>(*store_, *state_, options_.node_name, uplink_, uplink_work_);
  if (options_.uplink_account && options_.uplink_account->terms().statuses_wait)
    held_back_ = std::make_unique<HeldBack>(uplink_, mirror_->source(api::kPods), options_.uplink_allowance);
  events_ = std::make_unique<NodeEvents>(deferrable_uplink(), uplink_work_, options_.node_name, event_notes(*state_));

  NodeFacts facts = gather_node_facts(options_);
  facts.abilities = runtime_.abilities();
  allocatable_ = facts.room;
  const auto record = [&events = *events_](const NodeEvent& event, milliseconds ago) {
    events.record_for_node(event.type, event.reason, event.message, ago);
  };
  status_ = std::make_unique<Node>(uplink_, runtime_, uplink_work_, options_, std::move(facts), record);
  return {};
}

void NodeCore::add_to(ComponentList& components) {
  // The last write follows everything that can change the state or use the uplink.
  components.add_stop("node state", [this] {
    store_->flush();
    if (options_.uplink_account) options_.uplink_account->keep(/*now=*/true);
    is_running_ = false;
  });
  components.add_stop("uplink executor", [this] { uplink_work_.stop(); });
  // The recorder sends on the executor above, and stores the last events of the executors below.
  components.add_stop("event recorder", [this] { events_->stop(); });
  components.add_stop("feature executor", [this] { feature_work_.stop(); });
  // This one also writes the node state, which must continue while a pull or a hook delays the stop.
  components.add_stop("pod executor", [this] { pod_work_.stop(); });
  components.add_stop("pull executor", [this] { pulls_.stop(); });
  components.add_stop("probe and hook executor", [this] { tasks_.stop(); });
  is_running_ = true;
}

}  // namespace skerry::agent
