// Who wishes for which certificate, and what he may have. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "net/certificates/settings.h"

namespace skerry::issuer {

inline constexpr char kIssuerNote[] = "skerry.io/issuer";  // on an Ingress or a Gateway; as a label, on our Secrets
inline constexpr size_t kMostHosts = 100;                  // of one certificate

// By its bytes: false is certain.
bool may_wish(const api::Object& object);

// Empty: the object asks nothing of us. Where cert-manager is installed, its annotations are its own.
std::string issuer_named_by(const Json& object, const Settings& settings, bool cert_manager);

// The annotations about certificates on which nobody acts, each with the reason.
std::vector<std::string> ignored_annotations(const Json& object, const Settings& settings, bool cert_manager);

// The hosts for each Secret of its own namespace that an Ingress or a Gateway names.
std::map<std::string, std::vector<std::string>> secrets_named_by(const Json& object);

using Owners = std::map<std::string, std::string>;  // host -> namespace

// Empty: `ns` may have a certificate for `host` from this issuer.
std::string why_not(const std::string& ns, const std::string& host, const IssuerSettings& issuer, const Owners& owners,
                    const std::string& cluster_domain);

}  // namespace skerry::issuer
