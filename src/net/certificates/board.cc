#include "net/certificates/board.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "kube/client/charter.h"

namespace skerry::issuer {
namespace {

constexpr seconds kPatienceWithNodes{30};

bool has_tokens(const Json& list, const std::vector<Challenge>& challenges) {
  const auto tokens = json::strings(list);
  return std::ranges::all_of(challenges, [&](const Challenge& c) { return std::ranges::count(tokens, c.token) > 0; });
}

}  // namespace

Status Board::set(const std::string& order, std::vector<Challenge> challenges) {
  auto orders = orders_.lock();
  if (challenges.empty()) orders->erase(order);
  else (*orders)[order] = std::move(challenges);
  std::vector<Challenge> all;
  for (const auto& entry : *orders) all.insert(all.end(), entry.second.begin(), entry.second.end());

  if (all.empty()) return client::remove_charter(client_, kChallengesName);
  TRY(client::put_charter(client_, challenges_service(all)));
  return {};
}

Status Board::wait_for_nodes(const std::vector<Challenge>& challenges) const {
  std::vector<api::NodeQuestion> open;
  for (const api::ObjectPtr& object : nodes_.all())
    if (const Json node = object->json(); json::str(api::find_condition(node, "Ready"), "status") == "True")
      open.push_back({object->meta().name, kChallengesPath});
  const size_t ready = open.size();
  const MonoTime end = clock_.mono() + kPatienceWithNodes;
  size_t deny = 0;
  for (milliseconds pause(20); !open.empty() && clock_.mono() < end; pause = std::min(2 * pause, milliseconds(2000))) {
    TRY(wait_(pause));
    const auto asked = std::exchange(open, {});
    const auto answers = sources_.ask_nodes(asked);
    deny = 0;
    for (size_t i = 0; i < answers.size(); i++) {
      if (answers[i] && has_tokens(*answers[i], challenges)) continue;
      open.push_back(asked[i]);
      if (answers[i]) deny++;
    }
  }
  if (deny == ready)
    return Error(Reason::kServiceUnavailable,
                 "no node answers ACME challenges: check whether another program uses the ingress port");
  return {};
}

}  // namespace skerry::issuer
