// ControlPlaneProcess: store, API server and what is done for the cluster, of one server, built in order.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "app/config/options.h"
#include "app/server/cluster_work.h"
#include "app/server/history_wiring.h"
#include "control/apiserver/control_plane.h"
#include "control/apiserver/server.h"
#include "control/audit/auditor.h"
#include "control/cluster/cluster_options.h"
#include "control/cluster/datastore.h"
#include "control/cluster/presence.h"
#include "control/cluster/secrets_encryption.h"
#include "control/cluster/snapshots.h"
#include "control/registry/registry.h"
#include "control/web/page.h"
#include "kube/api/catalog.h"
#include "kube/auth/pki.h"
#include "kube/client/cache.h"
#include "kube/client/events.h"
#include "kube/lan_discovery/lan.h"
#include "kube/layout/layout.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/guarded.h"
#include "lib/base/random.h"
#include "node/common/component_list.h"
#include "node/join/join.h"
#include "store/store/store.h"

namespace skerry::app {

class DatastoreProbe;
class WebhookListener;

class ControlPlaneProcess {
 public:
  // Opens everything and serves the API; controllers follow. `majority`: as in Presence::Handlers; may be empty.
  static Result<std::unique_ptr<ControlPlaneProcess>> start(const Options& options, const Layout& layout,
                                                            const std::string& node_ip, const Clock& clock,
                                                            Random& random,
                                                            std::function<void(bool)> majority = nullptr);
  ~ControlPlaneProcess();

  // Have the controllers read everything? The API answers before.
  bool ready() const;

  // It has tried to reach the majority of several servers, and failed.
  bool cut_off() const { return registry_->cut_off(); }

  // Whether the other Raft members prefer another machine with its identity, and whether they have told it to stop.
  bool is_outranked() const;
  bool is_duplicate() const;
  void retire_as_duplicate();

  // The servers that share its store, whether they serve or not. Empty for a single server.
  std::vector<KnownServer> known_servers() const;

  // All four are for one thread at a time, and are called again where they fail.

  // Of one of several servers: it has reached the others for the first time, or there are others than its kubeconfig
  // names. The last two see to that.
  bool wants_upkeep() const;

  // The server's machine has another address: clients are led there. renew_certificates() has the API's name it.
  void set_ip(const std::string& ip);
  // Once in a while: certificates that are due, or do not name all addresses, are issued anew, the API's, the
  // administrator's kubeconfig and that for speaking to kubelets. Connections stay.
  Status renew_certificates(const Options& options, const Layout& layout, const Clock& clock);
  // The name of the node in this process is no other machine's: whoever has joined with it is locked out. Before
  // anybody can join, and once in a while, as somebody may delete what says so.
  Status keep_own_name(const std::string& name, const Layout& layout, Random& random);

  // For the node in this process: its identity is the node's, like a remote one's.
  std::unique_ptr<client::Client> node_client(const std::string& node_name);
  // What that node needs to know. `now`: what it has, which it keeps while that is good for long.
  Result<NodeIdentity> node_identity(const std::string& node_name, const NodeIdentity& now, const Clock& clock) const;

 private:
  struct Startup;
  ControlPlaneProcess() = default;
  std::vector<std::string> api_addresses(const std::string& own) const;
  void label_own_node(const std::string& name);
  void give_role(const std::string& node);
  Status write_files(const Options& options, const Layout& layout);
  Status open_store(const Layout& layout, const std::string& node_ip, const Clock& clock, Random& random);
  Status keep_snapshots();
  std::string identity() const;
  void make_presence(KnownServer self, const Clock& clock, std::function<void(bool)> majority);
  void report_duplicates();
  void report_leader_without_mesh();
  Status check_presence() const;
  Json check_datastore(bool is_requested) const;

  ClusterOptions cluster_options_;  // the members below refer to it
  api::ClusterConfig cluster_;
  uint16_t port_ = 6443;
  bool advertises_node_ip_ = true;           // --advertise-address is not given
  std::string shown_, admin_in_kubeconfig_;  // certificates: the one that the API shows, and the administrator's
  std::vector<KnownServer> servers_in_kubeconfig_;
  bool has_met_others_ = false;  // upkeep has been done since it has first reached them
  std::atomic<bool> is_reporting_mesh_{false};
  // In the order they are built; destroyed the other way round.
  std::unique_ptr<audit::Auditor> auditor_;  // may be null
  std::unique_ptr<Executor> executor_, housekeeping_;
  api::Catalog catalog_;
  std::unique_ptr<Snapshots> snapshots_;
  std::unique_ptr<SecretsEncryption> encryption_;
  std::shared_ptr<Membership> membership_;  // null unless it is one of several, by Raft
  std::shared_ptr<store::Store> store_;
  std::shared_ptr<DatastoreProbe> datastore_probe_;
  std::unique_ptr<registry::Registry> registry_;
  std::unique_ptr<auth::Pki> pki_;
  std::unique_ptr<apiserver::ControlPlane> control_plane_;
  std::unique_ptr<ClusterWork> work_;
  std::unique_ptr<client::Client> own_client_;
  std::unique_ptr<client::EventRecorder> member_events_;  // Null without Raft.
  std::unique_ptr<Presence> presence_;                    // null: it is the only server
  std::unique_ptr<web::Page> page_;                       // may be null
  std::shared_ptr<history::Recorder> recorder_;           // may be null
  std::unique_ptr<apiserver::Server> server_;
  std::shared_ptr<WebhookListener> webhooks_;  // may be null
  std::unique_ptr<lan::Responder> lan_;        // may be null
  std::unique_ptr<client::EventRecorder> snapshot_events_;
  Guarded<std::unique_ptr<backup::SnapshotKeeper>> snapshot_keeper_;  // Probes may come before it exists.
  std::unique_ptr<client::Cache> own_node_;
  agent::ComponentList components_{"server"};
};

// What every node of the cluster is told, as the settings say it.
Result<api::ClusterConfig> cluster_config(const Options& options);

}  // namespace skerry::app
