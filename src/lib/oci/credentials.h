// Credentials for a registry, and finding them in Docker's configuration format. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::oci {

struct Credentials {
  std::string username{}, password{};
  std::string identity_token{};  // an OAuth refresh token, for the token server
  std::string registry_token{};  // a bearer token, for the registry itself

  bool empty() const {
    return username.empty() && password.empty() && identity_token.empty() && registry_token.empty();
  }
};

// The registry that a key of a configuration names: "https://index.docker.io/v1/" is "docker.io".
std::string registry_of_key(std::string_view key);

// The entries for `registry` in a Secret's .dockerconfigjson and .dockercfg. Either may be empty or malformed.
std::vector<Credentials> credentials_in_docker_config(std::string_view config_json, std::string_view dockercfg,
                                                      const std::string& registry);

}  // namespace skerry::oci
