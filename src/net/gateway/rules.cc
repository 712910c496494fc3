#include "net/gateway/rules.h"

#include "kube/api/gateway.h"
#include "lib/base/duration.h"
#include "net/gateway/ignored.h"
#include "net/gateway/matches.h"

namespace skerry::gateway {
namespace {

constexpr size_t kBytesOfMatch = 300, kBytesOfBackend = 50;
constexpr size_t kMostBytesOfFilters = 32 << 10;  // each request under way carries what they add

class RuleReader {
 public:
  RuleReader(const World& world, const Policies* policies, const Item& route, bool needs_grants)
      : world_(world),
        policies_(policies),
        route_(route),
        grpc_(route.kind == "GRPCRoute"),
        needs_grants_(needs_grants) {}

  Rules run() {
    out_.planned["key"] = route_.key();
    out_.planned["grpc"] = grpc_;
    size_t index = 0;
    for (const Json& rule : json::array_or_empty(route_.spec("rules"))) {
      if (const Status added = add_rule(json::object_or_empty(rule)); !added)
        out_.dropped.note({"UnsupportedValue", "Dropped Rule " + std::to_string(index) + ": " + added.error().message});
      else note_ignored_in_rule({out_.ignored, rule, "spec.rules[" + std::to_string(index) + "]"}, grpc_);
      ++index;
    }
    const api::FieldPlace spec(out_.ignored, json::find(route_.object, "spec"), "spec");
    spec.only(spec["useDefaultGateways"].value() == "None" ? "parentRefs hostnames rules useDefaultGateways"
                                                           : "parentRefs hostnames rules");
    return std::move(out_);
  }

 private:
  bool of_requests() const { return grpc_ || route_.kind == "HTTPRoute"; }

  Status add_rule(Json rule) {
    Json backends = Json::array();
    for (const Json& reference : json::list_of(rule, "backendRefs")) {
      Json backend = backend_of(reference);
      backend["weight"] = json::integer(reference, "weight", 1);
      TRY(add_filters(reference, rule, backend));
      backends.push_back(std::move(backend));
    }
    TRY(add_filters(Json(rule), rule, rule));
    for (const Json& time : json::object_or_empty(json::find(rule, "timeouts")))
      if (time.is_string()) TRY(parse_duration(time.get<std::string>()));
    for (const Json& match : matches_of(rule)) {
      if (out_.pattern_steps > kMostPatternSteps) break;  // it will be refused: no time is spent on the rest
      out_.pattern_steps += TRY(read_match(match, grpc_)).pattern_steps;
      out_.bytes_for_host += kBytesOfMatch + json::dump(match).size() + kBytesOfBackend * backends.size();
    }
    rule["backendRefs"] = std::move(backends);
    out_.planned["rules"].push_back(std::move(rule));
    return {};
  }

  // Gives `to` the filters of `from`, which is `rule` or one of its backends.
  Status add_filters(const Json& from, const Json& rule, Json& to) {
    Json filters = Json::array();
    bool redirects = false, rewrites = false;
    for (const Json& filter : json::list_of(from, "filters")) {
      const std::string type = json::str(filter, "type");
      if (type == "ExtensionRef") {
        out_.unresolved.note({"InvalidKind", "Skerry has no extensions for filters"});
        to["closed"] = true;
        continue;
      }
      const char* field = field_of_filter(type);
      if (field == nullptr) return Error(Reason::kBadRequest, "Skerry has no filter " + type);
      Json settings = json::find(filter, field);
      if (!settings.is_object()) return Error(Reason::kBadRequest, "the filter " + type + " needs " + field);
      if (json::str(settings, {"path", "type"}) == "ReplacePrefixMatch")
        for (const Json& match : matches_of(rule))
          if (json::str(match, {"path", "type"}, "PathPrefix") != "PathPrefix")
            return Error(Reason::kBadRequest, "ReplacePrefixMatch needs a PathPrefix");
      // By the field, as a node reads it: a mirror whose backend was not resolved here could name any Service.
      const std::string_view kind = field;
      if (kind == "requestMirror") settings["backendRef"] = backend_of(json::find(settings, "backendRef"));
      redirects |= kind == "requestRedirect";
      rewrites |= kind == "urlRewrite";
      filters.emplace_back()[field] = std::move(settings);
    }
    if (json::dump(filters).size() > kMostBytesOfFilters)
      return Error(Reason::kBadRequest, "its filters are too large");
    if (redirects && rewrites) return Error(Reason::kBadRequest, "RequestRedirect and URLRewrite exclude each other");
    if (!filters.empty()) to["filters"] = std::move(filters);
    return {};
  }

  // Without "service" if it cannot be used.
  Json backend_of(const Json& reference) {
    constexpr char kNotFound[] = "BackendNotFound";
    Found found =
        world_.follow(route_, reference, {"Service", api::kServices, "InvalidKind", kNotFound, needs_grants_});
    const std::string protocol = route_.kind == "UDPRoute" ? "UDP" : "TCP", what = "Service " + found.key;
    const int64_t number = json::integer(reference, "port");
    const Json* port = nullptr;
    for (const Json& one : json::list_of(json::find(found.object, "spec"), "ports"))
      if (json::integer(one, "port") == number && json::str(one, "protocol", "TCP") == protocol) port = &one;
    if (json::str(found.object, {"spec", "type"}) == "ExternalName")
      found.fault.note({"InvalidKind", what + " is an ExternalName, which is not followed"});
    if (json::find(found.object, {"metadata", "labels"}).contains(api::kGatewayPart))
      found.fault.note({"InvalidKind", what + " routes to a Gateway, which could cause a request loop"});
    if (port == nullptr)
      found.fault.note({kNotFound, what + " has no " + protocol + " port " + std::to_string(number)});
    out_.unresolved.note(found.fault);
    Json backend = Json::object();
    if (found.fault) return backend;
    const auto* policy = policies_ ? policies_->in_force(found.key, json::str(*port, "name")) : nullptr;
    out_.needs_tls |= policy && route_.kind == "TLSRoute";
    if (policy && !of_requests() && route_.kind != "TLSRoute")
      out_.ignored.add("BackendTLSPolicy " + policy->item->key(), "a " + route_.kind + " passes bytes on as they are");
    if (!policy && of_requests() && json::str(*port, "appProtocol") == "kubernetes.io/wss")
      out_.ignored.add("appProtocol of " + what, "TLS to a backend needs a BackendTLSPolicy");
    if (of_requests()) {
      out_.services.insert(found.key);
      if (policy) {
        if (policy->invalid) return backend;  // never in the clear instead
        out_.trusts[route_.kind + found.key + ":" + std::to_string(number)] = policy;
        backend["trust"] = policy->item->key();
      }
    }
    backend["service"] = found.key;
    backend["port"] = number;
    return backend;
  }

  const World& world_;
  const Policies* policies_;  // null: none apply
  const Item& route_;
  const bool grpc_, needs_grants_;
  Rules out_;
};

}  // namespace

Rules read_rules(const World& world, const Policies& policies, const Item& route) {
  return RuleReader(world, &policies, route, /*needs_grants=*/true).run();
}

Rules read_mesh_rules(const World& world, const Item& route, bool is_consumer) {
  return RuleReader(world, nullptr, route, /*needs_grants=*/!is_consumer).run();
}

}  // namespace skerry::gateway
