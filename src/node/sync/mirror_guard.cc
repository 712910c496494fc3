#include "node/sync/mirror_guard.h"

#include <vector>

#include "kube/api/epoch_check.h"
#include "lib/base/log.h"

namespace skerry::agent {
namespace {

constexpr auto kAskAgain = std::chrono::hours(1);
constexpr int64_t kSaveEvery = 1000;  // revisions

std::string epoch_id(const Acquaintance& state) { return state.epoch.substr(0, state.epoch.find('.')); }

// A server may lose these in any crash.
bool has_heartbeats(const api::Gvr& gvr) { return gvr == api::kNodes || gvr == api::kLeases; }

// Keeps a watch' events until it is known whose they are.
struct Gate {
  explicit Gate(api::WatchHandler handler) : to(std::move(handler)) {}
  Mutex mutex;
  const api::WatchHandler to;
  bool open = false, ended = false;
  std::vector<api::WatchEvent> held;

  void take(std::span<const api::WatchEvent> events) {
    std::lock_guard l(mutex);
    if (open) to(events);
    else if (events.empty()) ended = true;
    else held.insert(held.end(), events.begin(), events.end());
  }
  void let_through() {
    std::lock_guard l(mutex);
    open = true;
    if (!held.empty()) to(held);
    held = {};
    if (ended) to({});
  }
};

}  // namespace

Likeness compare(const Acquaintance& known, const Acquaintance& server) {
  if (known.cluster.empty()) return Likeness::kSame;
  if (known.cluster != server.cluster) return Likeness::kOtherCluster;
  return server.lacks_writes || server.revision < known.revision ? Likeness::kOlderState : Likeness::kSame;
}

std::string acceptance(const Acquaintance& known, const Acquaintance& server) {
  return known.cluster == server.cluster ? server.cluster + "@" + std::to_string(known.revision) : server.cluster;
}

void MirrorGuard::saw(int64_t revision) {
  int64_t before = seen_;
  while (before < revision && !seen_.compare_exchange_weak(before, revision)) {
  }
}

void MirrorGuard::save() {
  std::lock_guard l(turn_);
  const Acquaintance saved = *record_.lock();
  if (saved.cluster.empty() || told_.why != Likeness::kSame || saved.revision == seen_) return;
  save_record();
}

void MirrorGuard::save_record() {
  auto record = record_.lock();
  record->revision = seen_;
  parts_.save(*record);
}

void MirrorGuard::saw_write(int64_t revision) {
  auto record = record_.lock();
  if (revision <= record->last_write) return;
  record->last_write = revision;
  if (!record->epoch.empty() && parts_.save_deferred) parts_.save_deferred(*record);
}

Result<api::Response> MirrorGuard::send(api::Request request) {
  const bool lists = request.verb == api::Verb::kList, is_durable = !has_heartbeats(request.gvr);
  auto response = parts_.uplink.send(std::move(request));
  if (!response) doubtful_ = true;
  if (response && lists) TRY(verify());
  if (response && response->list && is_durable)
    for (const api::ObjectPtr& object : response->list->items) saw_write(object->meta().revision);
  return response;
}

Result<std::unique_ptr<api::Watch>> MirrorGuard::watch(api::Request request, api::WatchHandler handler) {
  if (likeness_ != Likeness::kSame) TRY(verify());  // before it sends all it has, again and again
  const std::string subject = request.gvr.group_resource() + "/" + request.ns + "/" + request.options.field_selector;
  const bool lists = request.options.send_initial_events || request.options.resource_version.empty() ||
                     request.options.resource_version == "0";
  const bool is_durable = !has_heartbeats(request.gvr);
  auto gate =
      std::make_shared<Gate>([this, is_durable, to = std::move(handler)](std::span<const api::WatchEvent> events) {
        if (events.empty() || events.back().type == api::EventType::kError) doubtful_ = true;
        for (auto& event : events) {
          if (event.type == api::EventType::kError) continue;
          saw(event.object->meta().revision);
          if (is_durable && event.type != api::EventType::kBookmark) saw_write(event.object->meta().revision);
        }
        to(events);
      });
  auto watch =
      parts_.uplink.watch(std::move(request), [gate](std::span<const api::WatchEvent> events) { gate->take(events); });
  if (!watch) {
    doubtful_ = true;
    return watch;
  }
  bool ask = lists;
  if (!ask) {
    std::lock_guard l(turn_);
    ask = doubtful_ || !answer_ || parts_.clock.mono() - asked_at_ > kAskAgain;
  }
  if (ask) TRY(verify());
  {
    std::lock_guard l(turn_);
    if (relisted_ && relisted_->insert(subject).second && !lists)
      return Error(Reason::kExpired, "the revision belongs to a state that this node has given up");
  }
  gate->let_through();
  return watch;
}

// One answer serves all who asked before the question was sent.
Status MirrorGuard::verify() {
  const uint64_t mine = ++asked_;
  std::lock_guard l(turn_);
  if (covered_ >= mine) return answer_;
  const uint64_t covers = asked_;
  doubtful_ = false;
  answer_ = ask();
  if (!answer_) doubtful_ = true;
  covered_ = covers;
  asked_at_ = parts_.clock.mono();
  return answer_;
}

Status MirrorGuard::ask() {
  Acquaintance known = *record_.lock();
  known.revision = seen_;  // before the question: the answer may not be older
  Acquaintance server = TRY(this->server(known));
  if (server.epoch.empty()) server.lacks_writes = !known.lacking_epoch.empty();  // No answer changes no verdict.
  if (server.lacks_writes && known.lacking_epoch.empty()) {
    record_.lock()->lacking_epoch = epoch_id(server);
    save_record();
  }
  const Likeness likeness = compare(known, server);
  if (likeness != Likeness::kSame) {
    const std::string token = acceptance(known, server);
    if (!accepted(token)) {
      const std::string what =
          likeness == Likeness::kOtherCluster ? "the server belongs to another cluster (" + server.cluster +
                                                    ") than this node's pods (" + known.cluster + ")"
          : server.lacks_writes
              ? "the server's state is older than what this node has seen of it, as after a start from a disk image"
              : "the server's state is older (revision " + std::to_string(server.revision) +
                    ") than what this node has seen of it (" + std::to_string(known.revision) + ")";
      tell({likeness, what +
                          ": the node keeps its pods and their data, and starts no new pods. To accept the server's "
                          "state, which may delete them: kubectl annotate --overwrite node " +
                          parts_.node_name + " " + kAcceptAnnotation + "=" + token});
      return Error(Reason::kServiceUnavailable, what);
    }
    LOG_WARN("mirror", "this node serves cluster " << server.cluster << " at revision " << server.revision
                                                   << " from now on, as its annotation requests");
    seen_ = server.revision;
    record_.lock()->last_write = 0;
    relisted_.emplace();
  }
  bool is_due = known.cluster != server.cluster || likeness != Likeness::kSame || epoch_id(known) != epoch_id(server) ||
                !known.lacking_epoch.empty();
  saw(server.revision);
  {
    auto record = record_.lock();
    record->cluster = server.cluster;
    record->epoch = server.epoch;
    record->lacking_epoch.clear();
    is_due |= seen_ - record->revision >= kSaveEvery;
  }
  if (is_due) save_record();
  tell({});
  return {};
}

Result<Acquaintance> MirrorGuard::server(const Acquaintance& known) {
  api::Options options;
  options.field_selector = "metadata.name=kube-system";
  options.label_selector = std::string(api::epoch_check::kSelector) +
                           (known.epoch.empty() ? "0" : known.epoch + "." + std::to_string(known.last_write));
  for (const std::string& term : {known.cluster, known.lacking_epoch})
    if (!known.epoch.empty() && !term.empty())
      options.label_selector += "," + std::string(api::epoch_check::kSelector) + term;
  api::List list = TRY(parts_.uplink.list(api::kNamespaces, "", options));
  if (list.revision < seen_) {
    // A watch tells of a write a moment before lists of other kinds count it. Asked for it by name, a server that has
    // this revision waits for it.
    options.resource_version = std::to_string(seen_);
    if (auto later = parts_.uplink.list(api::kNamespaces, "", options)) list = std::move(*later);
  }
  if (list.items.size() != 1) return Error(Reason::kServiceUnavailable, "the server has no namespace kube-system yet");
  const Json system = list.items[0]->json();
  const Json& answer = json::find(system, {"metadata", "annotations"});
  return Acquaintance{list.items[0]->meta().uid, list.revision, json::str(answer, api::epoch_check::kEpoch), 0,
                      answer.contains(api::epoch_check::kLacksWrites)};
}

bool MirrorGuard::accepted(const std::string& token) {
  auto node = parts_.uplink.get(api::kNodes, "", parts_.node_name);
  return node && json::str((*node)->json(), {"metadata", "annotations", kAcceptAnnotation}) == token;
}

void MirrorGuard::tell(Estrangement now) {
  if (std::exchange(has_told_, true) && now == told_) return;
  if (now.why != Likeness::kSame) LOG_WARN("mirror", now.message);
  likeness_ = now.why;
  told_ = std::move(now);
  parts_.tell(told_);
}

}  // namespace skerry::agent
