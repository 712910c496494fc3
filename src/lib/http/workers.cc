#include "lib/http/workers.h"

#include <algorithm>
#include <utility>

namespace skerry::http {

void Workers::run(const Party& party, Job job) {
  const Changing changing(*this);
  groups_[party.grouped()].waiting.emplace(party.name,
                                           Waiting{party.essential, std::make_shared<const Job>(std::move(job))});
}

Workers::Changing::~Changing() {
  auto started = workers.start_what_may();
  lock.unlock();
  for (std::shared_ptr<Place>& place : started)
    workers.pool_.post([place = std::move(place)] {
      const Ended ended{place->workers_, *place};
      const AtWork here(*place);
      (*place->job_)(*place);
    });
}

bool Workers::has_room_in(const Line& line) const {
  const std::string &group = line.party.grouped(), &party = line.party.name;
  std::lock_guard lock(mutex_);
  const auto others = groups_.find(group);
  return (others == groups_.end() || !others->second.waiting.contains(party)) &&
         may_run(group, party, line.party.essential);
}

bool Workers::busy() const {
  std::lock_guard lock(mutex_);
  return started_ >= threads_;  // while one is free, who waits has all he may have
}

Turn Workers::Place::move(const Line& line) {
  const std::string &group = line.party.grouped(), &party = line.party.name;
  if (group == group_ && party == party_) return Turn::kNow;
  const Changing changing(workers_);
  workers_.lines_[group] = line.at_once;
  const auto others = workers_.groups_.find(group);
  const size_t before = others == workers_.groups_.end() ? 0 : others->second.waiting.count(party);
  // Nobody overtakes those of his own party.
  if (before == 0 && workers_.may_run(group, party, line.party.essential)) {
    workers_.end(group_, party_);
    workers_.begin(group, party);
    group_ = group;
    party_ = party;
    in_line_ = true;
    return Turn::kNow;
  }
  if (before >= line.waiting_each) return Turn::kRefused;
  workers_.groups_[group].waiting.emplace(party, Waiting{line.party.essential, job_});
  return Turn::kLater;
}

bool Workers::Place::leave() {
  away_ = workers_.away_.take(in_line_ ? party_ : group_, 1,
                              essential_ ? FairShares::Claim::kAll : FairShares::Claim::kShare);
  if (!away_) return false;
  const Changing changing(workers_);
  workers_.end(group_, party_);
  --workers_.started_;
  return true;
}

// At once: what is left to do is short, and others wait for it.
void Workers::Place::come_back() {
  away_.reset();
  std::lock_guard lock(workers_.mutex_);
  workers_.begin(group_, party_);
  ++workers_.started_;
}

std::vector<std::shared_ptr<Workers::Place>> Workers::start_what_may() {
  std::vector<std::shared_ptr<Place>> started;
  while (started_ < threads_) {
    const auto turn = next_turn();
    if (turn == groups_.end()) break;
    auto& [name, group] = *turn;
    const auto next = next_of(name, group);
    last_ = name;
    group.last = next->first;
    begin(name, next->first);
    ++started_;
    std::shared_ptr<Place> place(new Place(*this, name, next->first, next->second.job));
    place->essential_ = next->second.essential;
    place->in_line_ = lines_.contains(name);
    started.push_back(std::move(place));
    group.waiting.erase(next);
    if (group.waiting.empty()) groups_.erase(turn);
  }
  return started;
}

Workers::Groups::iterator Workers::next_turn() {
  auto may = [this](Groups::value_type& group) {
    return next_of(group.first, group.second) != group.second.waiting.end();
  };
  // First the groups behind the last one, then from the beginning.
  const auto behind = groups_.upper_bound(last_);
  if (auto at = std::find_if(behind, groups_.end(), may); at != groups_.end()) return at;
  const auto at = std::find_if(groups_.begin(), behind, may);
  return at == behind ? groups_.end() : at;
}

std::multimap<std::string, Workers::Waiting>::iterator Workers::next_of(const std::string& name, Group& group) {
  auto& waiting = group.waiting;
  if (const auto running = running_.find(name); running != running_.end()) {
    const auto line = lines_.find(name);
    const bool full = running->second.all >= (line == lines_.end() ? each_ : line->second);
    if (full) return line == lines_.end() && waiting.begin()->second.essential ? waiting.begin() : waiting.end();
  }
  const auto behind = waiting.upper_bound(group.last);
  // Party by party: only a few can have all that one may have.
  for (auto at = behind; at != waiting.end(); at = waiting.upper_bound(at->first))
    if (may_run(name, at->first, at->second.essential)) return at;
  for (auto at = waiting.begin(); at != behind && at != waiting.end(); at = waiting.upper_bound(at->first))
    if (may_run(name, at->first, at->second.essential)) return at;
  return waiting.end();
}

bool Workers::may_run(const std::string& group, const std::string& party, bool essential) const {
  const auto running = running_.find(group);
  if (running == running_.end()) return true;
  const auto line = lines_.find(group);
  if (line == lines_.end()) return essential || running->second.all < each_;
  if (running->second.all >= line->second) return false;
  const auto own = running->second.by_party.find(party);
  return essential || own == running->second.by_party.end() || own->second < each_;
}

void Workers::begin(const std::string& group, const std::string& party) {
  Running& running = running_[group];
  ++running.all;
  ++running.by_party[party];
}

void Workers::end(const std::string& group, const std::string& party) {
  const auto running = running_.find(group);
  const auto own = running->second.by_party.find(party);
  if (--own->second == 0) running->second.by_party.erase(own);
  if (--running->second.all == 0) running_.erase(running);
}

Workers::KeptSeat::KeptSeat(Place& place) : place_(place.shared_from_this()) {
  place.is_kept_ = true;
  const std::lock_guard lock(place.workers_.mutex_);
  ++place.workers_.kept_;
}

Workers::KeptSeat::~KeptSeat() {
  Workers& workers = place_->workers_;
  {
    const Changing changing(workers);
    workers.end(place_->group_, place_->party_);
    --workers.started_;
    if (runs_again_)
      workers.groups_[place_->group_].waiting.emplace(place_->party_, Waiting{place_->essential_, place_->job_});
  }
  const std::lock_guard lock(workers.mutex_);  // last, because stop() may return afterwards
  if (--workers.kept_ == 0) workers.none_kept_.notify_all();
}

Workers::Ended::~Ended() {
  if (place.is_kept_) return;
  const Changing changing(workers);
  workers.end(place.group_, place.party_);
  --workers.started_;
}

void Workers::stop() {
  pool_.stop();
  Groups dropped;
  std::unique_lock lock(mutex_);
  none_kept_.wait(lock, [this] { return kept_ == 0; });
  dropped.swap(groups_);
}

}  // namespace skerry::http
