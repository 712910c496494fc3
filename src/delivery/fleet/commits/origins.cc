#include "delivery/fleet/commits/origins.h"

#include "delivery/fleet/hub/hub.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/remote_origin.h"
#include "delivery/gitops/sources/source_keys.h"
#include "delivery/gitops/sources/source_rules.h"
#include "delivery/source/web.h"

namespace skerry::fleet {
namespace {

// Its host rules and limits hold for the Sources of all tenants, whose namespaces a hub does not have.
constexpr char kNamespaceForTenants[] = "default";

std::string short_ref(const std::string& ref) {
  for (const std::string_view prefix : {"refs/heads/", "refs/tags/"})
    if (ref.starts_with(prefix)) return ref.substr(prefix.size());
  return ref == "HEAD" ? "" : ref;
}

bool has_login(const source::Secret& credentials) {
  for (const char* key : {"password", "bearerToken", "identity", "tls.key", ".dockerconfigjson"})
    if (credentials.contains(key)) return true;
  return false;
}

bool follows_same_branch(const Json& source, const source::Origin& origin) {
  source::Origin own = gitops::origin_of_source(json::find(source, "spec"));
  own.verify_commit = false;  // An origin with keys of its own is fetched and verified separately.
  if (origin.kind != source::Origin::Kind::kGit) return gitops::origin_key(origin) == gitops::origin_key(own);
  if (own.kind != origin.kind || !gitops::is_same_git_repository(own.url, origin.url)) return false;
  if (!origin.pin.empty() || !origin.semver.empty() || origin.verify_commit || origin.verify_tag) return false;
  const std::string ref = short_ref(origin.ref);
  if (ref.empty()) return short_ref(own.ref).empty() && own.pin.empty() && own.semver.empty();
  return ref == short_ref(own.ref) || json::str(source, {"status", "revision"}).starts_with(ref + "@");
}

}  // namespace

Result<Json> HubOrigins::fleet_source() {
  const std::string name = json::str(TRY(client_.get(fleets_gvr(), "", kFleetName))->json(), {"spec", "source"});
  return TRY(client_.get(gitops::sources_gvr(), gitops::kAdministratorsNamespace, name))->json();
}

Result<Origins::Own> HubOrigins::is_own(const source::Origin& origin, const tree::Tree& commit) {
  const Json source = TRY(fleet_source());
  if (!follows_same_branch(source, origin)) return Own::kNo;
  const bool has_submodules = gitops::origin_of_source(json::find(source, "spec")).submodules;
  return origin.submodules != has_submodules && commit.has(".gitmodules") ? Own::kOtherSubmodules : Own::kSameFiles;
}

Result<bool> HubOrigins::is_own_repository(const source::Origin& origin) {
  const Json source = TRY(fleet_source());
  const source::Origin own = gitops::origin_of_source(json::find(source, "spec"));
  return origin.kind == source::Origin::Kind::kGit && own.kind == origin.kind &&
         gitops::is_same_git_repository(own.url, origin.url);
}

Status HubOrigins::add_credentials(source::Origin& origin) {
  const Json source = TRY(fleet_source());
  const Json& spec = json::find(source, "spec");
  const source::Origin own = gitops::origin_of_source(spec);
  // Another branch of the hub's repository needs the same signers, and is fetched by the same protocol.
  const bool is_same = TRY(is_own_repository(origin));
  if (is_same) origin.url = own.url;
  const bool is_same_artifact = own.kind == source::Origin::Kind::kOci && origin.url == own.url;
  if ((is_same || is_same_artifact) && (own.verify_commit || own.verify_tag) && origin.keys.empty()) {
    origin.verify_commit = own.verify_commit;
    origin.verify_tag = own.verify_tag;
    origin.keys = TRY(
        gitops::keys_of_source(client_, json::str(spec, "secretNamespace", gitops::kAdministratorsNamespace), spec));
  }
  if (has_login(origin.credentials) && !is_same) return {};
  // These replace all that the repository has set, so that it cannot choose the CA or the proxy for them.
  source::Origin trusted = origin;
  trusted.credentials.clear();
  TRY(gitops::add_remote_credentials(client_, source, trusted));
  const bool has_password_in_url = is_same && source::url_to_show(own.url) != own.url;
  if (!trusted.credentials.empty() || has_password_in_url) origin = std::move(trusted);
  else origin.plain_http = origin.plain_http || trusted.plain_http;
  return {};
}

Origins::Attempt HubOrigins::fetch(const gitops::FetchRequest& request, const std::string& known) {
  source::Origin origin = request.origin;
  const bool by_tenant = !request.tenant.empty();
  if (const Status added = request.is_anonymous ? Status() : add_credentials(origin); !added)
    return {internal_error(added.error().message)};
  return {sources_.fetch_origin(by_tenant ? kNamespaceForTenants : gitops::kAdministratorsNamespace, origin,
                                {.revision = known}),
          has_login(origin.credentials)};
}

}  // namespace skerry::fleet
