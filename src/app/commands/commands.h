// The subcommands of the executable. Each takes the words after its name and returns the exit code.
#pragma once

#include <string>
#include <vector>

namespace skerry::app {

using Args = std::vector<std::string>;

int run_server(const Args& args);
int run_agent(const Args& args);
int run_gitops(const Args& args);
int run_hub(const Args& args);
int run_site(const Args& args);
int run_token(const Args& args);
int run_certificate(const Args& args);
int run_swap(const Args& args);
int run_witness(const Args& args);
int run_member(const Args& args);
int run_api(const Args& args);
int run_images(const Args& args);
int run_ps(const Args& args);
int run_logs(const Args& args);
int run_exec(const Args& args);
int run_backup(const Args& args);
int run_volume_copier(const Args& args);
int run_datastore(const Args& args);
int run_snapshot(const Args& args);
int run_secrets_encrypt(const Args& args);
int run_upgrade(const Args& args);
int run_ui(const Args& args);
int run_support_bundle(const Args& args);
int run_killall(const Args& args);
int run_check_config(const Args& args);
int run_completion(const Args& args);
int run_complete(const Args& args);   // hidden: what may follow on a command line
int run_reference(const Args& args);  // hidden: prints a generated part of the manual
int run_dns(const Args& args);        // hidden: the DNS server of a node, which server and agent start
int run_uninstall(const Args& args);
int run_on_site(const Args& args);
int run_rollout(const Args& args);
int run_policy(const Args& args);
int run_ready(const Args& args);
int run_version(const Args& args);
int run_kubectl(const Args& args);

}  // namespace skerry::app
