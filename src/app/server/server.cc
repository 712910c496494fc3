// `skerry server`: the control plane, and a node beside it.
#include <linux/capability.h>
#include <sys/prctl.h>

#include <atomic>
#include <utility>

#include "app/commands/command_line.h"
#include "app/commands/service_settings.h"
#include "app/config/cluster_ranges.h"
#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "app/config/settings.h"
#include "app/config/telemetry_settings.h"
#include "app/node/data_check.h"
#include "app/node/duplicate.h"
#include "app/node/enrolling.h"
#include "app/node/follow_address.h"
#include "app/node/lifecycle.h"
#include "app/node/memory.h"
#include "app/node/node.h"
#include "app/node/sealing.h"
#include "app/node/stop_deadline.h"
#include "app/node/swapping.h"
#include "app/node/upgrading.h"
#include "app/server/api_address.h"
#include "app/server/control_plane.h"
#include "app/server/server_beside.h"
#include "app/server/server_replacement.h"
#include "control/cluster/datastore.h"
#include "control/cluster/member_files.h"
#include "control/cluster/snapshots.h"
#include "embedded/version.h"
#include "kube/api/node.h"
#include "lib/base/bind_error.h"
#include "lib/base/guarded.h"
#include "lib/base/log.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/files.h"
#include "lib/os/privileges.h"
#include "lib/os/signals.h"
#include "lib/os/upkeep.h"
#include "node/join/time_floor.h"
#include "node/preflight/host_checks.h"

namespace skerry::app {
namespace {

constexpr int kTriesPerComplaint = 20;

std::string node_identity_file(const Layout& layout) { return layout.agent_dir() + "/among-servers.json"; }

// Only a server that has run a node in an HA cluster asks.
bool learns_of_replacement(const Options& options, const Layout& layout) {
  const auto identity = kept_identity(node_identity_file(layout));
  return identity && server_was_replaced(layout, node_name(options), identity->server_ca_pem);
}

// Why this server does not serve: in its log, in what the service manager shows, and for `skerry ready`.
class Trouble {
 public:
  explicit Trouble(const Layout& layout) : file_(layout.trouble_file()) { end(); }
  ~Trouble() { end(); }

  void tell(const std::string& why) {
    if (why == told_ && ++silent_ < kTriesPerComplaint) return;
    silent_ = 0;
    told_ = why;
    LOG_ERROR("server", "this server does not serve the API; its node keeps running its pods: " << why);
    os::notify_service_manager("STATUS=does not serve: " + why);
    if (Status s = os::write_file_atomic(file_, why + "\n", 0600, os::Durability::kProcess); !s)
      LOG_WARN("server", s.error().message);
  }
  void end() {
    (void)os::remove_file(file_);
    if (!told_.empty()) os::notify_service_manager("STATUS=");
    told_.clear();
  }

 private:
  const std::string file_;
  std::string told_;
  int silent_ = 0;
};

// Of a node whose server does not serve: nobody is let in by its endpoint, as nobody could know him.
Result<NodeIdentity> identity_alone(const Options& options, const std::string& name, const Clock& clock) {
  const auth::Authority nobody = TRY(auth::Authority::create("skerry-kubelet-ca"));
  NodeIdentity identity;
  identity.kubelet_ca_pem = nobody.cert_pem();
  auth::CertificateSpec shown;
  shown.common_name = api::user_of_node(name);
  shown.server = true;
  identity.serving = TRY(nobody.issue(shown, clock.now()));
  identity.cluster = TRY(cluster_config(options));
  return identity;
}

// The control plane, if it can serve, and the node beside it, which goes on alone while it cannot.
class ServerProcess {
 public:
  // All outlive it.
  ServerProcess(const Options& options, const Layout& layout, const Clock& clock, Random& random)
      : options_(options), layout_(layout), clock_(clock), random_(random), trouble_(layout) {}
  ~ServerProcess() {
    api_address_.before_stop();
    uplink_.close();  // what waits for another server would keep the node from ending
  }

  // An Error where there is nothing that could run.
  Status start();
  // The API answers since it listens; ready means that its controllers know everything, and that the node is
  // registered. A node that goes on without its server does what it can, and so does a server without the majority.
  bool ready() const {
    const auto* server = serving_.load();
    return server == nullptr || server->cut_off() || (server->ready() && (!node_ || node_->registered()));
  }
  bool has_served() const { return serving_.load() != nullptr; }
  void shut_down() {
    api_address_.release();
    if (node_) node_->shut_down();
  }

 private:
  Status begin_to_serve();
  Status start_node();
  bool agree();
  void take_identity(NodeIdentity identity);

  const Options& options_;
  const Layout& layout_;
  const Clock& clock_;
  Random& random_;
  const bool with_node_ = !options_.flag("disable-agent");
  const std::string name_ = node_name(options_);
  Guarded<std::string> address_;  // this machine's, as last heard

  // Changed by agree() and what it calls alone: by one thread, the one that starts, then upkeep_'s. Destroyed the other
  // way round, as the node's client leads into the control plane.
  Trouble trouble_;
  os::HostWatch host_;
  identity::TimeFloor floor_{layout_.server_dir() + "/last-known-time",
                             parse_rfc3339(embedded::kCommitDate).value_or(WallTime())};
  std::string ip_;                                     // what all below have been told
  ServerBeside uplink_{clock_};                        // is told of the majority until the control plane has ended
  ApiAddress api_address_{options_, layout_, clock_};  // likewise
  std::shared_ptr<telemetry::Pipeline> telemetry_;     // It drains also while this server does not lead.
  std::unique_ptr<ControlPlaneProcess> control_plane_;
  std::atomic<ControlPlaneProcess*> serving_{nullptr};  // the same, for other threads
  NodeIdentity identity_;
  std::string shown_;  // the certificate of identity_ that the node has taken
  std::unique_ptr<NodeProcess> node_;

  Thread checks_;
  std::unique_ptr<os::Upkeep> upkeep_;
  std::unique_ptr<FollowAddress> follow_;
};

Status ServerProcess::start() {
  const std::vector<IpRange> pods = TRY(networks(options_)).pods;
  ip_ = options_.text("node-ip");
  if (with_node_ || ip_.empty()) {
    auto found = node_ip(options_, layout_, pods);
    if (!found && with_node_) return found.error();
    if (found) ip_ = *found;
  }
  const std::string ip = ip_;
  *address_.lock() = ip;
  for (const std::string& stale : stale_address_settings(options_, layout_))
    LOG_WARN("server", stale << ". Change or remove the setting, and restart Skerry");
  if (TRY(telemetry_settings(options_))) telemetry_ = TRY(open_telemetry(options_, clock_));
  if (Status begun = begin_to_serve(); !begun) {
    // Where no node has been there are no pods that could run.
    if (!with_node_ || !os::exists(layout_.agent_dir() + "/mirror.db")) return begun;
    trouble_.tell(begun.error().message);
    auto kept = kept_identity(node_identity_file(layout_));
    if (kept) kept->cluster = TRY(cluster_config(options_));
    identity_ = kept ? std::move(*kept) : TRY(identity_alone(options_, name_, clock_));
    uplink_.set_identity(identity_);
    if (const Status joined = api_address_.announce_without_api(); !joined) LOG_WARN("server", joined.error().message);
  }
  if (with_node_) {
    TRY(start_node());  // it makes checks of its own
  } else {
    checks_ = Thread("host checks", [this] { log_findings(check_host(host_context(options_, false))); });
  }
  upkeep_ = std::make_unique<os::Upkeep>(
      clock_, [this] { return agree(); },
      [this] {
        return !control_plane_ || control_plane_->wants_upkeep() || control_plane_->is_duplicate() || uplink_.refused();
      });
  follow_ = std::make_unique<FollowAddress>(host_, options_, layout_, pods, ip, [this](const std::string& now) {
    *address_.lock() = now;
    upkeep_->look_now();
  });
  return {};
}

Status ServerProcess::begin_to_serve() {
  TRY(api_address_.check_differs_from(ip_));
  auto opened = ControlPlaneProcess::start(options_, layout_, ip_, clock_, random_, [this](bool reached) {
    uplink_.note_majority(reached);
    api_address_.note_majority(reached);
  });
  // The error of a failed bind does not name the setting.
  if (!opened && is_address_unavailable(opened.error(), options_.text("bind-address")))
    if (const auto stale = stale_address_settings(options_, layout_); !stale.empty())
      return Error(opened.error().reason,
                   "cannot listen: " + join(stale, "; ") + ". Change or remove the setting, and restart Skerry");
  if (!opened) return opened.error();
  std::unique_ptr<ControlPlaneProcess> started = std::move(*opened);
  if (with_node_) take_identity(TRY(started->node_identity(name_, identity_, clock_)));
  TRY(api_address_.announce(started->known_servers()));
  note_advertised_address(options_, layout_);
  store_node_name(options_);
  control_plane_ = std::move(started);
  if (with_node_) uplink_.serves(control_plane_->node_client(name_));
  serving_ = control_plane_.get();
  return {};
}

void ServerProcess::take_identity(NodeIdentity identity) {
  const bool other = identity.client.cert_pem != identity_.client.cert_pem;
  identity_ = std::move(identity);
  if (!other || identity_.client.cert_pem.empty()) return;
  uplink_.set_identity(identity_);
  if (const Status kept = keep_identity(node_identity_file(layout_), identity_); !kept)
    LOG_WARN("server", kept.error().message);
}

Status ServerProcess::start_node() {
  NodeConfig config;
  config.name = name_;
  config.ip = ip_;
  config.identity = identity_;
  config.fitness = api_address_.node_fitness();
  config.uplink_state = [this, several = store_kind(cluster_options(options_), layout_) != StoreKind::kSqlite] {
    return uplink_.reachable() ? Uplink{true, std::chrono::nanoseconds(0)} : Uplink{false, std::nullopt, several};
  };
  // The clone of a single server is a cluster of its own.
  if (store_kind(cluster_options(options_), layout_) != StoreKind::kSqlite)
    config.on_duplicate = [this] {
      if (has_served()) serving_.load()->retire_as_duplicate();
      stop_as_duplicate(layout_, name_);
    };
  config.is_impaired = [this] { return !has_served(); };
  config.is_outranked = [this] { return has_served() && serving_.load()->is_outranked(); };
  config.servers = [this](const std::vector<std::string>& urls) {
    uplink_.set_servers(urls);
    save_server_urls(layout_, urls);
  };
  node_ = TRY(NodeProcess::start(options_, layout_, std::move(config), uplink_, host_, clock_));
  shown_ = identity_.serving.cert_pem;
  return {};
}

// Makes what others are shown agree with what there is: a control plane that can serve by now, another address, another
// time, by which certificates are due. False: not all of it could be done.
bool ServerProcess::agree() {
  bool all = true;
  const auto tell = [&all](const char* what, const Status& done) {
    if (done) return;
    LOG_WARN("server", what << ": " << done.error().message);
    all = false;
  };
  if (control_plane_ && control_plane_->is_duplicate() && !is_duplicate(layout_, name_))
    stop_as_duplicate(layout_, name_);
  if (uplink_.refused() && learns_of_replacement(options_, layout_)) stop_as_replaced();
  floor_.learn_if_synchronized(clock_);
  const std::string before = std::exchange(ip_, *address_.lock());
  if (node_ && ip_ != before) node_->set_ip(ip_);
  if (!control_plane_) {
    if (Status begun = begin_to_serve(); !begun) {
      trouble_.tell(begun.error().message);
      return false;
    }
    const auto reported = sealing_annotations(options_);
    trouble_.end();
    if (sealing_annotations(options_) != reported) request_restart();  // The node reads them only at its start.
  } else {
    if (ip_ != before) control_plane_->set_ip(ip_);
    api_address_.set_servers(control_plane_->known_servers());
    tell("cannot renew the server's certificates", control_plane_->renew_certificates(options_, layout_, clock_));
    if (node_) {
      tell("cannot reserve this server's node name", control_plane_->keep_own_name(name_, layout_, random_));
      auto renewed = control_plane_->node_identity(name_, identity_, clock_);
      if (renewed) take_identity(std::move(*renewed));
      else tell("cannot renew the certificate of this server's node", renewed.error());
      if (!renewed) node_->record_renewal_error();
    }
  }
  if (node_ && identity_.serving.cert_pem != shown_) {
    const Status taken = node_->renew(identity_);
    tell("cannot renew the certificate of this server's node", taken);
    if (taken) shown_ = identity_.serving.cert_pem;
  }
  return all;
}

bool only_restores(const Options& options) { return !options.text("cluster-reset-restore-path").empty(); }

Result<Ending> serve_server(const Options& options) {
  os::protect_process();
  // An ordinary user's commands find the server through /proc, and that user can read its keys anyway.
  if (::geteuid() != 0) ::prctl(PR_SET_DUMPABLE, 1);
  // Files that are not root's, and ports below 1024. A node hands all that it has to privileged containers.
  if (options.flag("disable-agent") && options.text("api-address").empty())
    TRY(os::keep_capabilities({CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_NET_BIND_SERVICE}));
  else if (options.flag("disable-agent"))  // The announcer sets addresses, sends frames and raises its priority.
    TRY(os::keep_capabilities(
        {CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER, CAP_NET_BIND_SERVICE, CAP_NET_ADMIN, CAP_NET_RAW, CAP_SYS_NICE}));
  os::block_signals();
  watch_for_stop_signal();
  raise_limits();
  limit_caches_during_start();
  Layout layout = TRY(make_layout(options));
  TRY(lock_data_dir(layout));
  check_data_dir(layout);
  std::function<Status()> end_upgrade;
  if (only_restores(options)) end_upgrade = TRY(prepare_upgrade_for_restore(options, layout));
  TRY(restore_for_reset(cluster_options(options), layout, end_upgrade));
  if (only_restores(options)) return Ending::kStopped;
  TRY(settle_ranges(options, layout));
  for (const std::string& missing : missing_files(options)) LOG_WARN("server", missing);
  SystemClock clock;
  SystemRandom random;
  TRY(replace_failed_server(options, layout, clock, random));
  learns_of_replacement(options, layout);  // before any pod starts
  TRY(retire_if_replaced(layout));
  TRY(retire_if_duplicate(layout, node_name(options)));
  ServerProcess server(options, layout, clock, random);
  TRY(server.start());
  const Ending ending = serve_until_stopped(layout, [&] { return server.ready(); });
  if (is_duplicate(layout, node_name(options)) || machine_goes_down()) {
    const ShutdownHold for_grace_periods;
    server.shut_down();
  }
  begin_shutdown();
  if (server.has_served()) TRY(check_not_removed(layout));
  return ending;
}

Result<Ending> serve_or_retire_server(const Options& options) {
  Result<Ending> ending = serve_server(options);
  if (!is_shutting_down()) return ending;  // It has not started, and another process may own the data directory.
  const ShutdownHold until_pods_are_gone;
  const Layout layout = layout_of(options);
  if (!ending) learns_of_replacement(options, layout);  // It was removed from the members.
  TRY(retire_if_replaced(layout));
  TRY(retire_if_duplicate(layout, node_name(options)));
  return ending;
}

Status check_server_settings(const Options& options) {
  TRY(check_settings(options));
  return only_restores(options) ? check_is_directory_of_service(options) : Status();
}

Status serve_or_restore(const Options& options) {
  if (!only_restores(options)) return serve_with_upgrades(options, serve_or_retire_server);
  retry_sealing(options);
  TRY(serve_server(options));
  return {};
}

}  // namespace

int run_as_server(std::string name, std::vector<Option> table, const Args& args) {
  return run_command({.name = std::move(name),
                      .table = std::move(table),
                      .lists_flags = true,
                      .check = check_server_settings,
                      .run = serve_or_restore},
                     args);
}

int run_server(const Args& args) {
  return run_enrolled({"server", args}, [&] { return run_as_server("server", server_options(), args); });
}

}  // namespace skerry::app
