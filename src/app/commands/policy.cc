// `skerry policy`: who may talk to whom.
#include <cstdio>

#include "app/commands/command_line.h"
#include "app/commands/usage.h"
#include "kube/client/remote_client.h"
#include "kube/kubeconfig/client_config.h"
#include "kube/kubeconfig/credentials.h"
#include "net/policy/explain.h"

namespace skerry::app {
namespace {

Result<client::RemoteOptions> server_of(const kubeconfig::RestConfig& config, const Clock& clock) {
  if (!config.unix_path.empty() || !config.proxy.empty() || !config.impersonation.user.empty())
    return Error(Reason::kBadRequest,
                 "the kubeconfig uses a Unix socket, a proxy or impersonation, which this command does not support. "
                 "Choose another with --kubeconfig or --context");
  const kubeconfig::Access access =
      TRY(kubeconfig::Credentials(config, kubeconfig::Environment::of_process(), clock).access());
  client::RemoteOptions remote;
  remote.server = config.server;
  remote.tls = access.tls;
  constexpr std::string_view kBearer = "Bearer ";
  if (const std::string header(access.headers.get("Authorization")); header.starts_with(kBearer))
    remote.bearer_token = header.substr(kBearer.size());
  return remote;
}

Status execute_policy(const Options& options) {
  const auto& words = options.rest();
  const bool one = words.size() == 4 && words[0] == "check";
  if (!one && !(words.size() == 2 && words[0] == "matrix")) return wrong_arguments("policy", options.rest());
  kubeconfig::Overrides flags;
  flags.kubeconfig = options.text("kubeconfig");
  flags.context = options.text("context");
  flags.ns = options.text("namespace");
  kubeconfig::ClientConfig config(std::move(flags), kubeconfig::Environment::of_process());
  const std::string ns = TRY(config.ns()).name;
  SystemClock clock;
  client::RemoteClient client(TRY(server_of(TRY(config.rest_config()), clock)), clock);
  const policy::Explanation answer = TRY(one ? policy::explain_connection(client, ns, words[1], words[2], words[3])
                                             : policy::explain_namespace(client, ns, words[1]));
  std::fputs(answer.text.c_str(), stdout);
  std::fflush(stdout);
  if (!answer.allowed) return Error(Reason::kForbidden, "the connection is denied");
  return {};
}

}  // namespace

std::vector<Option> policy_options() {
  std::vector<Option> out = all_options();
  out.push_back({"namespace", 'n', OptionType::kString, "", "Policies",
                 "Namespace of the pods (default: that of the kubeconfig context)", "NAME"});
  out.push_back({"kubeconfig", 0, OptionType::kString, "", "Policies",
                 "Kubeconfig file to use (default: the same as kubectl)", "FILE"});
  out.push_back({"context", 0, OptionType::kString, "", "Policies",
                 "Kubeconfig context to use (default: the current one)", "NAME"});
  return out;
}

int run_policy(const Args& args) {
  return run_command(
      {.name = "policy", .table = policy_options(), .takes_words = true, .forgives_files = true, .run = execute_policy},
      args);
}

}  // namespace skerry::app
