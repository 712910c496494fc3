#include "kubectl/commands/globals.h"

namespace skerry::kubectl {

std::vector<Flag> global_flags() {
  using enum FlagType;
  return {
      {"as", 0, kString, "", "Act as this user. A service account is written system:serviceaccount:NAMESPACE:NAME."},
      {"as-group", 0, kArray, "", "With --as, act as a member of this group. Repeatable."},
      {"as-uid", 0, kString, "", "With --as, act with this user ID."},
      {"as-user-extra", 0, kArray, "", "With --as, an extra attribute of the user, written KEY=VALUE. Repeatable."},
      {"cache-dir", 0, kString, "",
       "Folder in which what the server offers is remembered (default: $KUBECACHEDIR or ~/.kube/cache)"},
      {"certificate-authority", 0, kString, "", "PEM file with the CAs that may sign the server's certificate."},
      {"client-certificate", 0, kString, "", "PEM file with the certificate to log in with."},
      {"client-key", 0, kString, "", "PEM file with the private key of --client-certificate."},
      {"cluster", 0, kString, "", "Connect to this cluster entry instead of the context's."},
      {"context", 0, kString, "", "Use this context instead of the current one."},
      {"disable-compression", 0, kBool, "false", "Do not ask the server for compressed responses."},
      {"insecure-skip-tls-verify", 0, kBool, "false",
       "Accept any server certificate. Anyone on the network path can then read and change requests."},
      {"kubeconfig", 0, kString, "", "Read this file instead of $KUBECONFIG or ~/.kube/config."},
      {"kuberc", 0, kString, "",
       "Path to a file of preferences; \"off\" for none. Preferences are not read by this client yet."},
      {"log-flush-frequency", 0, kDuration, "5s", "Accepted for compatibility: logs are written at once"},
      {"match-server-version", 0, kBool, "false", "Fail if the server's version differs from this client's."},
      {"namespace", 'n', kString, "", "Work in this namespace instead of the context's."},
      {"password", 0, kString, "", "Password that goes with --username."},
      {"profile", 0, kString, "none", "Accepted for compatibility: this client has no profiles"},
      {"profile-output", 0, kString, "profile.pprof", "Accepted for compatibility: this client has no profiles"},
      {"request-timeout", 0, kString, "0", "Time limit of each request, such as 30s. 0 means no limit."},
      {"server", 's', kString, "", "URL of the API server, instead of the kubeconfig's."},
      {"tls-server-name", 0, kString, "",
       "Host name that the server's certificate must match, if it is not the one in the URL."},
      {"token", 0, kString, "", "Log in with this bearer token."},
      {"user", 0, kString, "", "Log in with this user entry instead of the context's."},
      {"username", 0, kString, "", "Log in with this name, by HTTP basic authentication."},
      {"v", 'v', kInt, "0", "How much to log. From 6 on, each request is logged."},
      {"vmodule", 0, kString, "", "Accepted for compatibility: -v counts for all of the client"},
      {"warnings-as-errors", 0, kBool, "false", "Fail at the end if the server sent a warning."},
  };
}

}  // namespace skerry::kubectl
