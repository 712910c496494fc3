#include "app/config/module_settings.h"

#include <algorithm>
#include <memory>

#include "app/config/cluster_ranges.h"
#include "app/config/fleet_settings.h"
#include "app/config/layout_settings.h"
#include "app/config/runtime_settings.h"
#include "app/config/settings.h"
#include "app/config/snapshot_settings.h"
#include "app/node/lifecycle.h"
#include "control/cluster/datastore.h"
#include "kube/auth/certificates.h"
#include "kube/auth/tokens.h"
#include "lib/base/ip_families.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

Result<SharedSettings> shared_settings(const Options& options) {
  const Networks n = TRY(networks(options));
  SharedSettings out;
  out["cluster-cidr"] = join(texts_of(n.pods), ",");
  out["service-cidr"] = join(texts_of(n.services), ",");
  for (const char* name : {"cluster-cidr", "service-cidr", "cluster-dns"})
    if (!options.given(name)) out[kUnsetRanges] += std::string(name) + " ";
  out["cluster-dns"] = join(texts_of(n.dns), ",");
  for (const char* name : {"cluster-domain", "flannel-backend", "node-cidr-mask-size-ipv4", "node-cidr-mask-size-ipv6",
                           "service-node-port-range"})
    out[name] = options.text(name);
  // The leader runs the controllers with its own settings.
  for (const char* name : {"disable-network-policy", "disable-controller-manager", "disable-scheduler"})
    out[name] = options.flag(name) ? "true" : "false";
  std::vector<std::string> disabled = options.list("disable");
  std::sort(disabled.begin(), disabled.end());
  out["disable"] = join(disabled, ",");
  out["service-account-issuer"] = join(options.list("service-account-issuer"), ",");
  std::string& keys = out["encryption-provider-config"];
  if (const std::string file = options.text("encryption-provider-config"); !file.empty())
    keys = "a file whose SHA-256 begins with " + auth::sha256_hex(TRY(auth::read_secret_file(file))).substr(0, 12);
  out["datastore-endpoint"] =
      store_kind(cluster_options(options), layout_of(options)) == StoreKind::kEtcd ? "an etcd" : "";
  return out;
}

EtcdOptions etcd_options(const Options& options) {
  const auto setting = [&](const char* name) { return EtcdOptions::Setting{options.text(name), options.given(name)}; };
  return {.endpoints = options.text("datastore-endpoint"),
          .prefix = setting("datastore-prefix"),
          .user = setting("datastore-user"),
          .password = setting("datastore-password"),
          .compaction = setting("datastore-compaction"),
          .ca_file = setting("datastore-cafile"),
          .cert_file = setting("datastore-certfile"),
          .key_file = setting("datastore-keyfile")};
}

}  // namespace

auth::TokenSource token_source(const Options& options, const std::string& name) {
  const std::string file = name + "-file";
  return {.text = options.text(name),
          .file = options.text(file),
          .from_flag = options.source(name).starts_with("--") || options.source(file).starts_with("--")};
}

ClusterOptions cluster_options(const Options& options) {
  ClusterOptions out;
  out.server = options.text("server");
  out.token = token_source(options, "token");
  out.agent_token = token_source(options, "agent-token");
  out.cluster_init = options.flag("cluster-init");
  out.cluster_reset = options.flag("cluster-reset");
  out.cluster_reset_restore_path = options.text("cluster-reset-restore-path");
  out.advertise_address = options.text("advertise-address");
  out.bind_address = options.text("bind-address");
  out.bind_address_given = options.given("bind-address");
  out.https_listen_port = static_cast<uint16_t>(options.number("https-listen-port"));
  out.peer_port = static_cast<uint16_t>(options.number("peer-port"));
  out.store_limit_bytes = options.number("store-limit") << 20;
  out.accept_data_loss = options.flag("accept-data-loss");
  out.secrets_encryption = options.flag("secrets-encryption");
  out.encryption_provider_config = options.text("encryption-provider-config");
  out.etcd = etcd_options(options);
  out.snapshots.directory = options.text("snapshot-dir");
  out.snapshots.passphrase = options.text("snapshot-passphrase");
  out.snapshots.bucket_passphrase = options.text("s3-passphrase");
  out.is_hub = is_hub(options);
  out.is_site = options.has("hub") && !options.text("hub").empty();
  out.site_name = options.text("site-name");

  const auto copy = std::make_shared<const Options>(options);
  out.snapshots.settings = [copy] { return snapshot_settings(*copy); };
  out.snapshots.open_bucket = [copy](const Clock& clock) { return open_bucket(*copy, clock); };
  out.snapshots.open_file = [copy](const std::string& path) { return open_backup_file(path, *copy); };
  out.node_name = [copy] { return node_name(*copy); };
  out.shared_settings = [copy] { return shared_settings(*copy); };
  out.check_ranges_to_join = [copy](const std::string& chosen) { return check_ranges_to_join(*copy, chosen); };
  return out;
}

EnrollmentOptions enrollment_options(const Options& options) {
  return {.server = options.text("server"),
          .fallback_servers = options.list("fallback-server"),
          .lan_discovery = options.flag("lan-discovery"),
          .token = token_source(options, "token"),
          .tpm_device = options.text("tpm") == "off" ? "" : options.text("tpm"),
          .node_name = [options] { return node_name(options); }};
}

HostContext host_context(const Options& options, bool with_node) {
  HostContext context;
  context.layout = layout_of(options);
  context.with_node = with_node;
  context.node_ip_given = !options.text("node-ip").empty();
  context.service_proxy = options.text("service-proxy");
  context.adds_firewall_rules = !options.flag("disable-firewall-rules");
  // An agent learns the ranges from its server, and the links of a CNI plugin have addresses in them.
  const bool is_agent = !options.text("server").empty() && !os::exists(context.layout.server_dir());
  if (options.has("cluster-cidr") && !is_agent && options.text("flannel-backend") != "none" &&
      options.text("cni-conf-dir").empty())
    if (auto ranges = networks(options)) {
      context.pod_ranges = std::move(ranges->pods);
      context.service_ranges = std::move(ranges->services);
    }
  context.resolv_conf = resolv_conf(options);
  context.node_name = node_name(options);
  context.extra_checks = runtime_host_checks(options);
  return context;
}

}  // namespace skerry::app
