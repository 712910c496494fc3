#include "kube/auth/pki.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "kube/api/node.h"
#include "kube/auth/bundle.h"
#include "kube/auth/signing_request.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"

namespace skerry::auth {
namespace {

void add_name(CertificateSpec& spec, const std::string& name) {
  auto& names = IpAddress::parse(name) ? spec.ips : spec.dns_names;
  for (const auto& n : names)
    if (n == name) return;
  if (!name.empty()) names.push_back(name);
}

CertificateSpec serving_spec(const PkiOptions& options) {
  CertificateSpec spec;
  spec.common_name = "skerry";
  spec.organizations = {"skerry"};
  spec.server = true;
  spec.dns_names = {"localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc",
                    "kubernetes.default.svc." + options.cluster_domain};
  spec.ips = {"127.0.0.1", "::1"};
  add_name(spec, options.service_ip);
  for (const auto& san : options.tls_sans) add_name(spec, san);
  return spec;
}

CertificateSpec client_spec(const std::string& user, const std::vector<std::string>& groups) {
  CertificateSpec spec;
  spec.common_name = user;
  spec.organizations = groups;
  spec.client = true;
  return spec;
}

// A user's files may have been copied a moment before the first start. They must reach the disk before anything that
// depends on them does.
Status sync_supplied_files(const std::string& dir) {
  for (const std::string& name : TRY(os::list_directory(dir))) {
    if (!name.ends_with(".crt") && !name.ends_with(".key")) continue;
    const std::string path = dir + name;
    const os::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() >= 0 && ::fsync(file.get()) != 0 && errno != EINVAL && errno != EROFS)
      return errno_error("fsync " + path, errno);
  }
  return {};
}

}  // namespace

Result<Pki> Pki::open(const PkiOptions& options, const Clock& clock) {
  std::error_code ec;
  std::filesystem::create_directories(options.dir, ec);
  if (ec) return internal_error("making " + options.dir + ": " + ec.message());
  std::filesystem::permissions(options.dir, std::filesystem::perms::owner_all, ec);
  const std::string dir = options.dir + "/";
  TRY(carry_out_pending(options.dir));
  if (!os::exists(dir + "kubelet-ca.crt")) TRY(sync_supplied_files(dir));
  Pki pki(TRY(Authority::load_or_create(dir + "server-ca", "skerry-server-ca")),
          TRY(Authority::load_or_create(dir + "client-ca", "skerry-client-ca")),
          TRY(Authority::load_or_create(dir + "kubelet-ca", "skerry-kubelet-ca")),
          TRY(Authority::load_or_create(dir + "request-header-ca", "skerry-request-header-ca")));
  pki.earliest_ = options.earliest;
  pki.node_lifetime_ = options.node_lifetime;
  pki.lineages_ = TRY(read_lineages(options.dir));
  pki.issued_->lock()->options = options;
  TRY(pki.renew(clock));
  pki.token_key_pem_ = TRY(load_or_create_private_key(dir + "service.key"));
  return pki;
}

Status Pki::renew(const Clock& clock) { return renew(*issued_->lock(), clock); }

void Pki::add_server_name(const std::string& name) { issued_->lock()->options.tls_sans.push_back(name); }

Status Pki::renew(Issued& issued, const Clock& clock) const {
  const std::string dir = issued.options.dir + "/";
  const auto leaf = [&](const Authority& authority, const char* name, const CertificateSpec& spec) {
    return chained(authority, authority.load_or_issue(dir + name, spec, now(clock)));
  };
  issued.serving = TRY(leaf(server_ca_, "serving-kube-apiserver", serving_spec(issued.options)));
  issued.kubelet_client =
      TRY(leaf(kubelet_ca_, "client-kube-apiserver", client_spec("kube-apiserver-kubelet-client", {})));
  issued.front_proxy_client =
      TRY(leaf(front_proxy_ca_, "client-auth-proxy", client_spec(std::string(kFrontProxyName), {})));
  issued.admin = TRY(leaf(client_ca_, "client-admin", client_spec("system:admin", {"system:masters"})));
  return {};
}

Result<KeyPair> Pki::issue_node_client(const std::string& node, const std::string& claim, const Clock& clock) const {
  CertificateSpec spec = client_spec(api::user_of_node(node), {"system:nodes"});
  spec.uid = claim;
  return chained(client_ca_, client_ca_.issue(spec, now(clock)));
}

Result<KeyPair> Pki::issue_node_serving(const std::string& node, const Clock& clock) const {
  CertificateSpec spec;
  spec.common_name = api::user_of_node(node);
  spec.organizations = {"system:nodes"};
  spec.server = true;
  add_name(spec, node);
  return chained(kubelet_ca_, kubelet_ca_.issue(spec, now(clock)));
}

Result<Pki::NodeCertificates> Pki::certify_node(const std::string& node, const std::string& claim,
                                                const std::string& public_key, const Clock& clock) const {
  constexpr size_t kP256Bytes = 91;
  if (public_key.size() != kP256Bytes) return Error(Reason::kBadRequest, "the key has to be one of P-256");
  SigningRequest request{api::user_of_node(node), {"system:nodes"}, {}, public_key};
  Grant grant;
  grant.digital_signature = true;
  grant.not_after = now(clock) + node_lifetime_;
  grant.uid = claim;
  NodeCertificates made;
  made.client = TRY(client_ca_.sign(request, grant)) + lineage(client_ca_).cross_pem;
  (IpAddress::parse(node) ? request.names.ips : request.names.dns).push_back(node);
  grant.server = true;
  grant.uid.clear();
  made.serving = TRY(kubelet_ca_.sign(request, grant)) + lineage(kubelet_ca_).cross_pem;
  return made;
}

std::string Pki::node_terms() const {
  return sha256_hex(trusted(server_ca_) + std::to_string(node_lifetime_.count())).substr(0, 16);
}

const Lineage& Pki::lineage(const Authority& a) const {
  return lineages_[&a == &server_ca_ ? 0 : &a == &client_ca_ ? 1 : &a == &kubelet_ca_ ? 2 : 3];  // kAuthorityNames
}

std::string Pki::trusted(const Authority& authority) const {
  const Lineage& past = lineage(authority);
  std::string all = first_certificate(authority.cert_pem());
  for (size_t i = 0; i < past.trusted; ++i) all += first_certificate(past.earlier[i]);
  return all;
}

std::string Pki::published_server_ca() const { return trusted(server_ca_) + issuers_in(server_ca_.cert_pem()); }

// Without the authority's own certificate, at which a chain would end.
Result<KeyPair> Pki::chained(const Authority& authority, Result<KeyPair> pair) const {
  if (const std::string& cross = lineage(authority).cross_pem; pair && !cross.empty())
    pair->cert_pem = pair->cert_pem.substr(0, pair->cert_pem.find("-----BEGIN", 1)) + cross;
  return pair;
}

std::vector<std::string> Pki::ca_hashes() const {
  std::vector<std::string> all = token_hashes_of(server_ca_.cert_pem());
  for (const std::string& earlier : lineage(server_ca_).earlier)
    for (std::string& hash : token_hashes_of(earlier)) all.push_back(std::move(hash));
  return all;
}

const std::string& Pki::server_ca_named(std::string_view hash) const {
  for (const std::string& earlier : lineage(server_ca_).earlier)
    if (!hash.empty() && pinned_ca(earlier, hash)) return earlier;
  return server_ca_.cert_pem();
}

Result<std::string> Pki::sign(std::string_view signer, const SigningRequest& request,
                              const std::vector<std::string>& usages, std::optional<int64_t> seconds,
                              const std::string& claim, const Clock& clock) const {
  Grant grant = TRY(check_request(signer, request, usages));
  // As Kubernetes dates them: back a little, for clocks that are behind, and short ones for all the time that was
  // asked.
  constexpr std::chrono::minutes kBackdated(5), kShortest(10);
  constexpr std::chrono::hours kShort(8);
  const std::chrono::seconds life =
      std::clamp<std::chrono::seconds>(std::chrono::seconds(seconds.value_or(INT32_MAX)), kShortest, kValidity);
  grant.not_before = now(clock) - kBackdated;
  grant.not_after = grant.not_before + life + (life < kShort ? kBackdated : std::chrono::minutes(0));
  if (!api::node_of_user(request.common_name).empty()) grant.uid = claim;
  return (signer == kKubeletServingSigner ? kubelet_ca_ : client_ca_).sign(request, grant);
}

std::string claim_secret(std::string_view node) { return std::string(node) + ".node-password.skerry"; }

std::string make_kubeconfig(const std::string& server_url, const std::string& ca_pem, const KeyPair& client,
                            const std::string& name) {
  return "apiVersion: v1\nkind: Config\nclusters:\n- cluster:\n    certificate-authority-data: " +
         base64_encode(ca_pem) + "\n    server: " + server_url + "\n  name: " + name +
         "\ncontexts:\n- context:\n    cluster: " + name + "\n    user: " + name + "\n  name: " + name +
         "\ncurrent-context: " + name + "\npreferences: {}\nusers:\n- name: " + name +
         "\n  user:\n    client-certificate-data: " + base64_encode(client.cert_pem) +
         "\n    client-key-data: " + base64_encode(client.key_pem) + "\n";
}

}  // namespace skerry::auth
