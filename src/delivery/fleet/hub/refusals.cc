#include "delivery/fleet/hub/refusals.h"

#include "delivery/fleet/protocol/frames.h"

namespace skerry::fleet {
namespace {

constexpr size_t kMaxRefusals = 100, kShownRefusals = 10;
constexpr seconds kRefusalLifetime = 12 * kHeartbeat;  // A refused site tries again sooner.

}  // namespace

void Refusals::note(const std::string& site, const std::string& key_hash, const std::string& address,
                    const Status& admitted) {
  auto refusals = by_site_.lock();
  const auto known = refusals->find(site);
  if (admitted && known != refusals->end() && known->second.key_hash == key_hash) refusals->erase(known);
  if (admitted || (!admitted.error().is(Reason::kUnauthorized) && !admitted.error().is(Reason::kForbidden))) return;
  const MonoTime now = clock_.mono();
  std::erase_if(*refusals, [&](const auto& entry) { return entry.first == site || now > entry.second.expires; });
  if (refusals->size() < kMaxRefusals)
    (*refusals)[site] = {key_hash, address, admitted.error(), now + kRefusalLifetime};
}

std::map<std::string, Refusals::Refusal> Refusals::current() const {
  std::map<std::string, Refusal> refusals = *by_site_.lock();
  std::erase_if(refusals, [&](const auto& entry) { return clock_.mono() > entry.second.expires; });
  return refusals;
}

std::vector<std::string> Refusals::unregistered() const {
  std::vector<std::string> names;
  for (const auto& [site, refusal] : current())
    if (refusal.error.is(Reason::kUnauthorized)) names.push_back(site);
  return names;
}

std::vector<std::string> Refusals::notes() const {
  const auto refusals = current();
  std::vector<std::string> lines;
  for (const auto& [site, refusal] : refusals)
    if (lines.size() < kShownRefusals)
      lines.push_back("a machine at " + refusal.address + " was refused as the site " + site + ": " +
                      refusal.error.message);
  if (refusals.size() > lines.size())
    lines.push_back("further refused sites: " + std::to_string(refusals.size() - lines.size()));
  return lines;
}

}  // namespace skerry::fleet
