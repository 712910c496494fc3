// Pki: every key and certificate of one cluster, below one folder (k3s: server/tls).
//
// Four authorities, each trusted by those alone who have to:
//   server-ca   signs what the API server shows; every client trusts it, so nobody else gets anything from it
//   client-ca   signs what clients show the API server: the administrator, components, nodes
//   kubelet-ca  is between the API server and the kubelets: it signs what either shows the other, and neither the API's
//               clients nor the API server, when it is asked, believe it. What a kubelet is shown is good for nothing
//               else.
//   request-header-ca  signs what the API server shows the servers behind it (APIServices). Whoever shows that may say
//               in headers for whom he asks, so nobody else gets anything from it.
//
// Files are made on first use, renewed by open() and renew() when less than 90 days are left or when another authority
// signed them (as older versions did), mode 0600. open() also carries out a rotation (rotation.h). Thread-safe.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/auth/certificates.h"
#include "kube/auth/rotation.h"
#include "lib/base/guarded.h"

namespace skerry::auth {

struct PkiOptions {
  std::string dir;                       // <data-dir>/server/tls
  std::vector<std::string> tls_sans;     // further names and addresses of the API server: DNS names or IPs
  std::string service_ip = "10.43.0.1";  // of the Service "kubernetes"
  std::string cluster_domain = "cluster.local";
  // It cannot be earlier than that, whatever the clock says: when this program was made. What a server issues in 1970
  // is then good for those whose clock is right, and for itself once its own is.
  WallTime earliest{};
  std::chrono::seconds node_lifetime = std::chrono::days(7);  // of what certify_node() gives
};

class Pki {
 public:
  static Result<Pki> open(const PkiOptions& options, const Clock& clock);
  // While in use: issues anew what is due. Names and addresses stay those it was opened with, and those added since.
  Status renew(const Clock& clock);
  // The API server has this name or address as well, from the next renew() on.
  void add_server_name(const std::string& name);

  const Authority& server_ca() const { return server_ca_; }
  const Authority& client_ca() const { return client_ca_; }
  const Authority& kubelet_ca() const { return kubelet_ca_; }
  const Authority& front_proxy_ca() const { return front_proxy_ca_; }
  // Of one of these four: its certificate, and those of the earlier ones that are still trusted. The issuers of a
  // user's CA are left out (bundle.h).
  std::string trusted(const Authority& authority) const;
  // For kubeconfigs and pods. It includes the server CA's issuers, because many TLS libraries need a root.
  std::string published_server_ca() const;
  KeyPair serving() const { return issued_->lock()->serving; }                        // the API server's own
  KeyPair kubelet_client() const { return issued_->lock()->kubelet_client; }          // API server to kubelet
  KeyPair front_proxy_client() const { return issued_->lock()->front_proxy_client; }  // API server to those behind it
  KeyPair admin() const { return issued_->lock()->admin; }                            // system:admin, system:masters
  const std::string& token_key_pem() const { return token_key_pem_; }                 // signs service account tokens
  WallTime earliest() const { return earliest_; }

  // What join tokens pin: SHA-256 of what /cacerts answers. JoinToken{pki.ca_hash(), "node", secret}.format().
  std::string ca_hash() const { return sha256_hex(server_ca_.cert_pem()); }
  // The token_hashes_of() of the server CA and of all earlier ones, the latest first: tokens that name any lead here.
  std::vector<std::string> ca_hashes() const;
  // What /cacerts answers who asks for that hash: the authority that has it, or else the present one.
  const std::string& server_ca_named(std::string_view hash) const;

  // A node's: system:node:<name> in system:nodes, with the uid of its claim to that name; and what its kubelet shows
  // the API server. That has the node's name alone, which is what the API server looks for at whatever address the node
  // says it has.
  Result<KeyPair> issue_node_client(const std::string& node, const std::string& claim, const Clock& clock) const;
  Result<KeyPair> issue_node_serving(const std::string& node, const Clock& clock) const;
  // The same two for a key that stays with the node (DER, P-256), and for a short time. PEM.
  struct NodeCertificates {
    std::string client, serving;
  };
  Result<NodeCertificates> certify_node(const std::string& node, const std::string& claim,
                                        const std::string& public_key, const Clock& clock) const;
  std::chrono::seconds node_lifetime() const { return node_lifetime_; }
  // Changes when nodes should come for others: with the authorities that are trusted, and with that time.
  std::string node_terms() const;

  // What somebody else asked one of the cluster's own signers for (signing_request.h): one certificate, PEM. BadRequest
  // where that signer does not sign it. `seconds`: as long as he asks, at most a year and at least ten minutes.
  // `claim`: as above, where it is for a node.
  Result<std::string> sign(std::string_view signer, const SigningRequest& request,
                           const std::vector<std::string>& usages, std::optional<int64_t> seconds,
                           const std::string& claim, const Clock& clock) const;

 private:
  struct Issued {
    PkiOptions options;
    KeyPair serving, kubelet_client, front_proxy_client, admin;
  };
  Pki(Authority s, Authority c, Authority k, Authority f)
      : server_ca_(std::move(s)), client_ca_(std::move(c)), kubelet_ca_(std::move(k)), front_proxy_ca_(std::move(f)) {}
  Status renew(Issued& issued, const Clock& clock) const;
  const Lineage& lineage(const Authority& authority) const;
  // With the way to the earlier authorities behind it, if there are any.
  Result<KeyPair> chained(const Authority& authority, Result<KeyPair> pair) const;
  WallTime now(const Clock& clock) const { return std::max(clock.now(), earliest_); }

  Authority server_ca_, client_ca_, kubelet_ca_, front_proxy_ca_;
  std::unique_ptr<Guarded<Issued>> issued_ = std::make_unique<Guarded<Issued>>();
  std::string token_key_pem_;
  WallTime earliest_{};
  std::chrono::seconds node_lifetime_{};
  Lineages lineages_;
};

// Whom front_proxy_client() names.
inline constexpr std::string_view kFrontProxyName = "system:auth-proxy";

// The Secret in kube-system whose uid is a machine's claim to its node's name (control/apiserver/node_names.h).
std::string claim_secret(std::string_view node);

// A kubeconfig with embedded certificates.
std::string make_kubeconfig(const std::string& server_url, const std::string& ca_pem, const KeyPair& client,
                            const std::string& name = "default");

}  // namespace skerry::auth
