#include "app/server/add_on_table.h"

#include <algorithm>

#include "app/config/balancer_settings.h"
#include "app/config/fleet_settings.h"
#include "app/config/gitops_settings.h"
#include "app/config/image_settings.h"
#include "app/config/ingress_settings.h"
#include "app/config/issuer_settings.h"
#include "app/config/rebalance_settings.h"
#include "app/config/scheduler_settings.h"
#include "app/server/backup_wiring.h"
#include "app/server/telemetry_wiring.h"
#include "control/controllers/pod_certificates/spiffe_signer.h"
#include "control/controllers/runtime_classes.h"
#include "control/controllers/signature_policies.h"
#include "control/controllers/storage/snapshots/add_on.h"
#include "control/keda/controller.h"
#include "control/keda/spec.h"
#include "control/spares/controller.h"
#include "control/spares/plan.h"
#include "control/vpa/controller.h"
#include "control/vpa/spec.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/argo/argo_cd.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "delivery/gitops/flux/flux.h"
#include "delivery/gitops/flux/handover.h"
#include "delivery/gitops/notifications/notifier.h"
#include "delivery/gitops/own/manifests.h"
#include "delivery/rollouts/delivery.h"
#include "kube/api/ingress.h"
#include "kube/api/network_attachments.h"
#include "kube/api/network_policy.h"
#include "kube/api/pod_certificates.h"
#include "kube/api/signature_policies.h"
#include "net/gateway/warden.h"
#include "net/ingress/registrar.h"
#include "net/policy/authorization.h"
#include "net/policy/mesh_controller.h"
#include "net/policy/publisher.h"
#include "ops/local_api/keeper.h"
#include "ops/upgrade/planner.h"

namespace skerry::app {
namespace {

gitops::Guest use_registries_file(const Options& options) {
  if (!options.has("private-registry")) return [](auto&, auto&) { return std::unique_ptr<client::AddOn>(); };
  const auto file = std::make_shared<oci::RegistriesFile>(options.text("private-registry"), registry_options(options));
  return [file](client::AddOnContext&, gitops::Sources& sources) {
    sources.use_registries([file] { return file->current(); });
    return std::unique_ptr<client::AddOn>();
  };
}

void add_workload_rows(const Options& options, std::vector<AddOnRow>& rows) {
  keda::Parts keda = keda::make_parts();
  rows.push_back({.name = "keda",
                  .kinds = {keda::scaled_objects_gvr()},
                  .make = std::move(keda.make),
                  .trigger_metrics = std::move(keda.metrics)});

  constexpr char kPeriod[] = "horizontal-pod-autoscaler-sync-period";
  const milliseconds period = 4 * (options.has(kPeriod) ? options.duration(kPeriod) : milliseconds(15'000));
  rows.push_back({.name = "vpa", .kinds = {vpa::autoscalers_gvr()}, .make = [period](auto& context) {
                    return vpa::make_controller(context, period);
                  }});

  rows.push_back({.name = "reloader"});  // only so that --disable knows the name

  // check_settings has reported what is wrong.
  if (const auto settings = rebalance_settings(options).value_or(std::nullopt))
    rows.push_back({.name = "rebalancer", .at_once = true, .make = [settings](auto& context) {
                      return rebalancer::make_controller(context, *settings);
                    }});
}

void add_mesh_rows(const Options& options, bool enforces_policies, std::vector<AddOnRow>& rows) {
  std::string why_off;
  if (!enforces_policies) why_off = "the mesh needs Skerry's network policies, which are disabled";
  if (options.has("flannel-backend") && options.text("flannel-backend") == "none")
    why_off = "the mesh needs the built-in pod network";
  if (std::ranges::count(options.list("disable"), "mesh") > 0) why_off = "the mesh is disabled";
  if (!why_off.empty()) {
    rows.push_back({.name = "mesh"});  // only so that --disable knows the name
    rows.push_back({.name = "mesh-off", .prepare = [why_off](auto& client, auto& clock) {
                      return policy::withdraw_mesh(client, clock, why_off);
                    }});
    return;
  }
  rows.push_back({.name = "mesh", .prepare = policy::withdraw_unused_mesh});
  rows.push_back({.name = "mesh",
                  .kinds = {api::kNamespaces, policy::authorization_policies_gvr()},
                  .make = policy::make_mesh_controller,
                  .wakes = policy::needs_mesh_controller,
                  .waking_kinds = 2});
}

}  // namespace

std::vector<AddOnRow> add_on_table(const Options& options, const Layout& layout,
                                   const std::function<Json()>& probe_datastore, const departure::Probes& probes) {
  std::vector<AddOnRow> rows;

  // Sources and Applications.
  AddOnRow gitops_row{"gitops", {gitops::sources_gvr(), gitops::applications_gvr()}};
  rows.push_back({"gitops", gitops_row.kinds, true, gitops::watch_manifests});
  std::vector<gitops::Guest> guests{use_registries_file(options), gitops::supply_manifests};
  if (options.has("gitops") && !options.text("gitops").empty()) {
    gitops::RepositorySettings repository = repository_settings(options);
    repository.only_source = is_hub(options);
    guests.push_back(gitops::follow_repository(std::move(repository)));
    gitops_row.at_once = true;
  }

  // HelmCharts.
  rows.push_back({.name = "helm-controller"});  // only so that --disable knows the name
  if (std::ranges::count(options.list("disable"), "helm-controller") == 0) {
    guests.push_back(gitops::make_helm_charts);
    gitops_row.kinds.insert(gitops_row.kinds.end(), {gitops::helm_charts_gvr(), gitops::helm_chart_configs_gvr()});
  }

  // The kinds of other GitOps tools.
  std::vector<gitops::DialectChoice> dialects;
  const auto add_dialect = [&](const char* name, std::unique_ptr<gitops::Dialect> (*make)()) {
    rows.push_back({.name = name});  // only so that --disable knows the name
    const bool disabled = std::ranges::count(options.list("disable"), name) > 0;
    const bool at_once =
        !disabled && options.has("gitops-kinds") && std::ranges::count(options.list("gitops-kinds"), name) > 0;
    dialects.push_back({make, at_once, disabled});
    gitops_row.at_once |= at_once;
  };
  add_dialect("argo-cd", gitops::make_argo_cd);
  add_dialect("flux", gitops::make_flux);
  if (!dialects.back().disabled) {
    guests.emplace_back(gitops::notifications::make_notifier);
    gitops_row.wakes_for_crd = gitops::flux::is_adopted_crd;
  }

  // The fleet.
  add_fleet(options, gitops_row, guests, probe_datastore);
  if (has_backup_repository(options) && std::ranges::count(options.list("disable"), "backups") == 0)
    guests.push_back(discover_backups(options, layout));

  gitops_row.make = [guests, dialects](client::AddOnContext& context) {
    return gitops::make_part(context, guests, dialects);
  };
  rows.push_back(std::move(gitops_row));

  // Ingresses. Nodes go on serving them until they are told not to.
  const auto checked = ingress_settings(options);  // check_settings has told what is wrong
  const auto settings = checked ? *checked : api::IngressSettings{};
  const auto registrar = [&settings](bool enabled) {
    return [=](client::AddOnContext& context) { return ingress::make_registrar(context, enabled, settings); };
  };
  rows.push_back({.name = "ingress", .kinds = ingress::traefik_kinds(), .any_definition = true});
  rows.push_back({"ingress", {api::kIngresses}, false, registrar(true)});
  if (std::ranges::count(options.list("disable"), "ingress") > 0)
    rows.push_back({"ingress-off", {api::kIngresses}, false, registrar(false)});

  // The Gateway API.
  const bool has_load_balancer = std::ranges::count(options.list("disable"), "servicelb") == 0;
  rows.push_back({.name = "gateway",
                  .kinds = gateway::kinds(),
                  .make = [=](auto& context) { return gateway::make_warden(context, settings, has_load_balancer); },
                  .any_definition = true,
                  .wakes = gateway::needs_warden,
                  .waking_kinds = 4,
                  .prepare = gateway::offer_class});
  if (std::ranges::count(options.list("disable"), "gateway") > 0)
    rows.push_back({.name = "gateway-off", .prepare = [](auto& client, auto&) { return gateway::withdraw(client); }});

  // Network policies. Nodes hold pods back until they have heard of them, or that they need not.
  const auto publisher = [](bool enabled) {
    return [enabled](client::AddOnContext& context) { return policy::make_publisher(context, enabled); };
  };
  const bool disables_policies = (options.has("disable-network-policy") && options.flag("disable-network-policy")) ||
                                 std::ranges::count(options.list("disable"), "network-policy") > 0;
  if (disables_policies) {
    rows.push_back({.name = "network-policy"});
    rows.push_back({.name = "network-policy-off", .at_once = true, .make = publisher(false)});
  } else {
    rows.push_back({.name = "network-policy",
                    .kinds = {api::kNetworkPolicies, api::kAdminNetworkPolicies, api::kBaselineNetworkPolicies,
                              api::kNetworkIdentities},
                    .make = publisher(true),
                    .any_definition = true,
                    .prepare = [](auto& client, auto&) { return policy::withdraw_off_charter(client); }});
  }

  // The service mesh.
  add_mesh_rows(options, !disables_policies, rows);

  // Signed images.
  rows.push_back({.name = "image-signatures",
                  .kinds = {api::signature_policies::gvr()},
                  .make = controllers::make_signature_policy_publisher,
                  .prepare = [](auto& client, auto&) { return controllers::refresh_signature_policy_marker(client); }});

  // Certificates.
  rows.push_back(issuer_row(options));
  rows.push_back({.name = "spiffe",
                  .kinds = {api::pod_certificates::kRequests, api::pod_certificates::kTrustBundles},
                  .make = [domain = options.has("cluster-domain") ? options.text("cluster-domain") : ""](
                              auto& context) { return controllers::make_spiffe_signer(context, domain); },
                  .wakes = controllers::names_spiffe_signer,
                  .waking_kinds = 2});

  // LoadBalancer Services.
  rows.push_back(balancer_row(options, true));
  if (std::ranges::count(options.list("disable"), "servicelb") > 0) rows.push_back(balancer_row(options, false));

  // Progressive delivery.
  const bool reloads = std::ranges::count(options.list("disable"), "reloader") == 0;
  rows.push_back({.name = "rollouts",
                  .kinds = rollouts::delivery_kinds(),
                  .make = [reloads](auto& context) { return rollouts::make_delivery(context, reloads); },
                  .has_leftovers = rollouts::has_split_routes});

  // Autoscaling, restarts after a change of configuration, and rebalancing.
  add_workload_rows(options, rows);

  // Spare nodes that sleep. With another scheduler, the default profile predicts where pods fit.
  std::vector<scheduler::Profile> profiles;
  if (options.has("disable-scheduler")) profiles = scheduler_profiles(options).value_or(profiles);
  if (profiles.empty()) profiles.emplace_back();
  rows.push_back(
      {.name = "spares",
       .kinds = {api::kNodes},
       .make = [profiles, probes](auto& context) { return spares::make_controller(context, profiles, probes); },
       .wakes = spares::is_managed,
       .waking_kinds = 1});

  // Upgrades of the whole cluster.
  rows.push_back({.name = "upgrades", .kinds = {upgrade::plans_gvr()}, .make = [probes](auto& context) {
                    return upgrade::make_planner(context, probes);
                  }});

  // Events and scraped metrics for the telemetry queue.
  add_telemetry_rows(options, rows);

  // Scheduled backups.
  rows.push_back(backup_schedules_row(options, layout));

  // Volume snapshots and clones.
  rows.push_back({.name = "volume-snapshots",
                  .kinds = controllers::volume_snapshot_kinds(),
                  .make = controllers::make_snapshot_controller,
                  .any_definition = true,
                  .wakes = controllers::needs_snapshot_controller,
                  .waking_kinds = controllers::kSnapshotWakingKinds});

  // The RuntimeClasses of host programs and virtual machines.
  rows.push_back({.name = "runtime-classes",
                  .kinds = {api::kNodes},
                  .make = controllers::make_runtime_class_installer,
                  .wakes = controllers::enables_runtime_class,
                  .waking_kinds = 1});

  rows.push_back({.name = "runtimes",
                  .prepare = [](auto& client, auto&) { return controllers::install_common_runtime_classes(client); }});

  // Secondary networks of pods. With CNI plugins for the pod network, they are left to Multus.
  rows.push_back({.name = "network-attachments", .any_definition = true});
  if (!options.has("flannel-backend") || options.text("flannel-backend") != "none")
    rows.back().kinds = {api::network_attachments::gvr()};

  // Changes made on site.
  rows.push_back({.name = "on-site",
                  .kinds = {api::kNodes},
                  .make = onsite::make_keeper,
                  .wakes = onsite::wants_book,
                  .waking_kinds = 1});

  return rows;
}

}  // namespace skerry::app
