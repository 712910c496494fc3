#include "delivery/gitops/flux/artifacts.h"

#include <algorithm>

#include "delivery/gitops/flux/bootstrap.h"
#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/flux/specs.h"
#include "delivery/gitops/sources/source_rules.h"
#include "delivery/gitops/translate/generated.h"
#include "kube/api/pod.h"
#include "kube/client/tenant_calls.h"

namespace skerry::gitops::flux {
namespace {

constexpr char kForwardedRequest[] = "skerry.io/forwarded-request";

bool is_repository(const std::string& kind) { return kind == "GitRepository" || kind == "OCIRepository"; }

Result<Artifact::Part> repository_part(Lookup& lookup, const Json& repository) {
  std::string name = generated_name(ObjectId::of(repository));
  if (is_root_source(repository)) name = TRY(root_source_name(lookup));
  return Artifact::Part{.ns = generated_namespace(repository),
                        .name = std::move(name),
                        .filter = json::str(repository, {"spec", "layerSelector", "operation"}) != "copy",
                        .ignore = json::str(repository, {"spec", "ignore"})};
}

// "@alias/path"
Result<std::pair<std::string, std::string>> split_alias(const std::string& text) {
  if (!text.starts_with('@') || text.find('/') == text.npos)
    return Error(Reason::kInvalid, "copy: " + text + " is not @alias/path");
  return std::pair(text.substr(1, text.find('/') - 1), text.substr(text.find('/') + 1));
}

}  // namespace

Result<Json> Artifacts::referred(const Json& holder, const Json& reference) {
  const ObjectId from = ObjectId::of(holder);
  ObjectId id = ObjectId::from_entry(reference);
  if (id.ns.empty()) id.ns = from.ns;
  const ForeignKind* kind = find_kind(id.kind);
  if (id.kind.empty() || id.name.empty()) return Error(Reason::kInvalid, "a reference to a source needs kind and name");
  if (kind == nullptr || !kind->translated)
    return Error(Reason::kInvalid, "Skerry does not support the kind " + id.kind + " as a source");
  if (id.ns != from.ns && client::is_written_by_tenant(holder))
    return Error(Reason::kForbidden, "a tenant's " + from.kind + " may not refer to the " + id.text());
  Json object = TRY(lookup_.get(kind->gvr(), id.ns, id.name));
  if (object.is_null()) return Error(Reason::kNotFound, "there is no " + id.text());
  const bool is_confined =
      id.ns == ObjectId::of(user_).ns &&
      (client::is_written_by_tenant(user_) || !json::str(user_, {"spec", "serviceAccountName"}).empty());
  if (client::is_written_by_tenant(object) && !is_confined)
    return Error(Reason::kForbidden, "a tenant wrote the " + id.text() +
                                         ", so only an object of its namespace with serviceAccountName may use it");
  return object;
}

Result<Artifact> Artifacts::of_reference(const Json& holder, const Json& reference) {
  return of_source(TRY(referred(holder, reference)));
}

Result<Artifact> Artifacts::of_source(const Json& source) {
  const ObjectId id = ObjectId::of(source);
  if (is_repository(id.kind)) return of_repository(source);
  if (id.kind == "ExternalArtifact") return of_external(source);
  if (id.kind == "HelmChart") return of_chart(source, {ignored_, json::find(source, "spec"), "spec"});
  return Error(Reason::kInvalid, "the " + id.text() + " has no files");
}

Result<Artifact::Part> Artifacts::part_of(const Json& holder, const Json& reference) {
  const Json repository = TRY(referred(holder, reference));
  const ObjectId id = ObjectId::of(repository);
  if (!is_repository(id.kind) || !json::list_of(json::find(repository, "spec"), "include").empty())
    return Error(Reason::kInvalid,
                 "Skerry cannot combine the " + id.text() +
                     " with other sources: only a GitRepository without include, or an OCIRepository");
  return repository_part(lookup_, repository);
}

Result<Artifact> Artifacts::of_repository(const Json& repository) {
  api::IgnoredFields reported_by_repository;
  if (const auto spec = repository_spec(repository, reported_by_repository); !spec)
    return Error(Reason::kInvalid, ObjectId::of(repository).text() + ": " + spec.error().message);
  Artifact out;
  out.parts.push_back(TRY(repository_part(lookup_, repository)));
  for (const Json& include : json::list_of(json::find(repository, "spec"), "include")) {
    if (out.copy.is_null()) out.copy.push_back({{"source", 0}, {"from", "**"}, {"to", ""}});
    const std::string name = json::str(include, {"repository", "name"});
    out.copy.push_back({{"source", out.parts.size()},
                        {"from", json::str(include, "fromPath") + "/**"},
                        {"to", json::str(include, "toPath", name) + "/"}});
    out.parts.push_back(TRY(part_of(repository, {{"kind", "GitRepository"}, {"name", name}})));
  }
  return out;
}

// The Application follows the generator's own sources and rearranges their files when it renders. So all artifacts of
// one commit change at once, and a file that moves between them is not pruned on its way.
Result<Artifact> Artifacts::of_external(const Json& external) {
  const ObjectId id = ObjectId::of(external);
  const Json& maker = json::find(external, {"spec", "sourceRef"});
  if (json::str(maker, "kind") != "ArtifactGenerator")
    return Error(Reason::kInvalid, "Skerry supports the " + id.text() + " only if an ArtifactGenerator makes it");
  const Json generator = TRY(referred(external, maker));
  const Json &spec = json::find(generator, "spec"), &sources = json::list_of(spec, "sources");
  Artifact out;
  std::vector<std::string> aliases;
  for (const Json& artifact : json::list_of(spec, "artifacts")) {
    if (json::str(artifact, "name") != id.name) continue;
    for (Json copy : json::list_of(artifact, "copy")) {
      const auto from = TRY(split_alias(json::str(copy, "from"))), to = TRY(split_alias(json::str(copy, "to")));
      if (std::ranges::count(aliases, from.first) == 0) {
        const auto source = std::find_if(sources.begin(), sources.end(),
                                         [&](const Json& one) { return json::str(one, "alias") == from.first; });
        if (source == sources.end()) return Error(Reason::kInvalid, "copy: there is no source @" + from.first);
        out.parts.push_back(TRY(part_of(generator, *source)));
        aliases.push_back(from.first);
      }
      copy["source"] = std::ranges::find(aliases, from.first) - aliases.begin();
      copy["from"] = from.second;
      copy["to"] = to.second;
      out.copy.push_back(std::move(copy));
    }
  }
  if (out.parts.empty())
    return Error(Reason::kNotFound, "the " + ObjectId::of(generator).text() + " copies nothing into " + id.name);
  return out;
}

Result<Artifact> Artifacts::of_chart(const Json& holder, const api::FieldPlace& spec) {
  spec.only(
      "chart version sourceRef interval reconcileStrategy valuesFiles valuesFile ignoreMissingValuesFiles suspend "
      "verify");
  const Json repository = TRY(referred(holder, spec["sourceRef"].value()));
  const ObjectId id = ObjectId::of(repository), user = ObjectId::of(user_);
  if (spec["verify"] && (id.kind != "HelmRepository" || !json::str(repository, {"spec", "url"}).starts_with("oci://")))
    return Error(Reason::kInvalid,
                 "spec.verify: only a chart of an OCI HelmRepository can be verified, so the chart is not used");
  Artifact out;
  if (id.kind == "GitRepository") {
    out = TRY(of_repository(repository));
    out.chart_path = spec["chart"].text();
  } else if (id.kind == "HelmRepository") {
    api::IgnoredFields reported_by_repository;
    Json source = helm_repository_spec(repository, reported_by_repository);
    source["chart"]["name"] = spec["chart"].text();
    if (spec["verify"]) source["chart"]["verify"] = TRY(cosign_verification(spec["verify"]));
    if (spec["version"].value().is_number()) return Error(Reason::kInvalid, "the chart's version must be in quotes");
    if (const std::string version = spec["version"].text(); !version.empty()) source["chart"]["version"] = version;
    source["interval"] =
        spec["interval"].text(json::str(source, "interval", json::str(holder, {"spec", "interval"}, "1h")));
    if (spec["suspend"].boolean()) source["suspend"] = true;
    const bool of_tenant = client::is_written_by_tenant(user_) || client::is_written_by_tenant(holder) ||
                           client::is_written_by_tenant(repository);
    // Or the Source in the tenant's namespace would be given another namespace's credentials.
    if (of_tenant && id.ns != user.ns) return Error(Reason::kForbidden, "a tenant may not use the " + id.text());
    out.parts.push_back({of_tenant ? user.ns : kAdministratorsNamespace, generated_name(user)});
    Json& made =
        out.sources.emplace_back(source_for(repository, out.parts[0].ns, out.parts[0].name, std::move(source)));
    if (of_tenant) made["metadata"]["annotations"][client::kWrittenByTenant] = "true";
    TRY(forward_request(lookup_, made, annotation_in(repository, kRequestedAt) + annotation_in(holder, kRequestedAt)));
  } else {
    return Error(Reason::kInvalid, "a chart's sourceRef must be a HelmRepository or a GitRepository");
  }
  if (spec["valuesFile"])
    out.chart_options["valuesFiles"] = {"./" + out.chart_path + "/values.yaml", spec["valuesFile"].text()};
  for (const api::FieldPlace& file : spec["valuesFiles"].items())
    out.chart_options["valuesFiles"].push_back(file.text());
  if (spec["ignoreMissingValuesFiles"].boolean()) out.chart_options["ignoreMissingValuesFiles"] = true;
  return out;
}

Status Artifacts::attach(const Artifact& artifact, Json& application_spec, std::vector<Json>& out) {
  const std::string ns = generated_namespace(user_);
  out.insert(out.end(), artifact.sources.begin(), artifact.sources.end());
  Json& options = application_spec["flux"];
  for (const Artifact::Part& part : artifact.parts) {
    std::string name = part.name;
    // An Application follows a Source of its own namespace, so that gets the files, and never the credentials.
    if (part.ns != ns) {
      name = "copy." + part.name;
      const std::string original = api::make_key(part.ns, part.name), copy = api::make_key(ns, name);
      out.push_back(new_generated("Source", ns, name, {{"supplied", {{"by", kSupplierOfCopy + original}}}}));
      const Json source = TRY(lookup_.get(sources_gvr(), part.ns, part.name));
      const Json& ready = api::find_condition(source, "Ready");
      auto* sources = dynamic_cast<Sources*>(&lookup_.sources);
      if (const Status verified = sources != nullptr ? sources->check_verified(source) : Status(); !verified) {
        if (json::str(ready, "status") == "False") lookup_.sources.supply_failed(copy, verified.error());
      } else if (const auto files = lookup_.sources.current(original)) {
        if (Status kept = lookup_.sources.supply(copy, *files); !kept)
          return Error(Reason::kServiceUnavailable, kept.error().message);
      } else if (json::str(ready, "status") == "False") {
        Error error(Reason::kServiceUnavailable, json::str(ready, "message"));
        if (json::str(ready, "reason") == kVerificationFailed) error.code = source::kSignatureRefused;
        lookup_.sources.supply_failed(copy, error);
      }
    }
    Json entry = {{"filter", part.filter}};
    if (!part.ignore.empty()) entry["ignore"] = part.ignore;
    if (&part == &artifact.parts.front()) {
      application_spec["source"] = name;
    } else {
      entry["at"] = ".flux-sources/" + std::to_string(options["sources"].size());
      application_spec["include"].push_back({{"source", name}, {"at", entry["at"]}});
    }
    options["sources"].push_back(std::move(entry));
  }
  if (!artifact.copy.is_null()) options["copy"] = artifact.copy;
  if (!artifact.chart_path.empty()) application_spec["path"] = artifact.chart_path;
  options.update(json::object_or_empty(artifact.chart_options));
  return {};
}

Json source_for(const Json& repository, const std::string& ns, const std::string& name, Json spec) {
  if (const std::string own = ObjectId::of(repository).ns; own != ns) spec["secretNamespace"] = own;
  return new_generated("Source", ns, name, std::move(spec));
}

Status forward_request(Lookup& lookup, Json& generated, const std::string& request, const char* prefix) {
  if (request.empty()) return {};
  const ObjectId id = ObjectId::of(generated);
  const Json live = TRY(lookup.get(id.kind == "Source" ? sources_gvr() : applications_gvr(), id.ns, id.name));
  if (annotation_in(live, kForwardedRequest) == request) return {};
  generated["metadata"]["annotations"][kForwardedRequest] = request;
  generated["metadata"]["annotations"][kSyncRequested] = prefix + request;
  return {};
}

}  // namespace skerry::gitops::flux
