#include "app/commands/command_table.h"

#include "kube/api/volume_copy.h"

#include "app/commands/containers.h"
#include "net/dns/process.h"

namespace skerry::app {

std::vector<Option> version_options() {
  return {{"licenses", 0, OptionType::kBool, "false", "General", "print the notices of third-party parts"}};
}

namespace {
// What killall, uninstall and ready read themselves, for completion.
std::vector<Option> with_service(std::vector<Option> more) {
  more.insert(more.begin(),
              {"service", 0, OptionType::kList, "", "General", "name of a service that install.sh has set up", "NAME"});
  for (Option& o : all_options()) more.push_back(o);
  return more;
}
std::vector<Option> target_options() { return with_service({}); }
std::vector<Option> ready_options() {
  return with_service(
      {{"timeout", 0, OptionType::kInt, "0", "General", "how long to wait", "SECONDS"},
       {"current", 0, OptionType::kBool, "false", "General", "ask whether what runs is what is installed"}});
}
}  // namespace

int run_dns(const Args& args) { return dns::process_main(args); }

const std::vector<Command>& commands() {
  static const std::vector<Command> table = {
      {"server", "Run a cluster", run_server, "run the control plane, and a node unless told otherwise",
       server_options},
      {"agent", "Run a cluster", run_agent, "run a node that joins a server", agent_options},
      {"token", "Run a cluster", run_token, "print the token with which nodes join; make tokens that end",
       token_options, "server|create|list|delete"},
      {"swap", "Run a cluster", run_swap, "let a blank machine take the place of a box that has died", swap_options,
       "enable|disable|approve|status"},
      {"witness", "Run a cluster", run_witness, "be the third vote of a cluster of two servers", witness_options,
       "token"},
      {"member", "Run a cluster", run_member, "list the servers of this machine's cluster; remove one", member_options,
       "list|remove|promote|add-witness"},
      {"hub", "Run a cluster", run_hub, "run the hub of a fleet of clusters; look at its sites, steer its roll-outs",
       hub_command_options, "token|sites|status|plan|pause|resume|abort|retry|confirm|revoke|reset"},
      {"site", "Run a cluster", run_site, "tell how this server stands with its hub; hold back what comes from there",
       site_command_options, "status|hold|release"},

      {"ui", "Use a cluster", run_ui, "print a link to the web page of this machine's server, for looking", ui_options},
      {"kubectl", "Use a cluster", run_kubectl, "the Kubernetes client, also under that name; --local asks this node",
       nullptr, "..."},
      {"rollout", "Use a cluster", run_rollout, "follow and steer a canary or blue-green update", rollout_options,
       "status|promote|abort|retry"},
      {"on-site", "Use a cluster", run_on_site, "list what people have changed on nodes; accept or discard it",
       all_options, "list|accept|discard"},
      {"policy", "Use a cluster", run_policy, "tell who may talk to whom, and which network policy says so",
       policy_options, "check|matrix"},
      {"backup", "Use a cluster", run_backup, "save and restore a namespace with the data of its volumes",
       backup_options, "create|restore|list|delete"},
      {"gitops", "Use a cluster", run_gitops, "tell and steer what this machine's server applies from git",
       gitops_options, "status|diff|sync|suspend|resume"},

      {"ps", "Look after this machine", run_ps,
       "list the containers of this node, also when skerry or its server are down", ps_options},
      {"logs", "Look after this machine", run_logs, "print the log of a container of this node, likewise",
       logs_options},
      {"exec", "Look after this machine", run_exec, "run a command in a container of this node, likewise",
       exec_options},
      {"check-config", "Look after this machine", run_check_config,
       "tell what this machine has of what Skerry needs, and how to get the rest", check_config_options},
      {"support-bundle", "Look after this machine", run_support_bundle,
       "write one file with what a helper needs, without secrets", support_bundle_options},
      {"images", "Look after this machine", run_images, "list, import and remove container images of this node",
       all_options, "list|import|remove"},
      {"snapshot", "Look after this machine", run_snapshot, "save and restore the state of this machine's server",
       snapshot_options, "save|list|restore|delete|prune|salvage"},
      {"datastore", "Look after this machine", run_datastore,
       "tell where this machine's server keeps its cluster; move that to SQLite, Raft or an etcd", datastore_options,
       "status|move"},
      {"secrets-encrypt", "Look after this machine", run_secrets_encrypt,
       "tell and change how Secrets are encrypted on the disk of this machine's server", all_options,
       "status|enable|disable|prepare|rotate|reencrypt|rotate-keys"},
      {"upgrade", "Look after this machine", run_upgrade,
       "replace Skerry under running pods; it goes back by itself if the new one does not work", upgrade_options,
       "status|back"},
      {"certificate", "Look after this machine", run_certificate,
       "tell when this machine's certificates end; replace them, or the cluster's authorities", certificate_options,
       "check|rotate|rotate-ca"},
      {"killall", "Look after this machine", run_killall,
       "stop every pod of this node and remove what was set up for them", target_options},
      {"uninstall", "Look after this machine", run_uninstall,
       "stop everything, and remove Skerry and all its data from this machine", target_options},
      {"ready", "Look after this machine", run_ready, "wait until the node of this machine is ready", ready_options},

      {"api", "Other", run_api, "convert objects of the API between JSON, YAML and protobuf", api_options, "transcode"},
      {"completion", "Other", run_completion, "print the completion script of a shell", nullptr, "bash|zsh|fish"},
      {"version", "Other", run_version, "print the version", version_options},
      {"dns", "", run_dns, "the DNS server of a node; started by server and agent"},
      {"etcd-snapshot", "", run_snapshot, "as k3s calls `snapshot`"},
      {api::volume_copy::kCopier, "", run_volume_copier, "packs and unpacks volumes; started by a node"},
      {"__complete", "", run_complete, "what may follow on a command line; called by completion scripts"},
  };
  return table;
}

const Command* find_command(std::string_view name) {
  for (auto& c : commands())
    if (c.name == name) return &c;
  return nullptr;
}

}  // namespace skerry::app
