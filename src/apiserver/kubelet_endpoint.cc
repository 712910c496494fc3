#include "apiserver/kubelet_endpoint.h"

#include "api/node.h"

namespace skerry::apiserver {

Result<http::Upstream> kubelet_endpoint(const Json& node, const auth::Pki& pki) {
  const std::string name = json::str(node, {"metadata", "name"});
  const auto addresses = api::machine_addresses(node);
  if (addresses.empty()) return Error(Reason::kServiceUnavailable, "no address known for node \"" + name + "\"");
  http::Upstream upstream;
  upstream.host = addresses[0];
  upstream.port =
      static_cast<uint16_t>(json::integer(node, {"status", "daemonEndpoints", "kubeletEndpoint", "Port"}, 10250));
  http::ClientTls& tls = upstream.tls.emplace();
  tls.ca_pem = pki.kubelet_ca().cert_pem();
  const auth::KeyPair own = pki.kubelet_client();  // now: it is renewed
  tls.cert_pem = own.cert_pem;
  tls.key_pem = own.key_pem;
  tls.server_name = name;  // its certificate always has the name, whatever its addresses become
  return upstream;
}

}  // namespace skerry::apiserver
