#include "lib/oci/credentials.h"

#include <fnmatch.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/json.h"

namespace skerry::oci {
namespace {

// As in Kubernetes, each label of the host name is a glob, and the ports must be equal.
bool key_matches(const std::string& pattern, const std::string& registry) {
  if (pattern == registry) return true;
  const auto port_of = [](const std::string& host) { return host.substr(std::min(host.rfind(':'), host.size())); };
  const auto matches = [](std::string_view glob, std::string_view label) {
    return ::fnmatch(std::string(glob).c_str(), std::string(label).c_str(), 0) == 0;
  };
  return port_of(pattern) == port_of(registry) &&
         std::ranges::equal(split(pattern, '.'), split(registry, '.'), matches);
}

Credentials credentials_of_entry(const Json& entry) {
  Credentials credentials{json::str(entry, "username"), json::str(entry, "password"), json::str(entry, "identitytoken"),
                          json::str(entry, "registrytoken")};
  const std::string both = base64_decode(json::str(entry, "auth")).value_or("");
  if (const size_t colon = both.find(':'); colon != both.npos) {  // takes precedence, as in Docker and Kubernetes
    credentials.username = both.substr(0, colon);
    credentials.password = both.substr(colon + 1);
  }
  return credentials;
}

}  // namespace

std::string registry_of_key(std::string_view key) {
  if (const size_t scheme = key.find("://"); scheme != key.npos) key.remove_prefix(scheme + 3);
  const std::string host = to_lower(key.substr(0, key.find('/')));
  return host == "index.docker.io" || host == "registry-1.docker.io" ? "docker.io" : host;
}

std::vector<Credentials> credentials_in_docker_config(std::string_view config_json, std::string_view dockercfg,
                                                      const std::string& registry) {
  const Json config = json::parse_json(config_json).value_or(Json());
  const Json legacy = json::parse_json(dockercfg).value_or(Json());
  std::vector<Credentials> found;
  for (const Json* auths : {&json::find(config, "auths"), &legacy})
    for (const auto& entry : json::object_or_empty(*auths).items())
      if (key_matches(registry_of_key(entry.key()), registry_of_key(registry)))
        found.push_back(credentials_of_entry(entry.value()));
  return found;
}

}  // namespace skerry::oci
