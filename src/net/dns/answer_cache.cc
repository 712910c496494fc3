#include "net/dns/answer_cache.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::dns {
namespace {

constexpr size_t kLargestCached = 8192;
constexpr uint32_t kDenialWithoutSoaTtl = 5;  // as routers at home send them

uint32_t lifetime_s(const Answer& a) {
  uint32_t least = a.answers.empty() ? kDenialWithoutSoaTtl : AnswerCache::kLongestTtl;
  for (const Record& r : a.authority)
    if (r.type == kSoa && r.data.size() >= 20) {
      uint32_t minimum = 0;  // its last field
      for (char c : r.data.substr(r.data.size() - 4)) minimum = minimum << 8 | static_cast<unsigned char>(c);
      least = std::min({minimum, r.ttl_s, AnswerCache::kLongestDenial});
    }
  for (const Record& r : a.answers) least = std::min(least, r.ttl_s);
  return least;
}

}  // namespace

void AnswerCache::erase(const std::string& key) {
  const auto it = entries_.find(key);
  if (it == entries_.end()) return;
  const auto entry = it->second;
  const auto client = clients_.find(entry->client);
  bytes_ -= entry->bytes();
  client->second.bytes -= entry->bytes();
  entries_.erase(it);
  client->second.entries.erase(entry);
  if (client->second.entries.empty()) clients_.erase(client);
}

void AnswerCache::put(const std::string& key, const Answer& answer, const IpAddress& client, MonoTime now) {
  erase(key);
  const uint32_t ttl_s = lifetime_s(answer);
  std::string packet = write_answer(Query(), answer, 65535);
  if (ttl_s == 0 || packet.size() > kLargestCached) return;
  add({key, std::move(packet), now + std::chrono::seconds(ttl_s), client});
}

void AnswerCache::add(Entry entry) {
  Client& own = clients_[entry.client];
  own.entries.push_front(std::move(entry));
  entries_[own.entries.front().key] = own.entries.begin();
  own.bytes += own.entries.front().bytes();
  bytes_ += own.entries.front().bytes();
  while (bytes_ > most_bytes_) {
    const auto most = std::ranges::max_element(clients_, {}, [](const auto& c) { return c.second.bytes; });
    erase(most->second.entries.back().key);
  }
}

std::optional<AnswerCache::Found> AnswerCache::get(const std::string& key, MonoTime now) {
  const auto it = entries_.find(key);
  if (it == entries_.end()) return std::nullopt;
  const Entry& entry = *it->second;
  std::optional<Response> kept = parse_response(entry.packet);
  if (!kept || now - entry.ends > kLongestStale) return std::nullopt;
  std::list<Entry>& order = clients_[entry.client].entries;
  order.splice(order.begin(), order, it->second);
  Found found{std::move(*kept), now >= entry.ends};
  const auto left_s = static_cast<uint32_t>(std::chrono::ceil<std::chrono::seconds>(entry.ends - now).count());
  for (auto* section : {&found.answer.answers, &found.answer.authority, &found.answer.additional})
    for (Record& r : *section) r.ttl_s = std::min(r.ttl_s, found.stale ? kStaleTtl : left_s);
  found.answer.authentic &= !found.stale;  // its signatures may have ended
  return found;
}

std::string AnswerCache::hand_over() const {
  std::string text;
  for (const auto& [ip, client] : clients_)
    for (auto entry = client.entries.rbegin(); entry != client.entries.rend(); ++entry) {
      const auto ends_s = std::chrono::floor<std::chrono::seconds>(entry->ends.time_since_epoch()).count();
      text += with_length(entry->key) + with_length(entry->packet) + with_length(std::to_string(ends_s)) +
              with_length(ip.bytes());
    }
  return text;
}

void AnswerCache::take_over(std::string_view text) {
  while (true) {
    std::string_view fields[4];
    for (std::string_view& field : fields) {
      const auto next = take_with_length(text);
      if (!next) return;
      field = *next;
    }
    const std::string key(fields[0]);
    const int64_t ends_s = parse_int(fields[2]).value_or(-1);
    if (ends_s >= 0 && ends_s < INT32_MAX && !entries_.contains(key))
      add({key, std::string(fields[1]), MonoTime(std::chrono::seconds(ends_s)), IpAddress::from_bytes(fields[3])});
  }
}

}  // namespace skerry::dns
