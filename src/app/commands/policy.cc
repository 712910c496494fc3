// `skerry policy`: who may talk to whom.
#include <cstdio>

#include "app/commands/command_line.h"
#include "kube/client/remote_client.h"
#include "kube/kubeconfig/client_config.h"
#include "kube/kubeconfig/credentials.h"
#include "net/policy/explain.h"

namespace skerry::app {
namespace {

constexpr const char* kPolicyUsage =
    "Tells who may talk to whom, and which network policy says so. It asks the cluster as kubectl would.\n\n"
    "Usage: skerry policy check FROM TO PORT  one connection: allowed (exit code 0) or denied (1), and why\n"
    "       skerry policy matrix PORT         all between the pods of a namespace\n\n"
    "FROM and TO are POD, NAMESPACE/POD, an address, @ingress or @dns. PORT is the pod's: 80, 53/udp, 9000/sctp.\n\n"
    "Flags: -n, --namespace NAME\n"
    "       --kubeconfig FILE, --context NAME\n";

Result<client::RemoteOptions> server_of(const kubeconfig::RestConfig& config, const Clock& clock) {
  if (!config.unix_path.empty() || !config.proxy.empty() || !config.impersonation.user.empty())
    return Error(Reason::kBadRequest, "this needs a kubeconfig that leads straight to a server, without impersonation");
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
  if (!one && !(words.size() == 2 && words[0] == "matrix"))
    return Error(Reason::kBadRequest, "check FROM TO PORT or matrix PORT, please (see --help)");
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
  out.push_back({"namespace", 'n', OptionType::kString, "", "Policies", "of the pods", "NAME"});
  out.push_back({"kubeconfig", 0, OptionType::kString, "", "Policies", "as for kubectl", "FILE"});
  out.push_back({"context", 0, OptionType::kString, "", "Policies", "as for kubectl", "NAME"});
  return out;
}

int run_policy(const Args& args) {
  return run_command({.name = "policy",
                      .table = policy_options(),
                      .help = kPolicyUsage,
                      .takes_words = true,
                      .forgives_files = true,
                      .run = execute_policy},
                     args);
}

}  // namespace skerry::app
