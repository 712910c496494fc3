// SetupBuilder: makes the proxy's Setup from the `set` messages of the node (control_channel.h). A part that a message
// leaves out stays as it was. For one thread at a time.
//
//   rules      Rules::json()
//   secrets    {"certificates", "passwords", "podTls": {"namespace/name": Secret}, "authorities": {the same: PEM}}
//   endpoints  {endpoints_key(): endpoints_to_json()}: of all targets after new rules, otherwise of any of them
#pragma once

#include "net/ingress/pod_tls.h"
#include "net/ingress/rules.h"
#include "net/ingress/setup.h"

namespace skerry::ingress {

// Targets with the same key have the same endpoints. A TargetId would not do, because a draining proxy keeps an older
// table.
std::string endpoints_key(const Target& target);
Json endpoints_to_json(const std::vector<Endpoint>& endpoints);

class SetupBuilder {
 public:
  explicit SetupBuilder(GuestTranslator add_guest, PodTls::SystemCas system_cas = {})
      : add_guest_(std::move(add_guest)), pod_tls_(std::move(system_cas)) {}

  void update(const Json& message);
  // For a message that has only endpoints. Returns those of the targets that it names, and looks at no others.
  EndpointChanges update_endpoints(const Json& endpoints);
  const Setup& setup() const { return setup_; }

 private:
  void read_rules(const Rules& rules);
  void read_secrets(const Json& secrets);
  void apply_secrets_to_table();

  const GuestTranslator add_guest_;
  Setup setup_;
  std::multimap<std::string, TargetId> targets_by_key_;  // by endpoints_key()
  Json secrets_;
  std::map<std::string, std::string> authorities_of_rules_;
  std::vector<issuer::Challenge> challenges_;
  PodTls pod_tls_;
};

}  // namespace skerry::ingress
