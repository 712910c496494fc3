// What server and nodes agree on about the Ingresses that Skerry serves (docs/networking/ingress.md).
#pragma once

#include <map>
#include <set>
#include <string>

#include "kube/api/gvr.h"
#include "kube/api/ingress_settings.h"
#include "kube/api/object.h"

namespace skerry::api {

extern const Gvr kIngresses, kIngressClasses;

inline constexpr char kIngressController[] = "skerry.io/ingress";
inline constexpr char kNginxAnnotations[] = "nginx.ingress.kubernetes.io/";
inline constexpr char kProxyProtocol[] = "skerry.io/proxy-protocol";  // "v1" or "v2", towards pods

// What the server has decided. It stands in the annotations of a Service that is there while any Ingress is Skerry's:
// nodes follow Services anyway, so a cluster without Ingresses pays for no watch.
struct IngressCharter {
  static constexpr char kNamespace[] = "kube-system", kName[] = "skerry-ingress", kKey[] = "kube-system/skerry-ingress";

  std::set<std::string> classes{};              // "" is for those that name none
  std::map<std::string, std::string> owners{};  // host -> namespace
  IngressSettings settings{};

  static bool stands_in(const Object& service) {
    return service.meta().name == kName && service.meta().ns == kNamespace;
  }
  static IngressCharter of(const ObjectPtr& service);  // null: nothing is served
  Json service() const;
  bool serves(const Json& ingress) const;
  bool operator==(const IngressCharter&) const = default;
};

// In the Service of this charter, and in that of the Gateways: either may be there alone.
void put_ingress_settings(Json& charter, const IngressSettings& settings);
IngressSettings ingress_settings_in(const Json& charter);

std::string ingress_class_of(const Json& ingress);
// Names in its own namespace. That of an annotation, its passwords (empty: none), and all that a node needs to serve
// it.
std::string secret_named_by(const Json& ingress, const char* annotation);
std::string password_secret_of(const Json& ingress);
std::set<std::string> secrets_of_ingress(const Json& ingress);

}  // namespace skerry::api
