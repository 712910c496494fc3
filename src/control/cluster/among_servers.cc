#include "control/cluster/among_servers.h"

#include <set>

#include "kube/auth/tokens.h"
#include "kube/kubeconfig/rest_config.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/tree/store.h"
#include "store/snapshots/new_identity.h"

namespace skerry::app {
namespace {

constexpr const char* kLastLeaderKey = "/skerry/last-leader";

Status let_go_of_trees(const std::string& folder) {
  if (!os::exists(folder)) return {};
  tree::Store trees(folder);
  for (const std::string& root : TRY(trees.roots())) TRY(trees.remove_root(root));
  return {};
}

Status share_site_key(client::Client& client, const std::string& folder, Random& random) {
  const std::string file = folder + "/key";
  TRY(os::make_dirs(folder, 0700));
  const std::string own = TRY(auth::load_or_create_secret(file, "", random));
  auto secret = client.get(api::kSecrets, "kube-system", backup::kSiteKeySecret);
  if (!secret && secret.error().is(Reason::kNotFound)) {
    Json made;
    made["metadata"]["name"] = backup::kSiteKeySecret;
    made["data"]["key"] = base64_encode(own);
    secret = client.create(api::kSecrets, "kube-system", std::move(made));
  }
  const std::string shared = base64_decode(json::str(TRY(secret)->json(), {"data", "key"})).value_or("");
  return shared.empty() || shared == own ? Status() : auth::write_secret_file(file, shared + "\n");
}

}  // namespace

Status check_among_servers(const ClusterOptions& options, StoreKind kind) {
  if (kind == StoreKind::kSqlite) return {};
  if (options.is_site && options.site_name.empty())
    return Error(Reason::kBadRequest,
                 "site-name: set it to the same value on all servers of this site. A site that is already registered "
                 "has the name of its first server (" +
                     options.node_name() + " if that is this one)");
  return {};
}

std::string kubeconfig_of_servers(const std::string& own_url, const std::vector<KnownServer>& servers,
                                  const std::string& ca_pem, const auth::KeyPair& client) {
  const auto cluster = [&](const std::string& name, const std::string& url, const std::string& more) {
    return "- cluster:\n    certificate-authority-data: " + base64_encode(ca_pem) + "\n" + more + "    server: " + url +
           "\n  name: " + name + "\n";
  };
  const auto context = [](const std::string& name) {
    return "- context:\n    cluster: " + name + "\n    user: default\n  name: " + name + "\n";
  };
  std::string others = std::string("    extensions:\n    - name: ") + kubeconfig::kServersExtension +
                       "\n      extension:\n        servers:\n";
  std::string clusters, contexts = context("default");
  std::set<std::string> names{"default"};
  for (const KnownServer& server : servers) {
    others += "        - " + server.url() + "\n";
    const std::string name = json::dump(Json(names.insert(server.name).second ? server.name : server.url()));
    clusters += cluster(name, server.url(), "");
    contexts += context(name);
  }
  return "apiVersion: v1\nkind: Config\nclusters:\n" + cluster("default", own_url, others) + clusters + "contexts:\n" +
         contexts + "current-context: default\npreferences: {}\nusers:\n- name: default\n  user:\n" +
         "    client-certificate-data: " + base64_encode(client.cert_pem) +
         "\n    client-key-data: " + base64_encode(client.key_pem) + "\n";
}

Status take_over(const std::string& self, store::Store& store, client::Client& client, const ClusterOptions& options,
                 const Layout& layout, Random& random) {
  TRY(store.barrier());
  if (options.is_site) TRY(share_site_key(client, layout.server_dir() + "/site", random));
  const auto last = store.get(kLastLeaderKey);
  if (!last && !last.error().is(Reason::kNotFound)) return last.error();
  if (last && last->value && *last->value == self) return {};
  if (last)
    for (const char* folder : {"/gitops/trees", "/site/trees"}) TRY(let_go_of_trees(layout.server_dir() + folder));
  store::Transaction t;
  t.operations.push_back({store::Operation::Kind::kPut, kLastLeaderKey, make_bytes(self), last ? last->revision : 0});
  t.deletes = true;  // also in a full store
  TRY(store.commit(std::move(t)));
  return {};
}

Result<std::string> url_of_leader(const std::string& self, store::Store& store,
                                  const std::vector<KnownServer>& servers) {
  const auto last = store.get(kLastLeaderKey);
  if (!last && !last.error().is(Reason::kNotFound)) return last.error();
  if (!last || !last->value || *last->value == self)
    return Error(Reason::kServiceUnavailable, "the servers are electing a leader; try again");
  const std::string& leader = *last->value;
  const size_t space = leader.rfind(' ');
  const std::string name = leader.substr(0, space), url = leader.substr(space + 1);
  std::string moved_to;
  for (const KnownServer& server : servers) {
    if (!server.serves) continue;
    if (server.url() == url) return url;
    if (server.name == name) moved_to = server.url();
  }
  return moved_to.empty() ? url : moved_to;
}

}  // namespace skerry::app
