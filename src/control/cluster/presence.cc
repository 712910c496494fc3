#include "control/cluster/presence.h"

#include <algorithm>
#include <utility>

#include "control/cluster/registered_servers.h"
#include "lib/base/log.h"

namespace skerry::app {
namespace {
constexpr milliseconds kPresenceRound{1000}, kPresenceRoundAlone{200};
}

Presence::Presence(store::Store& store, const Clock& clock, KnownServer self, Handlers handlers)
    : store_(store), handlers_(std::move(handlers)), self_(std::move(self)), executor_(1, clock, "presence") {}

void Presence::start() {
  if (const auto heard = listen(); !heard)
    LOG_WARN("server", "cannot read the list of servers: " << heard.error().message);
  executor_.post([this] { round(); });
}

void Presence::round() {
  const std::string disk_fault = handlers_.disk_fault && servers().size() > 1 ? handlers_.disk_fault() : "";
  self_.lock()->disk_fault = disk_fault;
  const Status current = store_.barrier();
  self_.lock()->leads = store_.role() == store::Role::kLeads;
  handlers_.majority(current.has_value());
  in_touch_ = current.has_value();
  if (std::exchange(missed_, !current) != !current) {
    if (current) LOG_INFO("server", "this server has reached the majority again");
    else
      LOG_WARN("server", "this server cannot accept writes and sends its clients to the other servers: "
                             << current.error().message);
  }
  if (current) {
    const auto heard = listen();
    if (const Status said = heard ? speak(*heard) : heard.error(); !said)
      LOG_DEBUG("server", "cannot write this server's heartbeat: " << said.error().message);
  }
  executor_.post_after(current ? kPresenceRound : kPresenceRoundAlone, [this] { round(); });
}

Result<std::vector<store::Value>> Presence::listen() {
  std::vector<store::Value> values = TRY(store_.read(KnownServer::kPrefix)).values;
  const KnownServer self = *self_.lock();
  roll_call_.take(values, [&](const KnownServer& server) {
    if (!handlers_.has_member) return false;
    return server.member == self.member ? server.key() != self.key() : !handlers_.has_member(server.member);
  });
  std::vector<KnownServer> now = roll_call_.servers();
  // It knows best of itself, also before it has been heard.
  std::erase_if(now, [&](const KnownServer& server) { return server.key() == self.key(); });
  if (!self.url().empty())
    now.insert(std::ranges::find_if(now, [&](const KnownServer& server) { return server.key() > self.key(); }), self);
  if (!handlers_.has_member) *missing_.lock() = find_missing_servers(values, now);
  if (std::exchange(*servers_.lock(), now) != now) handlers_.changed(now);
  return values;
}

Status Presence::speak(const std::vector<store::Value>& heard) {
  const KnownServer self = *self_.lock();
  if (self.url().empty()) return {};
  const auto own = std::ranges::find(heard, self.key(), &store::Value::key);
  store::Transaction t;
  t.operations = roll_call_.to_forget();
  std::erase_if(t.operations, [&](const store::Operation& deletion) { return deletion.key == self.key(); });
  if (!handlers_.has_member)
    for (store::Operation& change : plan_registration(heard, self)) t.operations.push_back(std::move(change));
  t.is_volatile = t.operations.empty() && own != heard.end() && own->value && *own->value == self.value();
  t.deletes = true;  // also in a full store
  t.operations.push_back(
      {store::Operation::Kind::kPut, self.key(), make_bytes(self.value()), own == heard.end() ? 0 : own->revision});
  TRY(store_.commit(std::move(t)));
  return {};
}

Status Presence::remove_server(const std::string& name) {
  const store::Page stored = TRY(store_.read(KnownServer::kPrefix));
  store::Transaction removal;
  removal.operations = TRY(plan_server_removal(stored.values, servers(), name));
  removal.deletes = true;
  TRY(store_.commit(std::move(removal)));
  return {};
}

}  // namespace skerry::app
