// The two permanent secrets of a cluster. With the nodes' a machine becomes a node, and gets no key but its own; with
// the servers' it gets all of the cluster's. One that nodes have had never becomes the servers'. They are the same
// only in an HA cluster that was created with a plain `token` and no `agent-token`, as in k3s.
#pragma once

#include <string>
#include <vector>

#include "control/cluster/cluster_options.h"
#include "kube/layout/layout.h"
#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::app {

inline std::string server_token_file(const Layout& layout) { return layout.server_dir() + "/server-token"; }

// From their twins. Machines join with the tokens, and snapshots are encrypted with them.
void restore_missing_tokens(const Layout& layout);
// Empty if the file is missing or damaged. Any other failure is an error, so that the file is not replaced.
Result<std::string> read_replaceable_secret(const std::string& path);

// Secrets alone; empty: none.
struct ServerTokens {
  std::string nodes, servers;
  bool operator==(const ServerTokens&) const = default;
};

// Pure: what the settings make of those that are kept. `token` is the servers' where there is an `agent_token`, or
// where this server `joins` with it; else it is the nodes'. A token that both share is replaced for both.
Result<ServerTokens> choose_tokens(const std::string& token, const std::string& agent_token, bool joins,
                                   ServerTokens kept);
// The same, kept on the disk; what is missing is made. The servers' only where there may be `several`.
Result<ServerTokens> load_tokens(const ClusterOptions& options, const Layout& layout, bool several, Random& random);

// Of the token that `source` gives; empty if it gives none.
std::string given_secret_of(const auth::TokenSource& source);
// With which snapshots are sealed and opened: this machine's token, the servers' rather than the nodes'; then the one
// that the settings give. Their secrets alone.
std::vector<std::string> snapshot_secrets(const Layout& layout, const auth::TokenSource& token);

}  // namespace skerry::app
