#include "delivery/gitops/sources/remote_origin.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/argo/project.h"
#include "delivery/gitops/sources/source_rules.h"
#include "delivery/gitops/sources/sources.h"
#include "delivery/source/git_objects.h"
#include "delivery/source/web.h"
#include "kube/api/application.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

std::string_view without_final_slashes(std::string_view url) { return url.substr(0, url.find_last_not_of('/') + 1); }

// Also where `known` is the URL of one chart of that repository.
bool is_same_repository(const std::string& known, const source::Origin& origin) {
  if (known.empty()) return false;
  const std::string url(without_final_slashes(origin.url));
  return without_final_slashes(known) == url || (!origin.chart.empty() && known == url + "/" + origin.chart);
}

Status use_access_of_source(client::Client& client, const std::string& ns, const Json& spec, source::Origin& origin) {
  const source::Origin known = origin_of_source(spec);
  origin.plain_http = known.plain_http;
  origin.skip_tls_verify = known.skip_tls_verify;
  origin.pass_credentials = known.pass_credentials;
  origin.credentials = TRY(credentials_of_source(client, ns, spec));
  return {};
}

Status use_access_of_flux(client::Client& client, const std::string& ns, const Json& spec, source::Origin& origin) {
  origin.plain_http = json::boolean(spec, "insecure");
  origin.pass_credentials = json::boolean(spec, "passCredentials");
  for (const char* field : {"certSecretRef", "secretRef"})
    origin.credentials.merge(TRY(read_secret(client, ns, json::str(spec, {field, "name"}))));
  return {};
}

}  // namespace

// Applications of all AppProjects are in one namespace, with the Sources and credentials of all.
Result<bool> projects_permit(client::Client& client, const Json& source, const std::string& url) {
  const ObjectId id = ObjectId::of(source);
  const api::List applications = TRY(client.list(applications_gvr(), id.ns));
  for (const api::ObjectPtr& stored : applications.items) {
    if (!api::follows_source(api::untyped_view(*stored), id.name)) continue;
    const Json application = stored->json();
    const Json& project = json::find(application, {"spec", "argoCD", "project"});
    if (project.is_null()) continue;
    // Argo CD names a registry of charts without the scheme.
    const std::string bare = url.starts_with("oci://") ? url.substr(url.find('/') + 2) : url;
    if (!check_project_sources(project, {url}) && !check_project_sources(project, {bare})) return false;
  }
  return true;
}

Result<source::Origin> origin_of_remote(const render::Remote& remote) {
  using Kind = source::Origin::Kind;
  if (remote.kind == "chart")
    return source::Origin{.kind = Kind::kChart, .url = remote.url, .semver = remote.version, .chart = remote.name};
  if (remote.kind == "archive") return source::Origin{.kind = Kind::kArchive, .url = remote.url};
  if (remote.kind == "file")
    return source::Origin{.kind = Kind::kArchive, .url = remote.url, .media_type = "text/plain"};
  if (remote.kind != "git") return Error(Reason::kBadRequest, in_quotes(remote.kind) + " is not a kind of origin");
  source::Origin origin{.kind = Kind::kGit, .url = remote.url, .submodules = remote.name.empty()};
  (source::is_git_id(remote.version) ? origin.pin : origin.ref) = remote.version;
  return origin;
}

void select_revision(source::Origin& origin, const std::string& revision) {
  origin.verify_commit = origin.verify_tag = false;
  origin.pin = origin.ref = origin.semver = "";
  const bool git = origin.kind == source::Origin::Kind::kGit;
  // Also as the status has it: "main@sha1:...".
  const std::string id = revision.substr(revision.rfind(git ? ':' : '@') + 1);
  if (origin.kind == source::Origin::Kind::kChart) origin.semver = revision.substr(0, revision.find('@'));
  else if (git ? source::is_git_id(id) : id.starts_with("sha256:") || origin.kind == source::Origin::Kind::kArchive)
    origin.pin = id;
  else origin.ref = revision;
}

Status add_remote_credentials(client::Client& client, const Json& source, source::Origin& origin) {
  const std::string ns = json::str(source, {"metadata", "namespace"});
  const Json& own = json::find(source, "spec");
  const std::string own_url = origin_of_source(own).url;
  if (is_same_repository(own_url, origin)) return use_access_of_source(client, ns, own, origin);
  if (!TRY(projects_permit(client, source, origin.url))) return {};
  // A tenant must not choose the CA or the proxy for an administrator's Source.
  const auto trusted_spec = [&](const api::Object& other) {
    Json object = other.json();
    return client::is_written_by_tenant(object) && !client::is_written_by_tenant(source) ? Json() : object["spec"];
  };
  const api::List sources = TRY(client.list(sources_gvr(), ns));
  for (const api::ObjectPtr& other : sources.items)
    if (const Json spec = trusted_spec(*other); is_same_repository(origin_of_source(spec).url, origin))
      return use_access_of_source(client, ns, spec, origin);
  const api::List repositories =
      client.list({"source.toolkit.fluxcd.io", "v1", "helmrepositories"}, ns).value_or(api::List());
  for (const api::ObjectPtr& repository : repositories.items)
    if (const Json spec = trusted_spec(*repository); is_same_repository(json::str(spec, "url"), origin))
      return use_access_of_flux(client, ns, spec, origin);
  if (!source::same_site(own_url, origin.url)) return {};
  TRY(use_access_of_source(client, ns, own, origin));
  origin.pass_credentials = false;  // another repository on that host may name any host in its index
  return {};
}

}  // namespace skerry::gitops
