#include "gateway/classes.h"

#include "base/strings.h"
#include "gateway/conditions.h"

namespace skerry::gateway {
namespace {

// In ascending order, as the API wants them.
constexpr char kFeatures[] =
    "BackendTLSPolicy BackendTLSPolicySANValidation GRPCRoute GRPCRouteNamedRouteRule Gateway GatewayAddressEmpty "
    "GatewayBackendClientCertificate GatewayFrontendClientCertificateValidation "
    "GatewayFrontendClientCertificateValidationInsecureFallback GatewayHTTPListenerIsolation "
    "GatewayHTTPSListenerDetectMisdirectedRequests GatewayInfrastructurePropagation GatewayPort8080 "
    "GatewayStaticAddresses HTTPRoute HTTPRoute303RedirectStatusCode HTTPRoute307RedirectStatusCode "
    "HTTPRoute308RedirectStatusCode HTTPRouteBackendProtocolH2C HTTPRouteBackendProtocolWebSocket "
    "HTTPRouteBackendRequestHeaderModification HTTPRouteBackendTimeout HTTPRouteCORS HTTPRouteDestinationPortMatching "
    "HTTPRouteHostRewrite HTTPRouteMethodMatching HTTPRouteNamedRouteRule HTTPRouteParentRefPort "
    "HTTPRoutePathRedirect HTTPRoutePathRewrite HTTPRoutePortRedirect HTTPRouteQueryParamMatching "
    "HTTPRouteRequestMirror HTTPRouteRequestMultipleMirrors HTTPRouteRequestPercentageMirror HTTPRouteRequestTimeout "
    "HTTPRouteResponseHeaderModification HTTPRouteRetry HTTPRouteRetryBackendTimeout HTTPRouteRetryConnectionError "
    "HTTPRouteSchemeRedirect ListenerSet ReferenceGrant TCPRoute TLSRoute TLSRouteModeMixed TLSRouteModeTerminate "
    "UDPRoute";

}  // namespace

bool is_own_class(const Item& item) {
  return item.kind == "GatewayClass" && item.spec("controllerName") == kController;
}

Fault fault_of_class(const Item& gateway_class) {
  if (gateway_class.spec("parametersRef").is_null()) return {};
  return {"InvalidParameters", "Skerry's classes have no parameters"};
}

Json status_of_class(const World& world, const Item& gateway_class) {
  Conditions conditions(world, gateway_class, gateway_class.status());
  conditions.unless("Accepted", fault_of_class(gateway_class));
  Json status;
  status["conditions"] = conditions.list();
  for (std::string_view name : split(kFeatures, ' ')) status["supportedFeatures"].emplace_back()["name"] = name;
  return status;
}

}  // namespace skerry::gateway
