#include "control/registry/encoding.h"

#include "kube/api/pod_traits.h"
#include "kube/api/selector.h"
#include "lib/json/extent.h"
#include "lib/json/scan.h"
#include "lib/json/unquote.h"

namespace skerry::registry {
namespace {

constexpr std::string_view kMember = "\"resourceVersion\":\"";
constexpr size_t npos = std::string_view::npos;
// Lists, watch events and patches that hold the object are read as a whole.
constexpr size_t kMaxStoredDepth = json::kMaxDepth - 10;
constexpr size_t kMaxStoredValues = 2 * json::kMaxBodyValues;  // managedFields name them once more

bool is_utf8(std::string_view text) {
  for (size_t i = 0; i < text.size();) {
    const json::CodePoint letter = json::decode_utf8(text, i);
    if (letter.value >= 0x80 && letter.length == 1) return false;
    i += letter.length;
  }
  return true;
}

api::Meta indexed_meta(const Json& object, Selectable selectable) {
  api::Meta meta = api::parse_meta(object);
  meta.selectable = api::selectable_values(object, selectable);
  if (json::str(object, "kind") == "Pod" && json::str(object, "apiVersion") == "v1")
    meta.absent_pod_traits = api::absent_pod_traits(object);
  return meta;
}

// The length of `"resourceVersion":"N",` at offset, 0 if something else is there.
size_t member_length(std::string_view s, size_t offset) {
  if (s.substr(offset, kMember.size()) != kMember) return 0;
  size_t end = json::skip_value(s, offset + kMember.size() - 1);
  if (end == npos) return 0;
  return end - offset + (end < s.size() && s[end] == ',' ? 1 : 0);
}

}  // namespace

size_t revision_offset(std::string_view text) {
  for (json::Members m(text, json::find_value(text, "metadata")); m.next();)
    if (m.key == "resourceVersion" || m.key == "uid") return m.begin;
  return npos;
}

std::string with_revision(std::string_view json, size_t offset, int64_t revision) {
  if (offset == npos) return std::string(json);
  size_t skip = member_length(json, offset);
  std::string number = std::to_string(revision);
  std::string out;
  out.reserve(json.size() + kMember.size() + number.size() + 2);
  out.append(json.substr(0, offset)).append(kMember).append(number).append("\",").append(json.substr(offset + skip));
  return out;
}

Result<Encoded> encode(Json& object, std::string_view managed, Selectable selectable) {
  if (auto it = object.find("metadata"); it != object.end() && it->is_object()) it->erase("resourceVersion");
  Encoded e;
  e.meta = indexed_meta(object, selectable);
  e.bytes = make_bytes(api::encode_object(object, managed));
  // A request's parts are bounded, not what they become together.
  const json::Extent extent = json::extent_up_to(*e.bytes, {.values = kMaxStoredValues, .depth = kMaxStoredDepth});
  if (extent.depth > kMaxStoredDepth) return Error(Reason::kBadRequest, "the object is nested too deeply");
  if (extent.values > kMaxStoredValues) return json::too_many_values(kMaxStoredValues);
  // It would be listed by another name than it is found by.
  if (!is_utf8(e.meta.name)) return Error(Reason::kBadRequest, "the name of the object is not valid UTF-8");
  e.offset = revision_offset(*e.bytes);
  return e;
}

api::ObjectPtr make_object(const Encoded& encoded, int64_t revision) {
  api::Meta meta = encoded.meta;
  meta.revision = revision;
  return std::make_shared<const api::Object>(std::move(meta),
                                             make_bytes(with_revision(*encoded.bytes, encoded.offset, revision)));
}

api::ObjectPtr with_revision(const api::Object& object, int64_t revision) {
  api::Meta meta = object.meta();
  meta.revision = revision;
  const Bytes bytes = object.bytes();
  return std::make_shared<const api::Object>(std::move(meta),
                                             make_bytes(with_revision(*bytes, revision_offset(*bytes), revision)));
}

api::ObjectPtr load_object(const Bytes& bytes, int64_t revision, Selectable selectable) {
  Bytes shown = make_bytes(with_revision(*bytes, revision_offset(*bytes), revision));
  auto value = api::parse_without_managed(*shown);
  if (!value || !value->is_object()) return nullptr;
  return std::make_shared<const api::Object>(indexed_meta(*value, selectable), std::move(shown));
}

}  // namespace skerry::registry
