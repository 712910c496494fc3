// Wishes: which Secrets are to hold which certificates, as Ingresses and Gateways say now.
// Threads: look() one at a time; find() from anywhere.
#pragma once

#include <optional>
#include <set>

#include "kube/client/add_on.h"
#include "kube/client/events.h"
#include "lib/base/guarded.h"
#include "net/certificates/plan.h"

namespace skerry::issuer {

struct Wish {
  const IssuerSettings* issuer = nullptr;
  std::vector<std::string> hosts{};  // sorted; all are the namespace's
  std::vector<client::ObjectReference> of{};
};

class Wishes {
 public:
  // `changed` must only note that look() is due.
  Wishes(client::AddOnContext& context, const Settings& settings, client::EventRecorder& events,
         const std::function<void()>& changed);

  // Tells of what is refused. Returns the keys of the Secrets for which something else is wished than before.
  Result<std::vector<std::string>> look();
  // These two from the thread that calls look(), which reports forgotten refusals again.
  bool has_refusals() const { return !refusals_.empty(); }
  void forget_refusals() { refusals_.clear(); }
  std::optional<Wish> find(const std::string& secret) const;

 private:
  Result<Owners> settle_owners();
  void add(const api::Gvr& gvr, const Json& object, const Owners& owners, std::map<std::string, Wish>& wishes,
           std::set<std::string>& refusals);

  client::AddOnContext& context_;
  const Settings& settings_;
  client::EventRecorder& events_;
  client::Cache& services_;
  std::set<std::string> refusals_;  // that have been told
  Guarded<std::map<std::string, Wish>> wishes_;
};

}  // namespace skerry::issuer
