#include "net/proxy/relay.h"

#include <netinet/in.h>

#include <set>

#include "kube/api/metrics.h"
#include "lib/base/ip_families.h"
#include "lib/base/log.h"

namespace skerry::proxy {
namespace {

constexpr size_t kMostDoors = 512, kMostRelayed = 1024;

}  // namespace

Relay::Relay(RelayOptions options, client::Client& uplink, Executor& executor)
    : options_(std::move(options)),
      uplink_(uplink),
      executor_(executor),
      doors_(kMostDoors),
      connections_(kMostRelayed),
      calls_("relay", *this, executor) {
  calls_.start();
}

Relay::~Relay() {
  if (loop_) loop_->stop();
  calls_.stop();
}

Status Relay::lead(const client::Key& key, const Json& service, std::vector<Frontend>& frontends) {
  const auto hold = connection_hold(service);
  auto all = held_.lock();
  if (!hold && !all->contains(key)) return {};
  Held& held = (*all)[key];
  held.uid = json::str(service, {"metadata", "uid"});
  auto led = hold ? through_doors(key, held, frontends, *hold) : frontends;
  if (!hold || !led || held.entrances.empty()) {
    for (auto& [place, entrance] : held.entrances) entrance.door->close();
    all->erase(key);
  }
  frontends = TRY(std::move(led));
  return {};
}

Result<std::vector<Frontend>> Relay::through_doors(const client::Key& key, Held& held, std::vector<Frontend> frontends,
                                                   milliseconds hold) {
  std::set<Place> used;
  for (Frontend& f : frontends) {
    const IpAddress* own = of_family(options_.addresses, f.ip);
    const IpRange* pods = of_family(options_.pods, f.ip);
    if (f.protocol != IPPROTO_TCP || own == nullptr || pods == nullptr) continue;
    for (const bool is_inside : {false, true}) {
      if (is_inside && !f.keep_source) break;
      std::vector<Backend>& backends = is_inside ? f.inside : f.backends;
      // It is the node that connects: who writes endpoints must not reach through it what only the node does.
      for (const Backend& b : backends)
        if (!pods->contains(b.ip) || b.ip == *own)
          return Error(Reason::kForbidden, b.ip.str() + " is not a pod's own address");
      const Place place{f.kind, f.ip, f.port, is_inside};
      if (!held.entrances.contains(place)) held.entrances.emplace(place, TRY(open_entrance(key, held, *own)));
      used.insert(place);
      Door& door = *held.entrances.at(place).door;
      door.set(std::exchange(backends, {{*own, door.port()}}), f.affinity_s > 0, hold);
    }
    f.affinity_s = 0;
  }
  for (auto& [place, entrance] : held.entrances)
    if (!used.contains(place)) entrance.door->close();
  std::erase_if(held.entrances, [&](auto& entry) { return !used.contains(entry.first); });
  return frontends;
}

Result<Relay::Entrance> Relay::open_entrance(const client::Key& key, const Held& held, const IpAddress& address) {
  const std::string ns = api::split_key(key).first;
  auto room = doors_.take(ns, 1);
  if (!room) return Error(Reason::kTooManyRequests, "too many ports of its namespace hold connections");
  if (!loop_) {
    auto loop = std::make_shared<http::EventLoop>();
    TRY(loop->start());
    loop_ = std::move(loop);
  }
  Door::Parts parts{loop_,
                    executor_,
                    held.visits,
                    [this, ns] { return connections_.take(ns, 1); },
                    [this, key] { calls_.enqueue(key); },
                    options_.may_reach};
  auto door = TRY(Door::open(address, std::move(parts)));
  return Entrance{std::move(door), std::move(*room)};
}

Json Relay::connections() const {
  Json report = Json::object();
  auto all = held_.lock();
  for (const auto& [key, held] : *all) {
    report[key]["open"] = held.visits->open.load();
    if (const MonoTime end = held.visits->last_end; end != MonoTime::min())
      report[key]["idleMs"] = std::chrono::floor<milliseconds>(executor_.clock().mono() - end).count();
  }
  return report;
}

Result<client::Outcome> Relay::reconcile(const client::Key& key) {
  std::string uid;
  client::Outcome outcome;
  {
    auto all = held_.lock();
    const auto found = all->find(key);
    if (found == all->end()) return outcome;
    Held& held = found->second;
    const MonoTime now = executor_.clock().mono();
    if (now < held.next_call) return client::Outcome{std::chrono::ceil<milliseconds>(held.next_call - now)};
    if (held.visits->without_backend == 0) return held.again.reset(), outcome;
    uid = held.uid;
    outcome.requeue_after = held.again.next();
    held.next_call = now + outcome.requeue_after;
  }
  tell(key, uid);
  return outcome;
}

// Not by an EventRecorder, which holds back what is said often. Each node has one event for a Service.
void Relay::tell(const client::Key& key, const std::string& uid) {
  const auto [ns, service] = api::split_key(key);
  const std::string name = service + ".waits-" + std::to_string(std::hash<std::string>()(options_.node));
  const std::string now = format_rfc3339(executor_.clock().now());
  const Json event = {{"metadata", {{"name", name}}},
                      {"involvedObject",
                       {{"apiVersion", "v1"}, {"kind", "Service"}, {"namespace", ns}, {"name", service}, {"uid", uid}}},
                      {"source", {{"component", "service-proxy"}, {"host", options_.node}}},
                      {"type", "Normal"},
                      {"reason", api::kConnectionWaits},
                      {"message", "A connection waits for a pod to become ready"},
                      {"firstTimestamp", now},
                      {"lastTimestamp", now},
                      {"count", 1}};
  const Absence waits;
  auto told = uplink_.patch(api::kEvents, ns, name, api::PatchType::kMerge, event);
  if (!told && told.error().is(Reason::kNotFound)) told = uplink_.create(api::kEvents, ns, event);
  if (!told)
    LOG_WARN("proxy",
             "connections wait for " << key << ", and reporting that to the server failed: " << told.error().message);
}

}  // namespace skerry::proxy
