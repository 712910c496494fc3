// References: what Ingresses depend on beyond their Services and Secrets. Pure.
//
// The server resolves names, chains and permissions once and publishes the result (kube/api/ingress_references.h), so
// nodes watch no further kinds and can read only what served Ingresses use. What is missing there closes the route.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::ingress {

inline const api::Gvr kMiddlewares{"traefik.io", "v1alpha1", "middlewares"};
inline const api::Gvr kServersTransports{"traefik.io", "v1alpha1", "serverstransports"};

inline constexpr char kTraefikAnnotations[] = "traefik.ingress.kubernetes.io/";
inline constexpr char kBackendHosts[] = "skerry.io/backend-hosts";  // of a Namespace
inline constexpr size_t kMostMiddlewaresOfIngress = 32;

// An entry that could not be resolved is {"error": WHY}, and one that is not known yet is null.
class References {
 public:
  virtual ~References() = default;

  virtual Json service(const std::string& key) = 0;  // null: it does not exist
  // For "NAMESPACE-NAME@kubernetescrd", named in the namespace `ns`: a list of {"key", "spec"} in which chains are
  // replaced by their members. An item of basicAuth also has "users", an htpasswd file in base64.
  virtual const Json& middlewares(const std::string& ns, const std::string& reference) = 0;
  virtual const Json& transport(const std::string& ns, const std::string& reference) = 0;  // {"key", "spec"}
  // A string: the hosts that the namespace's ExternalName backends may name.
  virtual const Json& backend_hosts(const std::string& ns) = 0;
};

// On a node: answers from what the server has published.
class PublishedReferences final : public References {
 public:
  using FindService = std::function<Json(const std::string& key)>;
  explicit PublishedReferences(FindService find_service = nullptr, Json published = Json())
      : find_service_(std::move(find_service)), published_(std::move(published)) {}

  Json service(const std::string& key) override { return find_service_ ? find_service_(key) : Json(); }
  const Json& middlewares(const std::string& ns, const std::string& reference) override;
  const Json& transport(const std::string& ns, const std::string& reference) override;
  const Json& backend_hosts(const std::string& ns) override;
  bool was_needed() const { return needed_; }

 private:
  FindService find_service_;
  Json published_;
  bool needed_ = false;
};

// On the server: resolves what it is asked for, and collects the answers for the nodes.
class ResolvedReferences final : public References {
 public:
  struct Cluster {
    std::function<Json(const api::Gvr&, const std::string& key)> find;  // null: it does not exist
    std::function<std::vector<std::string>(const api::Gvr&)> keys;
  };
  explicit ResolvedReferences(Cluster cluster) : cluster_(std::move(cluster)) {}

  Json service(const std::string& key) override { return cluster_.find(api::kServices, key); }
  const Json& middlewares(const std::string& ns, const std::string& reference) override;
  const Json& transport(const std::string& ns, const std::string& reference) override;
  const Json& backend_hosts(const std::string& ns) override;
  const Json& published() const { return published_; }  // null: nothing was asked for

 private:
  const Json& remember(const char* part, const std::string& ns, const std::string& name,
                       const std::function<Result<Json>()>& resolve);
  Result<std::string> key_of_reference(const api::Gvr& gvr, const std::string& ns, const std::string& reference) const;
  Status add_middleware(const std::string& ns, const std::string& key, size_t& visited, Json& list) const;

  Cluster cluster_;
  Json published_;
  std::map<std::string, size_t> bytes_;  // by namespace; "": of all
};

// "NAME.NAMESPACE.svc", with or without a cluster domain that ends in ".local" -> "NAMESPACE/NAME". Otherwise empty.
std::string service_of_dns_name(std::string_view name);

}  // namespace skerry::ingress
