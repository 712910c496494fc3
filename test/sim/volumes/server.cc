#include "sim/volumes/server.h"

#include <utility>

namespace skerry::volume_sim {
namespace {

constexpr milliseconds kRequestTimeout{1000}, kLatestArrival{12'000};

std::string describe(const Record& record) {
  std::string text = "version " + std::to_string(record.version) + ", term " + std::to_string(record.term) +
                     ", lineage " + std::to_string(record.lineage) + ", primary '" + record.primary + "'" +
                     (record.attached ? " attached:" : ":");
  for (const Copy& copy : record.copies)
    text += " " + (copy.id.empty() ? copy.node : copy.id) + (copy.in_sync ? "=in-sync" : "") +
            (copy.syncing ? "=syncing" : "") + (copy.removing ? "=removing" : "") +
            (copy.problem.empty() ? "" : "=failed");
  return text;
}

}  // namespace

Duration Server::delay() { return world_.up_to(milliseconds(is_unreliable && world_.chance(30) ? 1500 : 20)); }

void Server::get(const Host& host, const Lifetime& caller, std::function<void(std::optional<Stored>)> answer) {
  ++requests;
  if (!is_reachable_from(host))
    return world_.after(kRequestTimeout, caller, [answer = std::move(answer)] { answer(std::nullopt); });
  const bool is_stale = is_unreliable && history_.size() > 2 && world_.chance(10);
  world_.after(delay(), caller, [answer = std::move(answer), stored = history_[history_.size() - (is_stale ? 2 : 1)]] {
    answer(stored);
  });
}

void Server::update(const Host& host, const Lifetime& caller, Stored change, std::function<void(bool)> answer) {
  ++requests;
  const bool is_lost = !is_reachable_from(host) || (is_unreliable && world_.chance(15));
  const bool is_late = !is_lost && arrives_late && arrives_late(change.record);
  const bool is_answered = !is_lost && !is_late && !(is_unreliable && world_.chance(30));
  Duration arrival = kLatestArrival;
  if (!is_late) arrival = !is_answered && world_.chance(50) ? world_.up_to(kLatestArrival) : delay();
  const auto succeeded = std::make_shared<bool>(false);
  if (!is_lost) {
    updates_in_flight_.insert(change.resource_version);
    world_.after(arrival, [this, &host, change = std::move(change), succeeded] {
      updates_in_flight_.erase(updates_in_flight_.find(change.resource_version));
      *succeeded = is_up && change.resource_version == history_.back().resource_version;
      if (*succeeded) store(host.name, change.record);
    });
  }
  world_.after(is_answered ? arrival + delay() : kRequestTimeout, caller,
               [&host, answer = std::move(answer), succeeded, is_answered] {
                 answer(is_answered && host.reaches_server && *succeeded);
               });
}

void Server::edit(const std::function<void(Record&)>& change) {
  Record next = record();
  change(next);
  if (next != record()) ++next.version;
  store("the server", std::move(next));
}

void Server::roll_back_to(Record older) {
  before_rollback_ = record();
  store("a rollback", std::move(older));
}

void Server::store(const std::string& author, Record record) {
  world_.log(author + " stores " + describe(record));
  if (const auto valid = api::replication::from_json(to_json(record)); !valid) world_.fail(valid.error().message);
  if (before_rollback_ && record.version > before_rollback_->version) before_rollback_.reset();
  history_.push_back({std::move(record), history_.size()});
  on_change();
}

}  // namespace skerry::volume_sim
