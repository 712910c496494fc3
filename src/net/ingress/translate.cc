#include "net/ingress/translate.h"

#include <algorithm>

#include "kube/api/gateway.h"
#include "lib/base/strings.h"
#include "net/ingress/middleware.h"
#include "net/ingress/service_options.h"

namespace skerry::ingress {
namespace {

constexpr char kShareHosts[] = "skerry.io/share-hosts-with";
// The charter has to fit into annotations.
constexpr size_t kRoomForHosts = 240'000, kRoomForHostsOfNamespace = 24'000;
// A request may be tried against all of a host's.
constexpr size_t kMostRoutesOfHost = 1000, kMostPatternStepsOfHost = 4000;

std::string namespace_of(const Json& ingress) { return json::str(ingress, {"metadata", "namespace"}); }
const Json& rules_of(const Json& ingress) { return json::list_of(json::find(ingress, "spec"), "rules"); }

// An entry that names the host comes first, then one with a wildcard, and then one without hosts.
std::optional<std::string> certificate_for(const Json& ingress, const std::string& host) {
  std::optional<std::string> without_secret;
  for (const std::string& wanted : {host, wildcard_over(host), std::string()})
    for (const Json& tls : json::list_of(json::find(ingress, "spec"), "tls")) {
      const auto names = json::strings(json::find(tls, "hosts"));
      if (!host.empty() && !(wanted.empty() ? names.empty() : std::ranges::contains(names, wanted))) continue;
      const std::string secret = json::str(tls, "secretName");
      if (!secret.empty()) return api::make_key(namespace_of(ingress), secret);
      without_secret = "";
    }
  return without_secret;
}

Route route_at(const Json& path, const Annotated& notes) {
  Route route{.path = json::str(path, "path")};
  if (route.path.empty()) route.path = "/";
  const std::string type = json::str(path, "pathType");
  using enum Route::Match;
  route.match = type == "Exact" ? kExact : notes.patterns ? kPattern : type == "Prefix" ? kSegments : notes.own_match;
  if (route.match != kPattern) route.path = url_decode(route.path).value_or(route.path);
  if (route.match == kSegments && route.path.ends_with('/')) route.path.pop_back();
  return route;
}

// Without a priority of its own, Traefik gives a route the length of its rule, such as Host("a") && Path("/b").
int64_t effective_priority(const std::string& host, const Route& route) {
  if (route.priority != 0) return route.priority;
  if (route.match == Route::Match::kRest) return INT32_MIN;
  const std::string rule = (host.empty() ? "" : "Host(" + in_quotes(host) + ") && ") +
                           (route.match == Route::Match::kExact ? "Path(" : "PathPrefix(") +
                           in_quotes(route.path.empty() ? "/" : route.path) + ")";
  return std::ssize(rule);
}

class Translator {
 public:
  Translator(const Owners& owners, References& references) : owners_(owners), references_(references) {}

  Translation run(const std::vector<Json>& ingresses) {
    std::vector<Source> sources;
    for (const Json& ingress : ingresses) sources.push_back(read(ingress));
    for (bool canaries : {false, true})
      for (const Source& source : sources)
        if (source.notes.canary == canaries) add_ingress(source);
    for (auto& [name, host] : out_.table.hosts) {
      order_routes(name, host);
      for (Route& route : host.routes) find_doorman(host, route);
    }
    return std::move(out_);
  }

 private:
  struct Source {
    const Json& ingress;
    std::string ns;
    Annotated notes;
    std::shared_ptr<const Policy> policy{};
  };

  // On a host that namespaces share, only its owner's priorities count: a guest could take all paths with one.
  void order_routes(const std::string& name, Host& host) {
    const bool shared = std::ranges::any_of(host.routes, [&](const Route& r) { return r.ns != host.routes[0].ns; });
    for (Route& route : host.routes) {
      if (route.priority == 0 || !shared || route.ns == owner(name)) continue;
      route.priority = 0;
      if (const auto ingress = written_by_.find(route.policy.get()); ingress != written_by_.end())
        out_.remarks.insert({key_of(*ingress->second), "NotHonoured",
                             "router.priority: on a host that namespaces share, only its owner can set it"});
    }
    const bool by_priority = std::ranges::any_of(host.routes, [](const Route& r) { return r.priority != 0; });
    std::multimap<std::tuple<int64_t, size_t, bool, Route::Match>, Route*> order;
    for (Route& r : host.routes)
      order.emplace(std::tuple(by_priority ? ~effective_priority(name, r) : 0,
                               r.match == Route::Match::kExact ? 0 : SIZE_MAX - r.path.size(), !r.plain_only, r.match),
                    &r);
    std::vector<Route> ordered;
    for (const auto& entry : order) ordered.push_back(std::move(*entry.second));
    host.routes = std::move(ordered);
  }

  // "https://$host/oauth2/auth": the backend of that path, if it is of the same namespace and gets the path as it is.
  void find_doorman(const Host& host, Route& route) {
    const auto& doorman = route.policy->doorman;
    if (!doorman || doorman->target != kNoTarget) return;
    const Route* door = host.route(doorman->path.substr(0, doorman->path.find('?')), {});
    // One that has a doorman itself is the shop, which may say 200 to anything.
    if (door && door->ns == route.ns && !door->policy->doorman && !door->policy->closed &&
        door->policy->rewrite.empty() && !door->policy->middlewares &&
        out_.table.targets[door->target].external_host.empty()) {
      route.doorman = door->target;
      return;
    }
    out_.remarks.insert({asking_.at(route.policy.get()), "Closed",
                         "no request passes: the path of auth-url needs an Ingress of this namespace and host, "
                         "without auth-url and rewrite-target"});
    route.policy = std::make_shared<Policy>(Policy{.closed = true});
  }

  void remark(const Source& s, const char* reason, const std::string& message) {
    out_.remarks.insert({key_of(s.ingress), reason, message.substr(0, 1000)});
  }

  void report_unsupported(const Source& s, const std::vector<std::string>& not_honoured,
                          const std::vector<std::string>& closed_by) {
    if (!not_honoured.empty())
      remark(s, "NotHonoured", "unknown to Skerry, or not with this value: " + join(not_honoured, ", "));
    if (!closed_by.empty())
      remark(s, "Closed",
             "no request passes, as Skerry cannot give the protection asked for by " + join(closed_by, ", "));
  }

  Source read(const Json& ingress) {
    Source s{ingress, namespace_of(ingress), read_annotations(ingress, references_, out_.table)};
    s.policy = std::make_shared<Policy>(std::move(s.notes.policy));
    report_unsupported(s, s.notes.not_honoured, s.notes.closed_by);
    if (!s.notes.idle.empty()) remark(s, "NotHonoured", join(s.notes.idle, "; "));
    const std::string guests = json::str(ingress, {"metadata", "annotations", kShareHosts});
    for (const Json& rule : rules_of(ingress))
      if (const std::string host = json::str(rule, "host"); !guests.empty() && owner(host) == s.ns) {
        if (guest_lists_.empty() || guest_lists_.back() != guests) guest_lists_.push_back(guests);
        guests_.try_emplace(host, guest_lists_.size() - 1);
      }
    return s;
  }

  std::string owner(const std::string& host) const {
    const auto it = owners_.find(host);
    return it == owners_.end() ? "" : it->second;
  }

  bool may_use(const std::string& ns, const std::string& host) const {
    if (host.empty() || owner(host) == ns) return true;
    const auto it = guests_.find(owners_.contains(host) ? host : wildcard_over(host));
    return it != guests_.end() &&
           std::ranges::any_of(split(guest_lists_[it->second], ','), [&](auto guest) { return trim(guest) == ns; });
  }

  TargetId need(TargetId target) { return *out_.needs.back().targets.insert(target).first; }

  void add_ingress(const Source& s) {
    out_.needs.push_back({.ingress = key_of(s.ingress), .passwords = s.policy->passwords});
    if (s.policy->doorman) need(s.policy->doorman->target), asking_[s.policy.get()] = key_of(s.ingress);
    written_by_[s.policy.get()] = &s.ingress;
    if (s.policy->middlewares)
      for (const Middleware& one : *s.policy->middlewares)
        if (const auto* auth = std::get_if<middleware::ForwardAuth>(&one.step)) need(auth->target);
    if (rules_of(s.ingress).empty()) add_rule(s, Json());
    for (const Json& rule : rules_of(s.ingress)) add_rule(s, rule);
    if (!s.notes.canary) note_unused_certificates(s);
  }

  void note_unused_certificates(const Source& s) {
    std::set<std::string> used;
    if (rules_of(s.ingress).empty()) used.insert(certificate_for(s.ingress, "").value_or(""));
    for (const Json& rule : rules_of(s.ingress))
      used.insert(certificate_for(s.ingress, json::str(rule, "host")).value_or(""));
    for (const Json& tls : json::list_of(json::find(s.ingress, "spec"), "tls"))
      if (const std::string secret = json::str(tls, "secretName");
          !secret.empty() && !used.contains(api::make_key(s.ns, secret)))
        remark(s, "NotHonoured", "spec.tls: no rule has a host that gets the certificate " + secret);
  }

  void add_rule(const Source& s, const Json& rule) {
    const std::string name = json::str(rule, "host");
    if (!may_use(s.ns, name)) {
      const bool taken = owners_.contains(name) || owners_.contains(wildcard_over(name));
      return remark(s, "HostRefused",
                    name + (taken ? " belongs to another namespace, which can share it by " + std::string(kShareHosts)
                                  : " is served by a Gateway for another namespace, or is one host too many"));
    }
    Host& host = out_.table.hosts[name];
    if (!s.notes.canary && !s.policy->closed && !set_tls_terms(s, name, host, rule)) {
      Source closed = s;
      closed.policy = std::make_shared<Policy>(Policy{.closed = true});
      return add_rule(closed, rule);
    }
    const auto add = s.notes.canary ? &Translator::add_canary : &Translator::add_route;
    for (const Json& path : json::list_of(json::find(rule, "http"), "paths"))
      (this->*add)(s, host, route_at(path, s.notes), json::find(path, "backend"));
    if (const Json& rest = json::find(s.ingress, {"spec", "defaultBackend"}); !rest.is_null())
      (this->*add)(s, host, Route{}, rest);
    const auto certificate = certificate_for(s.ingress, name);
    if (!certificate) return;
    if (const std::string earlier = host.certificate.value_or(""); !earlier.empty()) {
      if (!certificate->empty() && *certificate != earlier)
        remark(s, "NotHonoured",
               "spec.tls: an earlier Ingress has named the certificate of the host " + in_quotes(name));
      return;
    }
    host.certificate = certificate;
    if (!certificate->empty()) out_.needs.back().certificates.insert(*certificate);
  }

  // What is settled in the handshake holds for all paths. So only a host's owner says it, and only once.
  bool set_tls_terms(const Source& s, const std::string& name, Host& host, const Json& rule) {
    const Annotated& notes = s.notes;
    if (!notes.clients && !notes.passthrough) {
      if (host.passthrough) remark(s, "PathRefused", "another Ingress has ssl-passthrough for " + name);
      return true;
    }
    const Json* backend = &json::find(s.ingress, {"spec", "defaultBackend"});
    for (const Json& path : json::list_of(json::find(rule, "http"), "paths"))
      if (json::str(path, "path").size() <= 1) backend = &json::find(path, "backend");
    const char* wrong = owner(name) != s.ns ? "need a host that belongs to this namespace"
                        : host.passthrough || (host.clients && host.clients != notes.clients)
                            ? "differ from what an earlier rule says for the host"
                        : notes.passthrough && backend->is_null() ? "need the path /"
                                                                  : nullptr;
    if (wrong)
      return remark(s, "Closed", std::string("no request passes: ssl-passthrough and auth-tls ") + wrong), false;
    host.clients = notes.clients;
    host.passthrough = notes.passthrough;
    if (host.clients) out_.needs.back().authorities = host.clients->authorities[0];
    if (host.passthrough) host.passthrough->shares = {{target_of(s, *backend, {})}};
    return true;
  }

  // Only the protocol is taken from `like`.
  Target named_by(const Source& s, const Json& backend, const Target& like) {
    Target target{.tls = like.tls, .http2 = like.http2, .trust = like.trust};
    const Json& service = json::find(backend, "service");
    if (service.is_null()) remark(s, "NotHonoured", "only a Service can be a backend");
    target.service = api::make_key(s.ns, json::str(service, "name"));
    target.port = json::str(service, {"port", "name"}, std::to_string(json::integer(service, {"port", "number"})));
    return target;
  }

  TargetId target_of(const Source& s, const Json& backend, const Target& like) {
    return need(out_.table.id_of(named_by(s, backend, like)));
  }

  // A route whose Service changes its policy gets a copy of the Ingress's.
  void set_backend(const Source& s, const Json& backend, Route& route) {
    const Target named = named_by(s, backend, s.notes.spoken);
    const auto [service, is_new] = services_.try_emplace(named.service);
    if (is_new) service->second = references_.service(named.service);
    const ServiceOptions options = read_service_options(named, service->second, s.notes, references_);
    report_unsupported(s, options.not_honoured, options.closed_by);
    route.target = need(out_.table.id_of(options.target));
    route.policy = s.policy;
    if (options.closed_by.empty() && (options.cookie.empty() || !s.policy->cookie.empty())) return;
    Policy policy = *s.policy;
    policy.closed |= !options.closed_by.empty();
    policy.cookie = options.cookie;
    policy.cookie_attributes = options.cookie_attributes;
    route.policy = std::make_shared<Policy>(std::move(policy));
    asking_[route.policy.get()] = key_of(s.ingress);
    written_by_[route.policy.get()] = &s.ingress;
  }

  void add_mirror(const Source& s, Route& route, TargetId like) {
    if (!s.notes.mirror) return;
    const Target& main = out_.table.targets[like];
    Target target{s.notes.mirror->service, main.port, main.tls, main.http2, main.trust};
    if (!s.notes.mirror->port.empty()) target.port = s.notes.mirror->port;
    route.mirror = s.notes.mirrored;
    route.mirror->target = need(out_.table.id_of(target));
  }

  void add_route(const Source& s, Host& host, Route route, const Json& backend) {
    if (host.routes.size() >= kMostRoutesOfHost) return remark(s, "PathRefused", "its host has too many paths");
    route.plain_only = s.notes.plain_only;
    route.priority = s.notes.priority;
    // One namespace may have the same path for each entry point, and with different priorities.
    const auto same = [&](const Route& r) {
      return r.match == route.match && r.path == route.path &&
             (r.ns != s.ns || (r.plain_only == route.plain_only && r.priority == route.priority));
    };
    if (const auto earlier = std::ranges::find_if(host.routes, same); earlier != host.routes.end()) {
      if (route.match == Route::Match::kRest &&
          out_.table.targets[earlier->target].service != api::make_key(s.ns, json::str(backend, {"service", "name"})))
        remark(s, "NotHonoured", "spec.defaultBackend: an earlier Ingress has one for the same host");
      if (route.match != Route::Match::kRest)
        remark(s, "PathRefused",
               "an earlier rule has the same host and the path " + (route.path.empty() ? "/" : route.path));
      return;
    }
    route.ns = s.ns;
    route.filters = s.notes.filters;
    set_backend(s, backend, route);
    add_mirror(s, route, route.target);
    if (route.match == Route::Match::kPattern) compile(s, host, route);
    host.routes.push_back(std::move(route));
  }

  void compile(const Source& s, const Host& host, Route& route) {
    auto pattern = GroupedRegex::compile((s.notes.patterns ? "(?is)^" : "") + route.path);
    size_t steps = pattern ? pattern->regex.size() : 0;
    for (const Route& other : host.routes) steps += other.pattern ? other.pattern->regex.size() : 0;
    if (pattern && steps <= kMostPatternStepsOfHost) {
      route.pattern = std::make_shared<GroupedRegex>(std::move(*pattern));
      return;
    }
    remark(s, "PathRefused",
           route.path + ": " + (pattern ? "the expressions of its host are too large" : pattern.error().message));
    // Its requests must not fall to a wider rule, which may protect less.
    route.match = Route::Match::kBeginning;
    route.path = route.path.substr(0, route.path.find_first_of("\\.[({*+?|$"));
    route.policy = std::make_shared<Policy>(Policy{.closed = true});
  }

  // Those of the first Ingress hold. A canary may repeat them.
  void note_annotations_of_canary(const Source& s, const Route& main) {
    const auto first = written_by_.find(main.policy.get());
    if (first == written_by_.end()) return;
    std::vector<std::string> other;
    for (const auto& item : json::object_or_empty(json::find(s.ingress, {"metadata", "annotations"})).items())
      if (item.key().starts_with(api::kNginxAnnotations) && item.key().find("/canary") == std::string::npos &&
          json::find(*first->second, {"metadata", "annotations", item.key()}) != item.value())
        other.push_back(item.key());
    if (!other.empty())
      remark(s, "NotHonoured",
             "a canary has the annotations of the Ingress that it belongs to, not its own " + join(other, ", "));
  }

  void add_canary(const Source& s, Host& host, Route own, const Json& backend) {
    if (s.policy->closed) return;
    // It need not repeat the annotations that make a pattern of the path.
    const auto place = [](const Route& r) {
      const std::string_view path = r.path;
      return std::tuple(r.match == Route::Match::kExact, r.match == Route::Match::kRest,
                        path.substr(0, path.find_last_not_of('/') + 1));
    };
    const auto main = std::ranges::find_if(
        host.routes, [&](const Route& r) { return r.ns == s.ns && place(r) == place(own) && r.branches.empty(); });
    if (main == host.routes.end())
      return remark(s, "CanaryAlone",
                    "it needs an Ingress of this namespace with the same host and path, and without another canary");
    // Its requests pass the Middlewares of the main route, and no others.
    const auto middlewares_of = [](const Json& ingress) {
      return json::str(ingress, {"metadata", "annotations", "traefik.ingress.kubernetes.io/router.middlewares"});
    };
    if (const auto first = written_by_.find(main->policy.get());
        s.policy->middlewares &&
        (first == written_by_.end() || middlewares_of(*first->second) != middlewares_of(s.ingress)))
      return remark(s, "Closed", "a canary gets no requests if it names other Middlewares than its main Ingress");
    note_annotations_of_canary(s, *main);
    const TargetId canary = target_of(s, backend, out_.table.targets[main->target]);
    main->branches.push_back({canary, s.notes.share});
    main->pins = s.notes.pins;
    for (Pin& pin : main->pins) pin.target = pin.target == kToCanary ? canary : main->target;
    add_mirror(s, *main, canary);
  }

  const Owners& owners_;
  References& references_;
  std::map<std::string, Json> services_;
  std::vector<std::string> guest_lists_;
  std::map<std::string, size_t> guests_;         // host -> one of those
  std::map<const Policy*, std::string> asking_;  // those with a doorman -> their Ingress
  std::map<const Policy*, const Json*> written_by_;
  Translation out_;
};

}  // namespace

std::string key_of(const Json& ingress) {
  return api::make_key(namespace_of(ingress), json::str(ingress, {"metadata", "name"}));
}

std::vector<Json> served_ingresses(const std::vector<api::ObjectPtr>& ingresses, const api::IngressCharter& charter) {
  Json::object_t by_age;
  for (const api::ObjectPtr& object : ingresses) {
    Json ingress = object->json();
    const std::string age = json::str(ingress, {"metadata", "creationTimestamp"}) + object->key();
    if (charter.serves(ingress)) by_age[age] = std::move(ingress);
  }
  std::vector<Json> served;
  for (auto& entry : by_age) served.push_back(std::move(entry.second));
  return served;
}

std::set<std::string> own_classes(const std::vector<api::ObjectPtr>& ingress_classes) {
  std::set<std::string> classes{"", "skerry", "nginx", "traefik"};
  for (const api::ObjectPtr& object : ingress_classes) {
    if (json::str(object->json(), {"spec", "controller"}) == api::kIngressController)
      classes.insert(object->meta().name);
    else classes.erase(object->meta().name);
  }
  return classes;
}

Owners grant_hosts(const std::vector<Json>& ingresses, const Owners& before, const Owners& spoken_for) {
  const auto is_anothers = [&](const std::string& host, const std::string& ns) {
    const auto wider = api::wildcards_keeping(host);
    return std::ranges::any_of(spoken_for, [&](const auto& other) {
      return other.second != ns && (other.first == host || std::ranges::count(wider, other.first) > 0 ||
                                    (host.starts_with('*') && wildcard_over(other.first) == host));
    });
  };
  Owners owners;
  std::map<std::string, size_t> bytes;  // by namespace; "": of all
  const auto grant = [&](const std::string& host, const std::string& ns) {
    const size_t size = host.size() + ns.size() + 2;
    if (host.empty() || bytes[ns] + size > kRoomForHostsOfNamespace || bytes[""] + size > kRoomForHosts) return;
    if (owners.emplace(host, ns).second) bytes[ns] += size, bytes[""] += size;
  };
  for (const Json& ingress : ingresses)
    for (const Json& rule : rules_of(ingress))
      if (const auto had = before.find(json::str(rule, "host"));
          had != before.end() && had->second == namespace_of(ingress))
        grant(had->first, had->second);
  for (const Json& ingress : ingresses)
    for (const Json& rule : rules_of(ingress)) {
      const std::string host = json::str(rule, "host"), ns = namespace_of(ingress);
      if (const auto over = owners.find(wildcard_over(host)); over == owners.end() || over->second == ns)
        if (!owners.contains(host) && !is_anothers(host, ns)) grant(host, ns);
    }
  return owners;
}

Translation translate(const std::vector<Json>& ingresses, const Owners& owners, References& references) {
  return Translator(owners, references).run(ingresses);
}

Translation translate(const std::vector<Json>& ingresses, const Owners& owners) {
  PublishedReferences none;
  return translate(ingresses, owners, none);
}

}  // namespace skerry::ingress
