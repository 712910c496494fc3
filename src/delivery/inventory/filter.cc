#include "delivery/inventory/filter.h"

#include <algorithm>
#include <cctype>

#include "lib/base/strings.h"
#include "lib/json/scan.h"

namespace skerry::inventory {
namespace {

constexpr std::string_view kDigestPrefix = "sha256:";
constexpr size_t kShortestDigest = 12, kFullDigest = 64;

bool is_image_field(std::string_view field) { return field.ends_with(".image"); }

bool is_digest_prefix(std::string_view digits) {
  return digits.size() >= kShortestDigest && digits.size() <= kFullDigest &&
         digits.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

// A reference that no image can have must not be answered with "none found".
bool can_match_an_image(std::string_view reference, const ImageParts& parts) {
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("._-/:@[]").find(c) != std::string_view::npos;
  };
  const bool is_url = reference.find("://") != std::string_view::npos;  // A host program's URL has a checksum.
  if (!is_url &&
      (!std::ranges::all_of(reference, is_allowed) || std::isalnum(static_cast<unsigned char>(reference.back())) == 0))
    return false;
  if (parts.digest.empty()) return !is_url && !parts.repository.empty();
  return parts.digest.starts_with(kDigestPrefix) && is_digest_prefix(parts.digest.substr(kDigestPrefix.size()));
}

bool image_matches(const ImageParts& wanted, std::string_view reference) {
  const ImageParts image = ImageParts::of(reference);
  if (!wanted.repository.empty() && image.repository != wanted.repository &&
      (wanted.names_docker_hub || !image.repository.ends_with("/" + wanted.repository)))
    return false;
  if (!wanted.digest.empty()) return image.digest.starts_with(wanted.digest);
  return wanted.tag.empty() || wanted.tag == (image.tag.empty() && image.digest.empty() ? "latest" : image.tag);
}

bool has_image(const Kind& kind, std::string_view object, const ImageParts& wanted) {
  for (const std::string_view field : kind.fields) {
    if (!is_image_field(field)) continue;
    for (const std::string& reference : values_at(object, field))
      if (image_matches(wanted, reference)) return true;
  }
  if (wanted.digest.empty()) return false;
  // The digest that a container runs may differ from its spec's, and its ID may lack the repository.
  for (const char* field : {"status.containerStatuses[].imageID", "status.initContainerStatuses[].imageID"})
    for (const std::string& id : values_at(object, field))
      if (image_matches(wanted, id) ||
          (ImageParts::of(id).repository.empty() && ImageParts::of(id).digest.starts_with(wanted.digest) &&
           has_image(kind, object, {.repository = wanted.repository, .names_docker_hub = wanted.names_docker_hub})))
        return true;
  return false;
}

// compact_object() has checked that they need no escapes, and has sorted them.
api::Labels labels_in(std::string_view object) {
  api::Labels labels;
  const size_t at = json::find_value(object, "labels", json::find_value(object, "metadata"));
  if (at == std::string_view::npos) return labels;
  for (json::Members label(object, at); label.next();)
    labels.emplace_back(label.key, label.value.substr(1, label.value.size() - 2));
  return labels;
}

}  // namespace

ImageParts ImageParts::of(std::string_view reference) {
  ImageParts parts;
  if (reference.starts_with(kDigestPrefix)) return {.digest = std::string(reference)};
  if (const size_t at = reference.find('@'); at != std::string_view::npos) {
    parts.digest = reference.substr(at + 1);
    reference = reference.substr(0, at);
  }
  if (const size_t colon = reference.find_last_of(":/"); colon != std::string_view::npos && reference[colon] == ':') {
    parts.tag = reference.substr(colon + 1);
    reference = reference.substr(0, colon);
  }
  parts.names_docker_hub = reference.starts_with("docker.io/") || reference.starts_with("index.docker.io/");
  for (const std::string_view prefix : {"index.docker.io/", "docker.io/", "library/"})
    if (reference.starts_with(prefix)) reference.remove_prefix(prefix.size());
  parts.repository = reference;
  return parts;
}

Status ObjectFilter::set_fields(std::string_view selector) {
  fields = TRY(api::FieldSelector::parse_any(selector));
  for (const api::FieldSelector::Requirement& requirement : fields.requirements()) {
    if (kind->is_selectable(requirement.field)) continue;
    std::vector<std::string> known{"metadata.name", "metadata.namespace"};
    for (const std::string_view field : kind->fields)
      if (kind->is_selectable(field)) known.emplace_back(field);
    return Error(Reason::kBadRequest, "cannot select " + kind->gvr.resource + " by the field " +
                                          in_quotes(requirement.field) + ". Use one of " + join(known, ", "));
  }
  return {};
}

Status ObjectFilter::set_image(std::string_view reference) {
  if (reference.empty()) return {};
  if (std::ranges::none_of(kind->fields, is_image_field))
    return Error(Reason::kBadRequest, kind->gvr.resource + " have no images. Select pods or a workload");
  image = ImageParts::of(is_digest_prefix(reference) ? std::string(kDigestPrefix).append(reference)
                                                     : std::string(reference));
  if (!can_match_an_image(reference, *image))
    return Error(Reason::kBadRequest,
                 "invalid image " + in_quotes(reference) +
                     ": give NAME, NAME:TAG, or sha256: and 12 to 64 lowercase digits of a digest, without wildcards");
  return {};
}

bool ObjectFilter::matches(std::string_view object) const {
  if (!ns.empty() && kind->namespaced && value_at(object, "metadata.namespace") != ns) return false;
  if (!name.empty() && value_at(object, "metadata.name") != name) return false;
  for (const api::FieldSelector::Requirement& requirement : fields.requirements()) {
    const std::string value = value_at(object, requirement.field);
    // The API omits fields that are 0 or false.
    const bool is_equal =
        value == requirement.value || (value.empty() && (requirement.value == "0" || requirement.value == "false"));
    if (is_equal != requirement.equal) return false;
  }
  if (!labels.empty()) {
    const api::Labels own = labels_in(object);
    if (!std::ranges::all_of(labels, [&](const api::LabelSelector& selector) { return selector.matches(own); }))
      return false;
  }
  return !image || has_image(*kind, object, *image);
}

Result<std::vector<api::LabelSelector>> split_selector(std::string_view text) {
  TRY(api::LabelSelector::parse(text));
  std::vector<api::LabelSelector> parts;
  bool in_set = false;
  for (size_t begin = 0, at = 0; at <= text.size(); ++at) {
    if (at < text.size() && (text[at] == '(' || text[at] == ')')) in_set = text[at] == '(';
    if (at < text.size() && (in_set || text[at] != ',')) continue;
    api::LabelSelector part = TRY(api::LabelSelector::parse(text.substr(begin, at - begin)));
    if (!part.empty()) parts.push_back(std::move(part));
    begin = at + 1;
  }
  return parts;
}

}  // namespace skerry::inventory
