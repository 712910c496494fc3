// A pod's volumes, and the sources that only pods have.
#include <algorithm>
#include <map>
#include "kube/api/validate/certificates.h"
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// Names that begin with ".." are the volume's own.
std::string volume_file_problem(std::string_view path) {
  std::string problems = inner_path_problem(path);
  if (path.starts_with("..") && !path.starts_with("../")) add_problem(problems, "must not start with '..'");
  return problems;
}

void check_file_mode(const Spot& mode) {
  if (mode.number() < 0 || mode.number() > 0777)
    mode.invalid("must be a number between 0 and 0777 (octal), both inclusive");
}

void check_downward_item(const Spot& item) {
  const Spot field = item["fieldRef"], resource = item["resourceFieldRef"];
  if (field)
    check_field_reference(field, "metadata.annotations metadata.labels metadata.name metadata.namespace metadata.uid");
  else if (resource) check_resource_reference(resource, true);
  else item.required("one of fieldRef and resourceFieldRef is required");
  if (field && resource)
    item.invalid_text("resource", "fieldRef and resourceFieldRef can not be specified simultaneously");
}

// The files of one volume, whichever sources they come from.
class VolumeFiles {
 public:
  VolumeFiles(const Spot& volume, const Spot& source) : volume_(volume), source_(source) {}

  void check() {
    check_file_mode(source_["defaultMode"]);
    if (!is_projected()) return add_items(source_);
    for (const Spot& entry : source_["sources"]) {
      if (entry.empty()) warn(" has no sources provided");
      if (entry.size() > 1) entry.forbidden("may not specify more than 1 volume type per source");
      for (const Spot& projection : entry) add_projection(entry.member(projection.name()));
    }
  }

 private:
  struct File {
    std::string_view path, kind, object;
  };

  bool is_projected() const { return source_.name() == "projected"; }

  static const std::string& object_of(const Spot& source) {
    return source[source["name"] ? "name" : "secretName"].text();
  }

  // ` (ConfigMap "a")`
  static std::string origin(std::string_view kind, std::string_view object) {
    std::string text = std::string(" (").append(kind);
    text[2] = static_cast<char>(std::toupper(text[2]));
    if (!object.empty()) text.append(" ").append(in_quotes(object));
    return text + ")";
  }

  void warn(const std::string& text) const {
    if (volume_.takes_warnings())
      volume_.errors().warn("volume " + in_quotes(volume_["name"].text()) + origin(source_.name(), object_of(source_)) +
                            text);
  }

  void add_items(const Spot& source) {
    const bool downward = source.name() == "downwardAPI";
    for (const Spot& listed : source["items"]) {
      const Spot item = downward ? listed.told_at(source) : listed;
      if (downward) check_downward_item(item);
      else item["key"].need();
      check_file_mode(item["mode"]);
      add_file(item["path"], source);
    }
  }

  void add_projection(const Spot& source) {
    if (source.name() == "serviceAccountToken") {
      check_token_lifetime(source["expirationSeconds"]);
      add_file(source["path"].told_at(source_["path"]), source);
    } else if (source.name() == "clusterTrustBundle") {
      check_trust_bundle_projection(source);
      add_file(source["path"], source);
    } else if (source.name() == "podCertificate") {
      check_certificate_projection(source);
      for (const char* key : {"credentialBundlePath", "keyPath", "certificateChainPath"})
        if (!source[key].empty()) add_file(source[key], source);
    } else {
      if (source.name() != "downwardAPI") source["name"].need();
      add_items(source);
    }
  }

  void add_file(const Spot& path, const Spot& source) {
    if (!path.need(volume_file_problem)) return;
    if (is_projected() && source.name() != "serviceAccountToken" && !paths_.insert(path.text()).second)
      source_.invalid_text(source.name() == "downwardAPI" ? path.text() : object_of(source),
                           "conflicting duplicate paths");
    const std::string_view text = path.text();
    if (path.takes_warnings())
      warn_of_overlap({text.substr(0, text.find_last_not_of('/') + 1), source.name(), object_of(source)});
  }

  void warn_of_overlap(const File& file) {
    std::string key = std::string(file.path) + "/";
    auto other = apart_.lower_bound(key);
    const bool overlaps = (other != apart_.end() && other->first.starts_with(key)) ||
                          (other != apart_.begin() && key.starts_with((--other)->first));
    auto told = [&](const File& f) { return in_quotes(f.path) + (is_projected() ? origin(f.kind, f.object) : ""); };
    if (overlaps) warn(": overlapping paths: " + told(file) + " with " + told(other->second));
    else apart_.emplace(std::move(key), file);
  }

  const Spot &volume_, &source_;
  Texts paths_;
  std::map<std::string, File> apart_;  // no key begins with another, so only neighbours can overlap a new one
};

void check_ephemeral_claim(const Spot& claim) {
  if (!claim) return claim.required();
  check_template_metadata(claim["metadata"]);
  check_claim_spec(claim["spec"]);
}

}  // namespace

void check_template_metadata(const Spot& metadata) {
  metadata["labels"].apply(validate_labels);
  metadata["annotations"].apply(validate_annotations);
  for (const Spot& entry : metadata)
    if (entry && !is_among(entry.name(), "labels annotations"))
      metadata.member(entry.name()).forbidden("cannot be set");
}

std::string backstep_problem(std::string_view path) {
  if (path.find('\0') != path.npos) return "must not contain NUL";  // for the kernel it would end there
  const bool steps_back =
      path == ".." || path.starts_with("../") || path.ends_with("/..") || path.find("/../") != path.npos;
  return steps_back ? "must not contain '..'" : "";
}

std::string inner_path_problem(std::string_view path) {
  std::string problems = backstep_problem(path);
  if (path.starts_with('/')) add_problem(problems, "must be a relative path");
  return problems;
}

void check_token_lifetime(const Spot& seconds) {
  if (seconds && seconds.number() < 600) seconds.invalid("may not specify a duration less than 10 minutes");
  if (seconds.number() > int64_t{1} << 32) seconds.invalid("may not specify a duration larger than 2^32 seconds");
}

PodVolumes check_volumes(const Spot& spec) {
  PodVolumes good;
  for (const Spot& volume : spec["volumes"]) {
    const size_t faults = spec.errors().causes().size();
    const Spot name = volume["name"], source = volume.member(check_volume_source(volume, name, false));
    if (is_among(source.name(), "projected configMap secret downwardAPI")) VolumeFiles(volume, source).check();
    if (source.name() == "ephemeral") check_ephemeral_claim(source["volumeClaimTemplate"]);
    name.need(dns_label_problem);
    if (good.all.contains(name.text())) name.duplicate(name.text());
    if (spec.errors().causes().size() != faults) continue;
    good.all.insert(name.text());
    if (is_among(source.name(), "persistentVolumeClaim ephemeral")) good.claims.insert(name.text());
    if (source.name() == "emptyDir") good.empty_dirs.insert(name.text());
  }
  return good;
}

}  // namespace skerry::api
