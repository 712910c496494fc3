#include "node/pods/own/static_manifest.h"

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/validation.h"
#include "kube/auth/pod_references.h"
#include "lib/crypto/sha256.h"
#include "lib/json/yaml.h"

namespace skerry::agent {

std::string uid_from(std::string_view identity) {
  return crypt::sha256_digest(identity).substr(std::string_view("sha256:").size(), 32);
}

Result<Json> static_pod_of(std::string_view text, const std::string& node) {
  std::vector<Json> documents = TRY(json::parse_yaml_stream(text, json::DuplicateKeys::kLastWins));
  if (documents.size() != 1 || json::str(documents[0], "kind") != "Pod")
    return Error(Reason::kInvalid, "the file must hold one object, of kind Pod");
  Json& pod = documents[0];
  // Of what was written: another version of Skerry, with other defaults, finds the same pod.
  const std::string uid = uid_from(node + "\n" + json::dump(pod));
  const api::ResourcePtr row = api::Catalog().find(api::kPods);
  std::vector<std::string> unknown_fields;
  TRY(api::decode(*row, pod, api::FieldValidation::kIgnore, unknown_fields));

  const std::string ns = json::str(pod, {"metadata", "namespace"});
  Json metadata = {{"name", json::str(pod, {"metadata", "name"}) + "-" + node},
                   {"namespace", ns.empty() ? "default" : ns},
                   {"uid", uid}};
  for (const char* kept : {"labels", "annotations"})
    metadata[kept] = json::object_or_empty(json::find(pod, {"metadata", kept}));
  metadata["annotations"]["kubernetes.io/config.hash"] = uid;
  metadata["annotations"]["kubernetes.io/config.source"] = "file";
  pod["metadata"] = std::move(metadata);
  pod["status"] = Json::object();
  pod["spec"]["nodeName"] = node;
  pod["spec"]["tolerations"].push_back({{"operator", "Exists"}, {"effect", "NoExecute"}});
  TRY(api::set_defaults(*row, pod));
  TRY(api::validate_create(*row, pod));

  if (const auto references = auth::references_of_pod(pod); !references.empty())
    return Error(Reason::kInvalid, "static pods may not reference " + references.begin()->resource);
  return std::move(pod);
}

Json mirror_pod_of(const Json& static_pod, const std::string& node_uid) {
  Json pod = static_pod;
  pod.erase("status");
  Json& metadata = pod["metadata"];
  metadata["annotations"][auth::kMirrorPodAnnotation] = metadata["uid"];
  metadata.erase("uid");
  metadata["ownerReferences"].push_back({{"apiVersion", "v1"},
                                         {"kind", "Node"},
                                         {"name", json::str(static_pod, {"spec", "nodeName"})},
                                         {"uid", node_uid},
                                         {"controller", true}});
  return pod;
}

std::string mirrored_uid(const Json& mirror_pod) {
  return json::str(mirror_pod, {"metadata", "annotations", auth::kMirrorPodAnnotation});
}

}  // namespace skerry::agent
