#include "lib/oci/signature_policy.h"

#include <algorithm>
#include <utility>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/oci/registries.h"

namespace skerry::oci {
namespace {

std::string canonical_registry(std::string_view registry) {
  std::string host = to_lower(registry), port;
  if (const size_t colon = host.rfind(':'); colon != std::string::npos && !host.ends_with(']')) {
    port = host.substr(std::min(host.find_first_not_of('0', colon + 1), host.size()));
    host.resize(colon);
  }
  if (host.ends_with('.')) host.pop_back();
  if (host.starts_with('['))
    if (const auto address = IpAddress::parse(host.substr(1, host.size() - 2))) host = "[" + address->str() + "]";
  host = host == "registry.hub.docker.com" ? "docker.io" : registry_of_key(host);
  return port.empty() || port == "443" || port == "80" ? host : host + ":" + port;
}

// A scope that could never match is refused, because it would leave its images unverified without notice.
bool is_scope(const std::string& registry, const std::string& path) {
  if (registry == "*") return path.empty();
  if (registry.starts_with("*.")) return path.empty() && is_dns_subdomain(to_lower(registry.substr(2)));
  if (registry.find_first_of(".:") == std::string::npos && registry != "localhost") return false;
  return is_host_and_port(registry) && Url::parse("https://" + registry) && registry.find('*') == std::string::npos &&
         (path.empty() || clean_path(path) == path) &&
         path.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-/") == std::string::npos;
}

Result<std::vector<std::string>> read_scopes(const Json& spec, const std::string& field) {
  std::vector<std::string> scopes;
  for (std::string text : json::strings(json::find(spec, field))) {
    if (text.ends_with('/')) text.pop_back();
    const std::string registry = text.substr(0, text.find('/')), path = text.substr(registry.size());
    if (!is_scope(registry, path))
      return Error(Reason::kInvalid, "spec." + field + ": " + in_quotes(text) +
                                         " is not *, *.DOMAIN, a registry, or a registry with a path and without a "
                                         "tag or wildcard, such as registry.example.com/shop");
    scopes.push_back(canonical_registry(registry) + path);
    // On Docker Hub, a path of one part is both an organization and an official image.
    if (!path.empty()) scopes.push_back(canonical_repository(registry, path.substr(1)));
  }
  return scopes;
}

bool is_in_scopes(const std::vector<std::string>& scopes, const std::string& repository) {
  const std::string host = repository.substr(0, repository.find_first_of(":/"));
  return std::ranges::any_of(scopes, [&](const std::string& scope) {
    return scope.starts_with('*') ? host.ends_with(scope.substr(1)) : (repository + "/").starts_with(scope + "/");
  });
}

}  // namespace

std::string canonical_repository(std::string_view registry, std::string_view path) {
  const std::string host = canonical_registry(registry);
  const bool is_official = host == "docker.io" && path.find('/') == std::string_view::npos;
  return host + (is_official ? "/library/" : "/") + std::string(path);
}

SignaturePolicy::SignaturePolicy(std::string name, const Json& spec) : name_(std::move(name)) {
  validity_ = read(spec);
  if (!validity_) keys_.clear();
}

Status SignaturePolicy::read(const Json& spec) {
  std::vector<std::string> images = TRY(read_scopes(spec, "images"));
  if (images.empty()) return Error(Reason::kInvalid, "spec.images: the list is empty");
  images_ = std::move(images);
  excluded_ = TRY(read_scopes(spec, "exclude"));
  const std::vector<std::string> files = json::strings(json::find(spec, "publicKeys"));
  if (files.empty()) return Error(Reason::kInvalid, "spec.publicKeys: the list is empty");
  for (size_t i = 0; i < files.size(); ++i) {
    const auto keys = SigningKey::parse(files[i]);
    if (!keys) return Error(Reason::kInvalid, "spec.publicKeys[" + std::to_string(i) + "]: " + keys.error().message);
    keys_.insert(keys_.end(), keys->begin(), keys->end());
  }
  return {};
}

bool SignaturePolicy::covers(const std::string& repository) const {
  return is_in_scopes(images_, repository) && !excludes(repository);
}

bool SignaturePolicy::excludes(const std::string& repository) const { return is_in_scopes(excluded_, repository); }

}  // namespace skerry::oci
