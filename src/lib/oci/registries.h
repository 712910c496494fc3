// Mirrors, rewrites, credentials and TLS settings of registries, and the endpoints that follow from them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/tls.h"
#include "lib/oci/credentials.h"

namespace skerry::oci {

struct RegistryTls {
  std::string ca_file, cert_file, key_file;
  bool insecure_skip_verify = false;
  bool given = false;  // by the configuration, whatever it says
};

struct RegistryConfig {
  Credentials auth;
  RegistryTls tls;
};

struct RegistryMirror {
  std::vector<std::string> endpoints;
  std::vector<std::pair<std::string, std::string>> rewrites;  // pattern, replacement; in the order of the file
  std::string fault{};                                        // why an endpoint was left out, if one was
};

struct RegistryOptions {
  std::map<std::string, RegistryMirror> mirrors;  // by registry, "*" for all others
  std::map<std::string, RegistryConfig> configs;  // by host, "*" for all others
  std::set<std::string> plain_http;               // registries that are reached without TLS
  bool loopback_is_plain = true;                  // so is one on loopback, unless it has port 443 or TLS settings
  bool default_endpoint = true;                   // the registry itself is tried when its mirrors fail
  int parallel_downloads = 3;
};

// One place from which a repository can be pulled.
struct RegistryEndpoint {
  std::string base;        // "https://mirror:5000/v2": the URL up to the repository
  std::string repository;  // rewritten
  std::string host;        // as it is contacted, "mirror:5000"
  std::string ns;          // the registry that a mirror is to answer for; empty: not sent
  RegistryConfig config;
  bool is_mirror = false;
  std::string fault{};             // not empty: the configuration forbids any request, for this reason
  bool is_plain_fallback = false;  // the endpoint before it without TLS: only for when no TLS connection came about
};
// In the order in which they are to be tried, as k3s and containerd do. Never empty.
std::vector<RegistryEndpoint> endpoints_of(const RegistryOptions& options, const std::string& registry,
                                           const std::string& path);

// The credentials to try at an endpoint, in order. `configured`: the endpoint's own. A mirror is more likely to accept
// those, and the registry itself the ones that the user has `given`.
template <class Auth>
std::vector<Auth> credentials_to_try(const RegistryEndpoint& endpoint, std::vector<Auth> given,
                                     const Auth& configured) {
  if (given.empty() || (endpoint.is_mirror && !endpoint.config.auth.empty())) given.insert(given.begin(), configured);
  return given;
}

struct EndpointUrl {
  std::string scheme, host, path;
};
Result<EndpointUrl> parse_endpoint(const std::string& text);
bool is_host_and_port(const std::string& text);

// Reads the files that the configuration names. A ca_file is trusted in addition to the system's CAs, because those
// often sign the storage that a registry redirects to.
Result<http::ClientTls> load_tls(const RegistryTls& tls);

}  // namespace skerry::oci
