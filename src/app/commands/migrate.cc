#include "app/commands/migrate.h"

#include <cstdio>
#include <iostream>

#include "app/commands/command_line.h"
#include "app/commands/migrate_settings.h"
#include "app/commands/migrate_takeover.h"
#include "app/commands/usage.h"
#include "kube/kubeconfig/client_config.h"
#include "ops/migrate/assess_cluster.h"
#include "ops/migrate/assess_host.h"
#include "ops/migrate/read_cluster.h"
#include "ops/migrate/read_host.h"

namespace skerry::app {
namespace {

migrate::ClusterFacts read_cluster_to_migrate(const Options& options) {
  kubeconfig::Environment environment = kubeconfig::Environment::of_process();
  environment.node_kubeconfig = "/etc/rancher/k3s/k3s.yaml";
  kubeconfig::ClientConfig config({.kubeconfig = options.text("kubeconfig"), .context = options.text("context")},
                                  environment);
  const auto rest = config.rest_config();
  if (!rest) return {.error = rest.error().message};
  return migrate::read_cluster(*rest);
}

// Returns the exit code.
Result<int> check_migration(const Options& options) {
  const migrate::ClusterFacts cluster = read_cluster_to_migrate(options);
  const migrate::HostFacts host =
      migrate::read_host(read_k3s_setup(options.text("k3s-data-dir"), options.text("data-dir")).settings);
  migrate::Findings findings = migrate::assess_cluster(cluster);
  for (migrate::Finding& finding : migrate::assess_host(host, cluster)) findings.push_back(std::move(finding));

  if (options.text("output") == "json")
    std::cout << migrate::to_json(findings).dump(2, ' ', false, Json::error_handler_t::replace) << "\n";
  else std::cout << migrate::to_text(findings);
  if (!std::cout.flush() || std::fflush(stdout) != 0) return internal_error("cannot write the report");
  if (migrate::count(findings, migrate::Verdict::kBlocker) > 0) return 1;
  return migrate::count(findings, migrate::Verdict::kNotChecked) > 0 ? 3 : 0;
}

// Returns the exit code, or an error in the arguments.
Result<int> run_migrate_subcommand(const Args& args) {
  Options options(migrate_options());
  TRY(options.load(args, process_environment()));
  if (options.rest().size() != 1) return wrong_arguments("migrate", options.rest());
  if (!options.text("data-dir").starts_with('/'))
    return Error(Reason::kBadRequest, "--data-dir must be an absolute path");
  const std::string subcommand = options.rest()[0];
  if (subcommand == "check") return check_migration(options);
  if (options.given("kubeconfig") || options.given("context"))
    return Error(Reason::kBadRequest, "--kubeconfig and --context apply only to `migrate check`");
  if (options.duration("timeout") < seconds(1)) return Error(Reason::kBadRequest, "--timeout must be at least 1s");
  const Status done = run_takeover_command(subcommand, options);
  if (!done) std::cerr << "skerry migrate: " << done.error().message << "\n";
  return done ? 0 : 1;
}

}  // namespace

// Naming the variable of data-dir makes it a flag of this command, which reads no configuration file.
std::vector<Option> migrate_options() {
  using enum OptionType;
  constexpr std::string_view kGroup = "Migration";
  return {{"output", 'o', kString, "text", kGroup, "Format of the report and the status", "text|json"},
          {"kubeconfig", 0, kString, "", kGroup,
           "Kubeconfig file to use (default: the same as kubectl, or else that of k3s)", "FILE"},
          {"context", 0, kString, "", kGroup, "Kubeconfig context to use (default: the current one)", "NAME"},
          {"timeout", 0, kString, "5m", kGroup, "Time for pods to stop, and then for the workloads to be healthy again",
           "DURATION"},
          {"force", 0, kBool, "false", kGroup,
           "Migrate despite blockers in single objects, or roll back despite the listed risks"},
          {"k3s-data-dir", 0, kString, "", kGroup, "Data directory of k3s (default: the one in its settings)", "DIR"},
          {"data-dir", 'd', kString, "/var/lib/skerry", kGroup, "Data directory of Skerry", "DIR", "SKERRY_DATA_DIR"}};
}

int run_migrate(const Args& args) {
  if (const auto code = handle_usage("migrate", args)) return *code;
  const Result<int> code = run_migrate_subcommand(args);
  if (!code) std::cerr << "skerry migrate: " << code.error().message << "\n";
  return code.value_or(2);
}

}  // namespace skerry::app
