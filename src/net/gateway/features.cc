#include "net/gateway/features.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::gateway {
namespace {

// Features that need the same part of a CRD.
struct FeatureGroup {
  const char* resource;
  const char* field;  // below spec
  const char* names;
  int value = 0;  // that the field has to allow
};

constexpr char kRedirectStatus[] = "rules.filters.requestRedirect.statusCode";
// The groups of one resource are adjacent.
constexpr FeatureGroup kFeatureGroups[] = {
    {"backendtlspolicies", "validation", "BackendTLSPolicy"},
    {"backendtlspolicies", "validation.subjectAltNames", "BackendTLSPolicySANValidation"},
    {"gateways", "listeners",
     "Gateway GatewayHTTPListenerIsolation GatewayHTTPSListenerDetectMisdirectedRequests GatewayPort8080"},
    {"gateways", "addresses", "GatewayAddressEmpty GatewayStaticAddresses"},
    {"gateways", "infrastructure", "GatewayInfrastructurePropagation"},
    {"gateways", "tls.backend", "GatewayBackendClientCertificate"},
    {"gateways", "tls.frontend",
     "GatewayFrontendClientCertificateValidation GatewayFrontendClientCertificateValidationInsecureFallback"},
    {"grpcroutes", "rules", "GRPCRoute"},
    {"grpcroutes", "rules.name", "GRPCRouteNamedRouteRule"},
    {"httproutes", "rules",
     "HTTPRoute HTTPRouteBackendProtocolH2C HTTPRouteBackendProtocolWebSocket "
     "HTTPRouteBackendRequestHeaderModification HTTPRouteHostRewrite HTTPRouteMethodMatching HTTPRoutePathRedirect "
     "HTTPRoutePathRewrite HTTPRoutePortRedirect HTTPRouteQueryParamMatching HTTPRouteRequestMirror "
     "HTTPRouteRequestMultipleMirrors HTTPRouteResponseHeaderModification HTTPRouteSchemeRedirect"},
    {"httproutes", "parentRefs.port", "HTTPRouteDestinationPortMatching HTTPRouteParentRefPort"},
    {"httproutes", "rules.filters.cors", "HTTPRouteCORS"},
    {"httproutes", "rules.filters.requestMirror.percent", "HTTPRouteRequestPercentageMirror"},
    {"httproutes", kRedirectStatus, "HTTPRoute303RedirectStatusCode", 303},
    {"httproutes", kRedirectStatus, "HTTPRoute307RedirectStatusCode", 307},
    {"httproutes", kRedirectStatus, "HTTPRoute308RedirectStatusCode", 308},
    {"httproutes", "rules.name", "HTTPRouteNamedRouteRule"},
    {"httproutes", "rules.retry", "HTTPRouteRetry HTTPRouteRetryBackendTimeout HTTPRouteRetryConnectionError"},
    {"httproutes", "rules.timeouts", "HTTPRouteBackendTimeout HTTPRouteRequestTimeout"},
    {"listenersets", "listeners", "ListenerSet"},
    {"referencegrants", "from", "ReferenceGrant"},
    {"tcproutes", "rules", "TCPRoute"},
    {"tlsroutes", "rules", "TLSRoute TLSRouteModeMixed TLSRouteModeTerminate"},
    {"udproutes", "rules", "UDPRoute"},
};

// Of the version that Skerry reads; null if that is not served.
Json served_schema(const Json& definition, std::string_view resource) {
  const std::string version = resource == "referencegrants" ? "v1beta1" : "v1";
  for (const Json& one : json::list_of(json::find(definition, "spec"), "versions"))
    if (json::str(one, "name") == version && json::boolean(one, "served"))
      return json::find(one, {"schema", "openAPIV3Schema"});
  return {};
}

bool schema_allows(const Json& root, const FeatureGroup& group) {
  const Json* schema = &root;
  const std::string path = std::string("spec.") + group.field;
  for (const std::string_view name : split(path, '.')) {
    if (schema->contains("items")) schema = &json::find(*schema, "items");
    const Json& field = json::find(*schema, {"properties", name});
    if (field.is_null()) return json::boolean(*schema, "x-kubernetes-preserve-unknown-fields");
    schema = &field;
  }
  const Json& values = json::list_of(*schema, "enum");
  return group.value == 0 || values.empty() || std::count(values.begin(), values.end(), Json(group.value)) > 0;
}

}  // namespace

std::vector<std::string> supported_features(const FindDefinition& find_definition) {
  std::vector<std::string> features;
  std::string resource;
  Json schema;
  for (const FeatureGroup& group : kFeatureGroups) {
    if (resource != group.resource) {
      resource = group.resource;
      schema = served_schema(find_definition(resource), resource);
    }
    if (!schema_allows(schema, group)) continue;
    for (const std::string_view name : split(group.names, ' ')) features.emplace_back(name);
  }
  std::ranges::sort(features);
  return features;
}

}  // namespace skerry::gateway
