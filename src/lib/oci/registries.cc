#include "lib/oci/registries.h"

#include <algorithm>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/http/proxy_rules.h"
#include "lib/oci/rewrite.h"
#include "lib/os/files.h"
#include "lib/os/user_file.h"

namespace skerry::oci {

namespace {

struct HostPort {
  std::string host, port;
};
HostPort split_host(const std::string& address) {
  if (address.starts_with("[")) {
    size_t end = address.find(']');
    if (end == std::string::npos) return {address, ""};
    return {address.substr(1, end - 1),
            end + 1 < address.size() && address[end + 1] == ':' ? address.substr(end + 2) : ""};
  }
  size_t colon = address.find(':');
  return {address.substr(0, colon), colon == std::string::npos ? "" : address.substr(colon + 1)};
}

bool is_loopback(const std::string& address) {
  std::string host = split_host(address).host;
  return host == "localhost" || host == "::1" || (host.starts_with("127.") && IpAddress::parse(host));
}

// docker.io is reached under another name.
std::string contacted(const std::string& registry) {
  return registry == "docker.io" || registry == "index.docker.io" ? "registry-1.docker.io" : registry;
}

RegistryConfig config_of(const RegistryOptions& options, const std::string& host) {
  for (const std::string& name :
       {contacted(host), host, std::string(host == "registry-1.docker.io" ? "docker.io" : host), std::string("*")})
    if (auto it = options.configs.find(name); it != options.configs.end()) return it->second;
  return {};
}

}  // namespace

bool is_host_and_port(const std::string& text) {
  return !text.empty() && text.find_first_of(" \t\n/@?#\"'<>\\") == std::string::npos && text.size() <= 261;
}

Result<EndpointUrl> parse_endpoint(const std::string& text) {
  EndpointUrl url;
  if (text.find('@') != text.npos)
    return Error(Reason::kInvalid,
                 in_quotes(http::without_credentials(text)) + ": credentials belong in configs.HOST.auth");
  size_t scheme = text.find("://");
  if (scheme != std::string::npos) url.scheme = to_lower(text.substr(0, scheme));
  std::string rest = scheme == std::string::npos ? text : text.substr(scheme + 3);
  size_t slash = rest.find('/');
  url.host = rest.substr(0, slash);
  url.path = slash == std::string::npos ? "" : rest.substr(slash);
  while (url.path.ends_with("/")) url.path.pop_back();
  if (!is_host_and_port(url.host) || url.path.find_first_of(" \t\n?#\"<>\\") != std::string::npos)
    return Error(Reason::kInvalid, "\"" + text + "\" is no endpoint: https://HOST[:PORT][/PATH]");
  if (url.scheme.empty()) {
    std::string port = split_host(url.host).port;
    url.scheme = is_loopback(url.host) && !port.empty() && port != "443" ? "http" : "https";
  }
  if (url.scheme != "http" && url.scheme != "https")
    return Error(Reason::kInvalid, "\"" + text + "\": an endpoint is https:// or http://");
  // Any other path than these stands for itself, as k3s has it.
  if (url.path.empty()) url.path = "/v2";
  return url;
}

std::vector<RegistryEndpoint> endpoints_of(const RegistryOptions& options, const std::string& registry,
                                           const std::string& path) {
  std::vector<RegistryEndpoint> out;
  const std::string host = contacted(registry);

  RegistryEndpoint self;
  self.host = host;
  self.repository = path;
  self.config = config_of(options, registry);
  const std::string port = split_host(host).port;
  const bool may_be_plain = options.loopback_is_plain && is_loopback(host) && port != "443";
  const bool plain = options.plain_http.contains(registry) || (may_be_plain && !self.config.tls.given);
  self.base = (plain ? "http://" : "https://") + host + "/v2";

  auto mirror = options.mirrors.find(registry);
  if (mirror == options.mirrors.end()) mirror = options.mirrors.find("*");
  bool self_named = false;
  if (mirror != options.mirrors.end()) {
    std::string repository = path;
    for (auto& [pattern, replacement] : mirror->second.rewrites) {
      auto changed = rewrite(path, pattern, replacement);
      if (!changed || *changed == path || changed->empty()) continue;
      repository = *changed;
      break;  // the first that changes anything
    }
    for (const std::string& endpoint : mirror->second.endpoints) {
      auto url = parse_endpoint(endpoint);
      if (!url) continue;  // was refused when the file was read
      RegistryEndpoint e;
      e.host = contacted(url->host);
      e.base = url->scheme + "://" + e.host + url->path;
      e.repository = repository;
      e.config = config_of(options, url->host);
      e.is_mirror = e.host != host;
      if (e.is_mirror) e.ns = registry;
      if (std::any_of(out.begin(), out.end(), [&](auto& other) { return other.base == e.base; })) continue;
      self_named = self_named || e.base == self.base;
      out.push_back(std::move(e));
    }
    // Where nothing but the registry itself could be asked, it is.
    if (!out.empty() && !options.default_endpoint) return out;
    // But a mistake in a mandatory mirror must not send pulls to the registry itself.
    if (!options.default_endpoint) self.fault = mirror->second.fault;
  }
  if (self_named && !out.empty()) return out;
  out.push_back(self);
  // containerd does the same, so users write insecure_skip_verify for a local registry that has no TLS.
  if (!plain && may_be_plain && self.config.tls.insecure_skip_verify) {
    self.base = "http://" + host + "/v2";
    self.is_plain_fallback = true;
    out.push_back(std::move(self));
  }
  return out;
}

Result<http::ClientTls> load_tls(const RegistryTls& tls) {
  http::ClientTls out;
  out.insecure = tls.insecure_skip_verify;
  auto read = [](const char* what, const std::string& path, std::string& to) -> Status {
    if (path.empty()) return {};
    auto text = os::read_user_bytes(path, 1 << 20);
    if (!text) return Error(Reason::kInvalid, std::string(what) + ": " + text.error().message);
    if (text->find("-----BEGIN ") == std::string::npos)
      return Error(Reason::kInvalid, std::string(what) + ": " + path + " holds no PEM");
    to = std::move(*text);
    return {};
  };
  TRY(read("ca_file", tls.ca_file, out.ca_pem));
  TRY(read("cert_file", tls.cert_file, out.cert_pem));
  TRY(read("key_file", tls.key_file, out.key_pem));
  if (!out.ca_pem.empty())
    if (std::string file = http::system_ca_file(); !file.empty())
      if (auto system = os::read_file(file, 4 << 20)) out.ca_pem += "\n" + *system;
  return out;
}

}  // namespace skerry::oci
