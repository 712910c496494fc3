#include "net/gateway/translate.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "net/gateway/filters.h"
#include "net/gateway/matches.h"
#include "net/ingress/mesh_translate.h"

namespace skerry::gateway {
namespace {

using ingress::TargetId;

class PlanReader {
 public:
  PlanReader(const Json& plan, const Json& own, ingress::Translation& into)
      : plan_(plan), own_(own), out_(into), needs_(into.needs.emplace_back()) {}

  void run() {
    for (const Json& planned : json::object_or_empty(json::find(plan_, "doors"))) {
      ingress::Door door{
          .port = {static_cast<uint16_t>(json::integer(planned, "nodePort")), json::boolean(planned, "udp")},
          .public_port = static_cast<uint16_t>(json::integer(planned, "port")),
          .tls = json::boolean(planned, "tls")};
      for (const Json& listener : json::list_of(planned, "listeners")) add_listener(door, listener);
      out_.table.doors.push_back(door);
      door.port.number = door.public_port;
      if (json::boolean(plan_, "shares")) out_.table.doors.push_back(std::move(door));
    }
    for (const Json& frontend : json::object_or_empty(json::find(plan_, "frontends"))) {
      const std::string port = std::to_string(json::integer(frontend, "port"));
      out_.table.mesh_sites[{json::str(frontend, "service"), port, json::str(frontend, "clients")}] =
          out_.table.sites.size();
      out_.table.sites.push_back(site_of(json::list_of(frontend, "routes")));
    }
  }

 private:
  const Json& route_at(const Json& entry) const {
    static const Json none;
    const Json& routes = json::list_of(plan_, "routes");
    const auto index = static_cast<size_t>(json::integer(entry, "route"));
    return index < routes.size() ? routes[index] : none;
  }

  void add_listener(ingress::Door& door, const Json& planned) {
    using Kind = ingress::Listener::Kind;
    const std::string protocol = json::str(planned, "protocol");
    const bool named = door.tls || protocol == "HTTP";
    ingress::Listener& listener = door.listeners[named ? json::str(planned, "host") : ""];
    listener.kind = protocol.starts_with("HTTP") ? Kind::kHttp
                    : protocol == "Passthrough"  ? Kind::kPassthrough
                                                 : Kind::kStream;
    listener.certificates = json::strings(json::find(planned, "certificates"));
    needs_.certificates.insert(listener.certificates.begin(), listener.certificates.end());
    if (std::string pem = json::str(planned, "authorities"); !pem.empty()) {
      using Demand = ingress::ClientCheck::Demand;
      const std::string name = "gateway " + json::str(plan_, "gateway") + ":" + std::to_string(door.public_port);
      out_.authorities[name] = std::move(pem);
      listener.clients = {json::boolean(planned, "anyClient") ? Demand::kNothing : Demand::kValid, {name}};
    }
    const Json& entries = json::list_of(planned, "routes");
    if (listener.kind == Kind::kHttp) {
      listener.site = out_.table.sites.size();
      out_.table.sites.push_back(site_of(entries));
      return;
    }
    for (const Json& entry : entries)  // the oldest has a host to itself
      for (const std::string& host : json::strings(json::find(entry, "hosts")))
        if (!listener.streams.contains(host)) listener.streams[host] = stream_of(route_at(entry), door.port.udp);
  }

  TargetId target_of(const Json& backend, bool grpc, bool udp) {
    ingress::Target target{json::str(backend, "service"), std::to_string(json::integer(backend, "port"))};
    if (target.service.empty() || json::boolean(backend, "closed")) return ingress::kNoTarget;
    target.http2 = grpc;
    target.udp = udp;
    if (const std::string policy = json::str(backend, "trust"); !policy.empty()) {
      const Json& trust = json::find(plan_, {"trusts", policy});
      target.tls = target.trust.verify = true;
      target.trust.ca_pem = json::str(trust, "authorities");
      target.trust.name = json::str(trust, "name");
      target.trust.alt_names = json::strings(json::find(trust, "altNames"));
      target.trust.cert_pem = base64_decode(json::str(own_, "tls.crt")).value_or("");
      target.trust.key_pem = base64_decode(json::str(own_, "tls.key")).value_or("");
    }
    return out_.table.id_of(target);
  }

  ingress::Stream stream_of(const Json& route, bool udp) {
    ingress::Stream stream;
    for (const Json& rule : json::list_of(route, "rules"))
      for (const Json& backend : json::list_of(rule, "backendRefs")) {
        ingress::Stream::Share share{.weight = static_cast<uint32_t>(json::integer(backend, "weight"))};
        if (const TargetId target = target_of(backend, false, udp); target != ingress::kNoTarget) share.target = target;
        if (share.weight > 0) stream.shares.push_back(share);
      }
    return stream;
  }

  // In the order of their rules.
  const std::vector<Match>& matches_in(const Json& route) {
    const auto [known, is_new] = matches_.try_emplace(&route);
    if (!is_new) return known->second;
    const bool grpc = json::boolean(route, "grpc");
    const std::string key = json::str(route, "key");
    const auto target = [&](const Json& backend) { return target_of(backend, grpc, false); };
    size_t index = 0;
    for (const Json& rule : json::list_of(route, "rules")) {
      api::IgnoredFields reported;  // by the server
      const api::FieldPlace place(reported, rule, "");
      const auto policy = std::make_shared<ingress::Policy>(policy_of(place, key + std::to_string(index++), grpc));
      if (plan_.contains("frontends")) ingress::adapt_to_mesh(*policy);
      ingress::FiltersPtr filters;
      std::vector<ingress::Branch> branches;
      if (!json::boolean(rule, "closed")) {
        filters = filters_of(place, target);
        for (const api::FieldPlace& backend : place["backendRefs"].items())
          branches.push_back(
              {target(backend.value()), {json::integer(backend.value(), "weight")}, filters_of(backend, target)});
      }
      for (const Json& written : matches_of(rule)) {
        auto match = read_match(written, grpc);
        if (!match) continue;
        match->route.ns = api::split_key(key).first;
        match->route.policy = policy;
        match->route.filters = filters;
        match->route.split(branches);
        known->second.push_back(std::move(*match));
      }
    }
    return known->second;
  }

  ingress::Site site_of(const Json& entries) {
    // Those of one rank stay in the order in which they came.
    std::map<std::string, std::multimap<decltype(Match::rank), const ingress::Route*, std::greater<>>> ranked;
    bool plain = false;
    for (const Json& entry : entries)
      for (const std::string& host : json::strings(json::find(entry, "hosts")))
        for (const Match& match : matches_in(route_at(entry))) {
          ranked[host].emplace(match.rank, &match.route);
          plain |= !match.route.grpc;
        }
    ingress::Site site{.layered = true};
    for (const auto& [name, routes] : ranked)
      for (const auto& [rank, route] : routes) {
        ingress::Route& added = site.hosts[name].routes.emplace_back(*route);
        if (plain && added.grpc) added.conditions.push_back(only_calls());
      }
    return site;
  }

  // Beside HTTPRoutes, a GRPCRoute gets only what is gRPC.
  const ingress::Condition& only_calls() {
    if (!only_calls_.pattern) only_calls_.pattern = std::make_shared<Regex>(*Regex::compile("^application/grpc"));
    return only_calls_;
  }

  const Json &plan_, &own_;
  ingress::Translation& out_;
  ingress::Needs& needs_;
  std::map<const Json*, std::vector<Match>> matches_;
  ingress::Condition only_calls_{.name = "content-type"};
};

}  // namespace

void translate(const Json& plan, const Json& own, ingress::Translation& into) { PlanReader(plan, own, into).run(); }

}  // namespace skerry::gateway
