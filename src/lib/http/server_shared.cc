#include "lib/http/server_shared.h"

#include <algorithm>
#include <utility>

#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/http/connection.h"

namespace skerry::http {
namespace {

constexpr std::chrono::minutes kWordEvery{1};
constexpr long kMostWaitingTwice = 2048;  // places in queues: one stays behind when the other has had its turn

}  // namespace

Party party_from(std::string_view remote) {
  remote = remote.substr(0, remote.rfind(':'));
  if (remote.starts_with('[') && remote.ends_with(']')) remote = remote.substr(1, remote.size() - 2);
  return party_at(remote);
}

Party ServerShared::party_of(const PeerCertificate& peer, std::string_view remote) const {
  auto known = options.known(peer);
  return known ? std::move(*known) : party_from(remote);
}

void ServerShared::work(const Party& party, const Request& request, Workers::Job job) {
  const bool urgent = workers->busy() && (party.essential || (options.urgent && options.urgent(request)));
  if (urgent) {
    if (!urgent_workers->busy() || waiting_twice.use_count() > kMostWaitingTwice)
      return urgent_workers->run(party, std::move(job));
    // The threads for what is urgent are few, so who finds them busy, too, takes the first that is free of either kind.
    job = [rest = std::make_shared<Guarded<Workers::Job>>(std::move(job)), mine = Workers::Job(),
           counted = waiting_twice](Workers::Place& place) mutable {
      if (!mine) mine = std::exchange(*rest->lock(), nullptr);  // a job that has changed its line is run again
      if (mine) mine(place);
    };
    urgent_workers->run(party, job);
  }
  // The loop sends answers as they come. A request keeps its seat while the loop is behind, so that a flood waits where
  // parties take turns, and not in front of everybody's answers. Thousands of nodes would use up the seats in that way.
  if (party.essential) return workers->run(party, std::move(job));
  workers->run(party, [loop = loop, job = std::move(job)](Workers::Place& place) {
    job(place);
    loop->let_catch_up();
  });
}

void ServerShared::count_waiting(size_t& counted, size_t bytes) {
  const bool more = bytes > counted;
  waiting_bytes += bytes - counted;
  counted = bytes;
  if ((more || relief_missed) && waiting_bytes > options.max_waiting_bytes) relieve();
}

std::pair<std::string, std::string> ServerShared::error_body(int status, std::string_view message) const {
  if (options.error_body) return options.error_body(status, message);
  return {"text/plain; charset=utf-8", std::string(message) + "\n"};
}

bool ServerShared::make_room() {
  // Some at once, as looking through all of them for every new one would take too long.
  const size_t some = std::min(open.size(), options.max_connections / 16 + 1);
  std::vector<Share> shares;
  for (Connection* connection : open) shares.push_back(connection->share_of_places());
  return cut(std::move(shares), open.size() - some - 1, "there were too many") > 0;
}

void ServerShared::make_up() {
  relief_due = false;
  if (relief_missed && waiting_bytes > options.max_waiting_bytes) relieve();
}

void ServerShared::relieve() {
  const MonoTime started = std::chrono::steady_clock::now();
  relief_missed = started < next_relief;
  if (relief_missed) {
    if (listener && !std::exchange(relief_due, true))
      loop->set_deadline(*listener, loop->now() + std::chrono::seconds(1));
    return;
  }
  std::vector<Share> shares;
  for (Connection* connection : open) connection->add_shares_of_bytes(shares);
  cut(std::move(shares), options.max_waiting_bytes, "too much waited for slow clients");
  const MonoTime ended = std::chrono::steady_clock::now();
  next_relief = ended + 10 * (ended - started);  // where much is shared this finds nothing to do, again and again
}

size_t ServerShared::cut(std::vector<Share> shares, size_t max, std::string_view why) {
  std::erase_if(shares, [](const Share& share) { return share.holder.holds == 0; });
  std::vector<Holder> holders;
  holders.reserve(shares.size());
  for (Share& share : shares) holders.push_back(std::move(share.holder));
  const auto chosen = choose_to_cut(holders, max);
  for (size_t i : chosen) shares[i].whose->cut();
  cut_off += chosen.size();
  if (!chosen.empty() && loop->now() >= next_word) {  // under attack it would fill the log
    LOG_WARN("http", "connections cut off, as " << why << "; most were of " << holders[chosen[0]].party.name);
    next_word = loop->now() + kWordEvery;
  }
  return chosen.size();
}

}  // namespace skerry::http
