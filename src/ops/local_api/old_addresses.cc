#include "ops/local_api/old_addresses.h"

#include <algorithm>
#include <tuple>

#include "control/controllers/deployment_plan.h"
#include "control/controllers/revisions.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::onsite {
namespace {

// Empty unless it has some of the pod network.
std::string addresses_of(const Json& pod) {
  if (json::boolean(pod, {"spec", "hostNetwork"}) || api::is_pod_terminal(pod)) return "";
  std::vector<std::string> all;
  for (const Json& entry : json::list_of(json::find(pod, "status"), "podIPs")) all.push_back(json::str(entry, "ip"));
  return join(all, ",");
}

// The same for pods that neither Services nor policies tell apart, of whichever revision. Only those of Deployments and
// DaemonSets stand in for one another under another name.
std::string kin_of(const Json& pod) {
  const api::Meta meta = api::parse_meta(pod);
  const api::OwnerReference* owner = meta.controller();
  std::string kin = meta.ns + "/";
  if (owner != nullptr && owner->kind == "DaemonSet") kin += "DaemonSet/" + owner->name;
  else if (owner != nullptr && owner->kind == "ReplicaSet" && api::find_label(meta.labels, controllers::kHashLabel))
    kin += "Deployment/" + owner->name.substr(0, owner->name.rfind('-'));
  else kin += meta.name;
  for (const auto& [key, value] : meta.labels)
    if (key != controllers::kHashLabel && key != controllers::kRevisionHash) kin += " " + key + "=" + value;
  return kin;
}

// A pod with a label more is still in each Service that the other was in.
bool can_answer_for(const std::string& kin, const std::string& old) {
  const auto has = split(kin, ' ');
  return std::ranges::all_of(split(old, ' '), [&](std::string_view word) { return std::ranges::count(has, word) > 0; });
}

bool overlap(const std::string& these, const std::string& those) {
  const auto a = split(these, ','), b = split(those, ',');
  return std::ranges::find_first_of(a, b) != a.end();
}

struct Candidate {
  std::string uid, kin, addresses;
  bool ready;
  int load;  // how many addresses that others use lead to it
};

void choose_pod(const std::string& addresses, OldAddress& old, std::vector<Candidate>& candidates) {
  const auto rank = [&](const Candidate& c) { return std::tuple(c.ready, c.addresses == addresses, -c.load); };
  Candidate* best = nullptr;
  for (Candidate& c : candidates) {
    const bool fits = can_answer_for(c.kin, old.kin);
    // A status is a claim: it takes nothing from a stranger.
    if (!fits && overlap(c.addresses, addresses)) return old.pod.clear();
    if (fits && (best == nullptr || rank(c) > rank(*best))) best = &c;
  }
  if (best == nullptr) return;
  old.pod = best->uid;
  ++best->load;
}

}  // namespace

OldAddresses next_old_addresses(OldAddresses old, const std::vector<api::ObjectPtr>& of_api,
                                const std::set<std::string>& held, const std::map<std::string, Json>& running,
                                MonoTime now) {
  if (old.empty() && held.empty()) return old;
  std::set<std::string> named, as_told;  // addresses that their pod does not have; uids of pods that have theirs
  for (const api::ObjectPtr& object : of_api) {
    const std::string& uid = object->meta().uid;
    const Json pod = object->json();
    const std::string addresses = addresses_of(pod);
    if (addresses.empty()) continue;
    if (held.contains(uid)) old.emplace(addresses, OldAddress{kin_of(pod), ""});
    const auto here = running.find(uid);
    if (here != running.end() && addresses_of(here->second) == addresses) as_told.insert(uid);
    else named.insert(addresses);
  }
  for (auto& [addresses, one] : old)
    one.until = named.contains(addresses) ? std::nullopt : std::optional(one.until.value_or(now + kOthersFollow));
  std::erase_if(old, [&](const auto& one) { return one.second.until && *one.second.until <= now; });

  std::vector<Candidate> candidates;
  for (const auto& [uid, pod] : running)
    if (std::string addresses = addresses_of(pod); !addresses.empty())
      candidates.push_back({uid, kin_of(pod), std::move(addresses), api::is_pod_ready(pod) && api::is_pod_active(pod),
                            as_told.contains(uid)});
  for (auto& [addresses, one] : old) choose_pod(addresses, one, candidates);
  return old;
}

network::Forwards forwards_of(const OldAddresses& old) {
  network::Forwards forwards;
  for (const auto& [addresses, one] : old)
    for (const std::string_view text : split(addresses, ','))
      if (const auto address = IpAddress::parse(text)) forwards[*address] = one.pod;
  return forwards;
}

std::string write_old_addresses(const OldAddresses& old) {
  Json all = Json::object();
  for (const auto& [addresses, one] : old) {
    all[addresses]["kin"] = one.kin;
    all[addresses]["pod"] = one.pod;
  }
  return json::dump(all);
}

OldAddresses read_old_addresses(const std::string& text) {
  OldAddresses old;
  const Json all = json::parse_json(text).value_or(Json());
  for (const auto& [addresses, one] : json::object_or_empty(all).items())
    old[addresses] = {json::str(one, "kin"), json::str(one, "pod")};
  return old;
}

}  // namespace skerry::onsite
