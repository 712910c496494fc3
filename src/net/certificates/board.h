// Board: tells the nodes of the challenges of all orders that are under way. Thread-safe; it blocks.
#pragma once

#include <map>

#include "kube/api/metrics.h"
#include "kube/client/cache.h"
#include "lib/base/guarded.h"
#include "net/certificates/challenge.h"

namespace skerry::issuer {

class Board {
 public:
  using Wait = std::function<Status(milliseconds)>;
  Board(client::Client& client, const client::Cache& nodes, api::MetricSources sources, const Clock& clock, Wait wait)
      : client_(client), nodes_(nodes), sources_(std::move(sources)), clock_(clock), wait_(std::move(wait)) {}

  // In place of those that `order` had.
  Status set(const std::string& order, std::vector<Challenge> challenges);
  // Until all ready nodes answer them: the ACME server may ask any. A node that cannot be asked, or does not catch up,
  // holds up an order only for a while. An Error: surely no node answers.
  Status wait_for_nodes(const std::vector<Challenge>& challenges) const;

 private:
  client::Client& client_;
  const client::Cache& nodes_;
  const api::MetricSources sources_;
  const Clock& clock_;
  const Wait wait_;
  Guarded<std::map<std::string, std::vector<Challenge>>> orders_;  // locked while the Service is written
};

}  // namespace skerry::issuer
