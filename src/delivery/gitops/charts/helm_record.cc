#include "delivery/gitops/charts/helm_record.h"

#include "delivery/gitops/applications/prune.h"
#include "lib/base/strings.h"
#include "lib/http/gzip.h"
#include "lib/json/extent.h"
#include "lib/json/yaml.h"

namespace skerry::gitops {
namespace {

constexpr size_t kLargestHelmRecord = 1 << 20, kLargestUnpackedRecord = 16 << 20;
constexpr int kRecordCompression = 6;

enum class RecordDetail { kAll, kWithoutDefaults, kWithoutCrds, kWithoutObjects };

std::string pack_helm_record(const Json& record) {
  const Bytes text = make_bytes(json::dump(record));
  return base64_encode(http::gzip({&text, 1}, kRecordCompression));
}

// Helm cannot read a record in which one of these is a number, as an unquoted appVersion is.
Json members_as_text(const Json& from, std::initializer_list<const char*> keys) {
  Json out = Json::object();
  for (const char* key : keys)
    if (const Json& value = json::find(from, key); value.is_primitive() && !value.is_null())
      out[key] = value.is_string() ? value : Json(json::dump(value));
  return out;
}

Json recorded_metadata(const Json& metadata) {
  Json out = members_as_text(
      metadata, {"apiVersion", "name", "version", "appVersion", "description", "type", "home", "icon", "kubeVersion"});
  for (const Json& one : json::list_of(metadata, "dependencies"))
    out["dependencies"].push_back(members_as_text(one, {"name", "version", "repository", "alias", "condition"}));
  return out;
}

// Enough for `helm uninstall`. The server refuses the annotation's name, so `helm rollback` cannot write it over the
// real object.
Json object_without_content(const Release::Item& item, const Json& object) {
  Json out = {{"apiVersion", item.id.api_version}, {"kind", item.id.kind}};
  Json& metadata = out["metadata"];
  metadata["name"] = item.id.name;
  if (!item.id.ns.empty()) metadata["namespace"] = item.id.ns;
  metadata["annotations"]["content not recorded"] = "true";
  if (const std::string policy = annotation_in(object, "helm.sh/resource-policy"); !policy.empty())
    metadata["annotations"]["helm.sh/resource-policy"] = policy;
  return out;
}

Json recorded_hook(const Release::Item& item, const Json& object, const std::string& path) {
  const auto words = [&](const char* annotation) {
    Json list = Json::array();
    const std::string text = to_lower(annotation_in(object, annotation));
    for (const std::string_view word : split(text, ','))
      if (!trim(word).empty()) list.push_back(trim(word));
    return list;
  };
  return {{"name", item.id.name},
          {"kind", item.id.kind},
          {"path", path},
          {"manifest", json::dump_yaml(object)},
          {"events", words("helm.sh/hook")},
          {"weight", item.wave},
          {"delete_policies", words("helm.sh/hook-delete-policy")}};
}

Json helm_record(const Release& release, const Json& described, const HelmRevision& revision, RecordDetail detail) {
  const bool hides = revision.public_values.has_value();
  Json record = {{"name", release.helm.name}, {"namespace", release.helm.ns}, {"version", revision.version}};
  record["info"] = {{"status", revision.status},
                    {"description", revision.description + (hides ? "; secret values are not recorded" : "")},
                    {"first_deployed", revision.first_deployed},
                    {"last_deployed", revision.last_deployed},
                    {"notes", hides ? "" : json::str(described, "notes")}};
  record["chart"]["metadata"] = recorded_metadata(json::find(described, "metadata"));
  if (detail == RecordDetail::kAll && !hides)  // values.yaml may have been decrypted
    record["chart"]["values"] = json::object_or_empty(json::find(described, "defaults"));
  record["config"] = json::object_or_empty(hides ? *revision.public_values : json::find(described, "values"));
  std::string manifest;
  for (const Release::Item& item : release.items) {
    // As in Helm, the objects of crds/ are not part of the release.
    const std::string path = json::str(json::find(described, "sources"), item.id.kind + "/" + item.id.name);
    if (path.empty()) continue;
    Json object = item.object();
    // `helm uninstall` must not delete what pruning keeps: a claim that is created again is empty.
    if (item.hooks.empty() && is_kept(object)) object["metadata"]["annotations"]["helm.sh/resource-policy"] = "keep";
    const bool omitted = detail == RecordDetail::kWithoutObjects ||
                         (detail == RecordDetail::kWithoutCrds && item.id.kind == "CustomResourceDefinition") ||
                         (hides && item.id.ns != revision.storage_namespace);
    if (annotation_in(object, "helm.sh/hook").empty())
      manifest +=
          "---\n# Source: " + path + "\n" + json::dump_yaml(omitted ? object_without_content(item, object) : object);
    else if (!omitted) record["hooks"].push_back(recorded_hook(item, object, path));
  }
  record["manifest"] = std::move(manifest);
  return record;
}

}  // namespace

Result<std::string> encode_helm_record(const Release& release, const HelmRevision& revision) {
  const Json described = TRY(json::parse_json(release.helm.description));
  for (const RecordDetail detail :
       {RecordDetail::kAll, RecordDetail::kWithoutDefaults, RecordDetail::kWithoutCrds, RecordDetail::kWithoutObjects})
    if (std::string text = pack_helm_record(helm_record(release, described, revision, detail));
        text.size() + 1024 <= kLargestHelmRecord)  // a change of its status must fit too
      return text;
  return Error(Reason::kRequestEntityTooLarge, "the values do not fit into a Secret");
}

Result<Json> decode_helm_record(std::string_view record) {
  const std::string text = TRY(http::gunzip(base64_decode(record).value_or(""), kLargestUnpackedRecord));
  Json parsed = TRY(json::parse_json_body(text));
  if (!json::find(parsed, "info").is_object()) return Error(Reason::kInvalid, "it is not a Helm release");
  return parsed;
}

Result<std::string> helm_record_with_status(std::string_view record, const std::string& status) {
  Json parsed = TRY(decode_helm_record(record));
  parsed["info"]["status"] = status;
  return pack_helm_record(parsed);
}

}  // namespace skerry::gitops
