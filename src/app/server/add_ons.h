// AddOns: installs the definitions of the add-ons (add_on_table.h), and makes and ends each when its time has come.
//
// One that nobody uses costs its definitions and a watch in this process for each of its kinds.
// Threads: one of its own, while it has something to do.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "app/server/add_on_table.h"
#include "app/server/cluster_work.h"
#include "app/server/uninstalled_charts.h"
#include "control/apiserver/local_client.h"
#include "control/apiserver/service_endpoints.h"
#include "kube/client/controller.h"
#include "lib/base/guarded.h"

namespace skerry::app {

struct AddOnOptions {
  std::vector<AddOnRow> rows;
  std::string server_dir;
  apiserver::ServiceEndpoints endpoints;
  std::function<double()> store_usage = [] { return 0.0; };
};
// Those that the settings leave on.
std::vector<AddOnRow> enabled_add_ons(const Options& options, const Layout& layout,
                                      const std::function<Json()>& probe_datastore = {},
                                      const departure::Probes& probes = {});

class AddOns final : public ClusterWork::AllAddOns, client::Reconciler {
 public:
  // All outlive it; `prompt` stops before it is destroyed.
  AddOns(const AddOnOptions& options, apiserver::Pipeline& pipeline, const api::Catalog& catalog, Executor& prompt,
         Random& random);
  ~AddOns() override;  // stop()
  void start() override;
  void stop() override;

  // Their kinds are served, and those that are wanted at once run; or that has failed, and the log says why.
  bool ready() const override { return ready_; }
  std::string metrics() const override;

 private:
  struct Running;
  struct Slot;
  Result<client::Outcome> reconcile(const client::Key& key) override;
  api::ObjectPtr in_cluster(std::string_view definition);
  Result<bool> reclaim(const Slot& slot);  // true: it has to be asked again soon
  void leave_to_others(Slot& slot);
  // Both tell whether there is nothing more to wait for.
  Result<bool> install(Slot& slot);
  Result<bool> settle(Slot& slot);
  Status follow_stored_settings(Slot& slot);
  bool is_wanted(Slot& slot);
  Status make(Slot& slot);
  void end(Slot& slot);

  const AddOnOptions& options_;
  apiserver::Pipeline& pipeline_;
  const api::Catalog& catalog_;
  Executor& prompt_;
  Random& random_;
  const MonoTime began_;
  Executor executor_;
  apiserver::LocalClient client_;
  client::Cache definitions_;
  client::Controller queue_;  // of one key
  std::vector<Slot> slots_;   // the queue's, as is trouble_
  std::string trouble_;
  std::optional<UninstalledCharts> uninstalled_;  // the queue's too
  mutable Guarded<std::vector<const client::AddOn*>> at_work_;
  std::atomic<bool> ready_{false};
};

}  // namespace skerry::app
