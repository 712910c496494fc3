#include "net/ingress/setup_builder.h"

#include <algorithm>

#include "net/certificates/responder.h"
#include "net/ingress/client_tls.h"

namespace skerry::ingress {
namespace {

std::vector<Endpoint> endpoints_from_json(const Json& list) {
  std::vector<Endpoint> endpoints;
  for (const Json& one : json::array_or_empty(list))
    if (const auto address = IpAddress::parse(json::str(one, "address")))
      endpoints.push_back({*address, static_cast<uint16_t>(json::integer(one, "port")), json::boolean(one, "h2c")});
  std::ranges::sort(endpoints);
  return endpoints;
}

}  // namespace

std::string endpoints_key(const Target& target) {
  return json::dump(Json::array({target.service, target.port, target.udp, target.guest, target.guest_for_auth,
                                 target.external_host, target.allowed_hosts}));
}

Json endpoints_to_json(const std::vector<Endpoint>& endpoints) {
  Json list = Json::array();
  for (const Endpoint& one : endpoints)
    list.push_back({{"address", one.address.str()}, {"port", one.port}, {"h2c", one.h2c}});
  return list;
}

void SetupBuilder::update(const Json& message) {
  const Json &rules = json::find(message, "rules"), &secrets = json::find(message, "secrets");
  if (!rules.is_null()) read_rules(Rules::from_json(rules));
  if (!secrets.is_null()) read_secrets(secrets);
  if (!rules.is_null() || !secrets.is_null()) apply_secrets_to_table();
  update_endpoints(json::find(message, "endpoints"));
}

void SetupBuilder::read_rules(const Rules& rules) {
  PublishedReferences references([&](const std::string& key) { return json::find(rules.services, key); },
                                 rules.references);
  Translation made = translate_rules(rules, references, add_guest_);
  authorities_of_rules_ = std::move(made.authorities);
  setup_.table = std::make_shared<Table>(std::move(made.table));
  setup_.settings = rules.settings;
  setup_.endpoints.assign(setup_.table->targets.size(), {});
  targets_by_key_.clear();
  for (TargetId id = 0; id < setup_.table->targets.size(); id++)
    targets_by_key_.emplace(endpoints_key(setup_.table->targets[id]), id);
  auto before = std::exchange(setup_.tallies, {});
  for (const Target& target : setup_.table->targets) {
    const auto& had = before[target.service];
    setup_.tallies.emplace(target.service, had ? had : std::make_shared<Tally>());
  }
  if (std::exchange(challenges_, rules.challenges) == rules.challenges) return;
  issuer::Answers answers = issuer::answers_to(challenges_);
  setup_.proofs = std::move(answers.proofs);
  setup_.pages = std::move(answers.pages);
}

void SetupBuilder::read_secrets(const Json& secrets) {
  auto before = std::exchange(setup_.certificates, {});
  for (const auto& item : json::object_or_empty(json::find(secrets, "certificates")).items()) {
    if (before.contains(item.key()) && item.value() == json::find(secrets_, {"certificates", item.key()}))
      setup_.certificates.insert(before.extract(item.key()));
    else if (auto context = certificate_of(item.value())) setup_.certificates[item.key()] = std::move(*context);
  }
  setup_.passwords.clear();
  for (const auto& item : json::object_or_empty(json::find(secrets, "passwords")).items())
    setup_.passwords[item.key()] = std::make_shared<Passwords>(item.value());
  secrets_ = secrets;
}

void SetupBuilder::apply_secrets_to_table() {
  setup_.authorities = authorities_of_rules_;
  const Json& authorities = json::object_or_empty(json::find(secrets_, "authorities"));
  for (const auto& item : authorities.items()) setup_.authorities[item.key()] = json::str(authorities, item.key());
  setup_.pod_tls.clear();
  for (const Target& target : setup_.table->targets) {
    const Json& secret = json::find(secrets_, {"podTls", target.trust.secret});
    setup_.pod_tls.push_back(target.tls ? pod_tls_.context_of(target, secret).value_or(nullptr) : nullptr);
  }
  pod_tls_.forget_the_unused();
}

EndpointChanges SetupBuilder::update_endpoints(const Json& endpoints) {
  EndpointChanges changes;
  for (const auto& item : json::object_or_empty(endpoints).items())
    for (auto [it, end] = targets_by_key_.equal_range(item.key()); it != end; ++it)
      changes[it->second] = setup_.endpoints[it->second] = endpoints_from_json(item.value());
  return changes;
}

}  // namespace skerry::ingress
