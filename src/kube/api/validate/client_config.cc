#include "kube/api/validate_client_config.h"

#include <set>

#include "kube/api/validate_names.h"
#include "lib/base/strings.h"
#include "lib/cel/url.h"

namespace skerry::api {
namespace {

void check_url(FieldErrors& errors, const std::string& at, std::string_view url) {
  const std::string form = "; desired format: https://host[/path]";
  const size_t hash = url.find('#');
  std::string why;
  const bool is_relative = !url.starts_with('/') && url.find(':') == url.npos;
  const auto parsed = is_relative ? cel::Url{} : cel::parse_url(url.substr(0, hash), why);
  if (!parsed) return errors.required(at, "url must be a valid URL: " + why + form);
  if (parsed->scheme != "https") errors.invalid(at, parsed->scheme, "'https' is the only allowed URL scheme" + form);
  std::string_view authority = parsed->host.empty() ? "" : url.substr(url.find("//") + 2);
  authority = authority.substr(0, authority.find_first_of("/?#"));
  if (const size_t user = authority.rfind('@'); user != authority.npos)
    errors.invalid(at, authority.substr(0, user), "user information is not permitted in the URL");
  if (parsed->host.empty()) errors.invalid(at, "", "host must be specified" + form);
  if (hash != url.npos && hash + 1 < url.size())
    errors.invalid(at, url.substr(hash + 1), "fragments are not permitted in the URL");
  if (!parsed->query.empty()) errors.invalid(at, parsed->query, "query parameters are not permitted in the URL");
}

void check_path_of_service(FieldErrors& errors, const std::string& at, const std::string& path) {
  if (path.empty() || path == "/") return;
  if (path == "//") return errors.invalid(at, path, "segment[0] may not be empty");
  if (path[0] != '/') errors.invalid(at, path, "must start with a '/'");
  std::string_view steps = std::string_view(path).substr(1);
  if (steps.ends_with('/')) steps.remove_suffix(1);
  size_t i = 0;
  for (std::string_view step : split(steps, '/')) {
    const std::string segment = "segment[" + std::to_string(i++) + "]";
    if (step.empty()) errors.invalid(at, path, segment + " may not be empty");
    else if (std::string problem = dns_subdomain_problem(step); !problem.empty())
      errors.invalid(at, path, segment + ": " + problem);
  }
}

void check_service(FieldErrors& errors, const std::string& at, const Json& service) {
  if (json::str(service, "name").empty()) errors.required(child(at, "name"));
  if (json::str(service, "namespace").empty()) errors.required(child(at, "namespace"));
  const int64_t port = json::integer(service, "port", 443);
  if (std::string problem = port_number_problem(port); !problem.empty())
    errors.invalid(child(at, "port"), port, "port is not valid: " + problem);
  check_path_of_service(errors, child(at, "path"), json::str(service, "path"));
}

}  // namespace

void validate_client_config(FieldErrors& errors, const std::string& path, const Json& config) {
  const Json &url = json::find(config, "url"), &service = json::find(config, "service");
  if (url.is_null() == service.is_null()) errors.required(path, "exactly one of url or service is required");
  else if (url.is_string()) check_url(errors, child(path, "url"), url.get_ref<const std::string&>());
  else check_service(errors, child(path, "service"), service);
}

void validate_review_versions(FieldErrors& errors, const std::string& path, const Json& versions) {
  std::set<std::string> seen;
  for (size_t i = 0; i < versions.size(); ++i) {
    const std::string version = versions[i].is_string() ? versions[i].get<std::string>() : "";
    if (!seen.insert(version).second) errors.invalid(index(path, i), version, "duplicate version");
    else check(errors, index(path, i), version, dns1035_problem(version));
  }
  if (!seen.contains("v1") && !seen.contains("v1beta1"))
    errors.invalid(path, versions, "must include at least one of v1, v1beta1");
}

}  // namespace skerry::api
