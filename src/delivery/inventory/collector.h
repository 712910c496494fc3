// Collector: the hub's side. It stores the sites' reports and knows whether each is current. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "delivery/fleet/hub/feature.h"
#include "delivery/inventory/database.h"
#include "kube/client/add_on_slot.h"

namespace skerry::inventory {

// What the hub has of one site.
struct SiteCoverage {
  std::optional<StoredSite> stored{};
  bool stale = true;         // the site may have changed without the hub's knowledge
  bool rejected = false;     // its last report
  bool unsupported = false;  // its version has no inventory
};

class Collector final : public fleet::HubFeature {
 public:
  using Slot = client::AddOnSlot<Collector>;
  Collector(client::AddOnContext& context, std::shared_ptr<Slot> slot);

  void start() override;
  void stop() override;
  void connected(const std::shared_ptr<fleet::Visit>& visit, Json& welcome) override;
  bool handles(fleet::FrameType type) const override { return type == fleet::FrameType::kInventory; }
  Status receive(const std::shared_ptr<fleet::Visit>& visit, const fleet::Frame& frame) override;

  std::vector<api::ObjectPtr> sites() const { return sites_.all(); }
  SiteCoverage coverage(const api::Object& site) const;
  // The stored objects, one on each line. If they are damaged, it returns none and asks the site for a new report.
  Result<std::optional<std::string>> objects(const std::string& site, const Kind& kind);
  const Status& opened() const { return opened_; }

 private:
  struct Link {
    std::weak_ptr<fleet::Visit> visit;
    std::optional<std::string> pending;  // A site has one report in the queue at most.
    MonoTime next_turn{}, held_until{};
    bool confirmed = false, rejected = false, unsupported = false;
  };
  struct Links {
    std::map<std::string, Link> by_site;
    size_t pending_bytes = 0;
  };

  void process(const std::string& name);
  Status store(const std::string& name, std::string_view body, int64_t& hold_s);
  std::string stored_version(const std::string& name) const;
  void remove_report(const std::string& name);
  void request_full_report(const std::string& name);
  void forget_if_deleted(const std::string& name);

  const Clock& clock_;
  const std::shared_ptr<Slot> slot_;
  client::Cache& sites_;
  ReportDatabase database_;
  const Status opened_;
  Guarded<Links> links_;
  Executor writer_;
};

}  // namespace skerry::inventory
