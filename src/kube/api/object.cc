#include "kube/api/object.h"

#include <algorithm>
#include <mutex>

#include "lib/base/strings.h"
#include "lib/base/text_delta.h"
#include "lib/json/plain.h"
#include "lib/json/scan.h"

namespace skerry::api {
namespace {

OwnerReference parse_owner(const Json& j) {
  return {json::str(j, "apiVersion"), json::str(j, "kind"),           json::str(j, "name"),
          json::str(j, "uid"),        json::boolean(j, "controller"), json::boolean(j, "blockOwnerDeletion")};
}

constexpr std::string_view kManagedFields = "managedFields";

// The members of an encoded object's metadata.
json::Members metadata_of(std::string_view text) { return json::Members(text, json::find_value(text, "metadata")); }

// The text without metadata.managedFields; empty: there are none in it.
std::string cut_managed(std::string_view text) {
  for (json::Members m = metadata_of(text); m.next();) {
    if (m.key != kManagedFields || m.end >= text.size() || text[m.end] != ',') continue;  // the name always follows
    std::string cut;
    cut.reserve(text.size() - (m.end - m.begin));
    cut.append(text.substr(0, m.begin)).append(text.substr(m.end + 1));
    return cut;
  }
  return {};
}

}  // namespace

const std::string* find_label(const Labels& labels, std::string_view key) {
  auto it = std::lower_bound(labels.begin(), labels.end(), key,
                             [](const auto& l, std::string_view k) { return l.first < k; });
  return it != labels.end() && it->first == key ? &it->second : nullptr;
}

const OwnerReference* Meta::controller() const {
  for (const auto& owner : owners)
    if (owner.controller) return &owner;
  return nullptr;
}

Meta parse_meta(const Json& object) {
  Meta meta;
  const Json& m = json::find(object, "metadata");
  meta.name = json::str(m, "name");
  meta.ns = json::str(m, "namespace");
  meta.uid = json::str(m, "uid");
  meta.revision = parse_int(json::str(m, "resourceVersion")).value_or(0);
  meta.generation = json::integer(m, "generation");
  const auto& labels = json::object_or_empty(json::find(m, "labels")).get_ref<const Json::object_t&>();
  Labels pairs;
  pairs.reserve(labels.size());
  for (const auto& [key, value] : labels)
    if (value.is_string()) pairs.emplace_back(key, value.get_ref<const std::string&>());
  meta.labels = std::move(pairs);
  std::vector<OwnerReference> owners;
  for (const auto& owner : json::list_of(m, "ownerReferences")) owners.push_back(parse_owner(owner));
  meta.owners = std::move(owners);
  const Json& deletion = json::find(m, "deletionTimestamp");
  meta.deleting = deletion.is_string() && !deletion.get_ref<const std::string&>().empty();
  meta.has_finalizers = !json::array_or_empty(json::find(m, "finalizers")).empty();
  return meta;
}

std::string encode_object(const Json& value, std::string_view managed) {
  std::string text;
  text.reserve(managed.empty() ? 0 : 2048 + 2 * managed.size());
  json::write_plain(value, text);
  if (managed.empty()) return text;
  for (json::Members m = metadata_of(text); m.next();) {
    if (m.key <= kManagedFields) continue;  // keys are in order
    std::string out;
    out.reserve(text.size() + managed.size() + 20);
    out.append(text, 0, m.begin).append("\"managedFields\":").append(managed).append(",").append(text, m.begin);
    return out;
  }
  return text;
}

Result<Json> parse_without_managed(std::string_view text) {
  const std::string cut = cut_managed(text);
  return json::parse_json(cut.empty() ? text : cut);
}

ObjectPtr without_managed(const ObjectPtr& object) {
  std::string cut = cut_managed(*object->bytes());
  return cut.empty() ? object : std::make_shared<const Object>(object->meta(), make_bytes(std::move(cut)));
}

ObjectPtr Object::from_json(const Json& value, std::string_view managed) {
  return std::make_shared<const Object>(parse_meta(value), make_bytes(encode_object(value, managed)));
}

Result<ObjectPtr> Object::from_bytes(Bytes bytes) {
  Json value = TRY(parse_without_managed(*bytes));
  if (!value.is_object()) return Error(Reason::kBadRequest, "an API object must be a JSON object");
  return ObjectPtr(std::make_shared<const Object>(parse_meta(value), std::move(bytes)));
}

Object::Object(Meta meta, Bytes base, std::string_view delta, size_t size)
    : meta_(std::move(meta)),
      bytes_(std::move(base)),
      delta_(std::make_unique_for_overwrite<char[]>(delta.size())),
      size_(static_cast<uint32_t>(size)),
      delta_size_(static_cast<uint32_t>(delta.size())) {
  delta.copy(delta_.get(), delta.size());
}

Bytes Object::bytes() const {
  if (!delta_) return bytes_;
  std::string text;
  text.reserve(size_);
  append_bytes_to(text);
  return make_bytes(std::move(text));
}

Bytes Object::shared_bytes() const {
  if (!delta_) return bytes_;
  // Nothing blocks while it is held, so the simulator need not know of it.
  static std::mutex mutex;  // guards shared_bytes_ of all objects
  const std::lock_guard lock(mutex);
  Bytes text = shared_bytes_.lock();
  if (!text) shared_bytes_ = text = bytes();
  return text;
}

void Object::append_bytes_to(std::string& out) const {
  if (delta_) append_from_delta({delta_.get(), delta_size_}, *bytes_, out);
  else out += *bytes_;
}

Json Object::json() const {
  auto value = parse_without_managed(*bytes());
  return value ? std::move(*value) : Json::object();
}

Json Object::json_to_show() const {
  auto value = json::parse_json(*bytes());
  return value ? std::move(*value) : Json::object();
}

std::string Object::managed_fields() const {
  const Bytes text = bytes();
  for (json::Members m = metadata_of(*text); m.next();)
    if (m.key == kManagedFields) return std::string(m.value);
  return {};
}

std::string Object::key() const { return make_key(meta_.ns, meta_.name); }

std::pair<std::string, std::string> split_key(std::string_view key) {
  size_t slash = key.find('/');
  if (slash == std::string_view::npos) return {"", std::string(key)};
  return {std::string(key.substr(0, slash)), std::string(key.substr(slash + 1))};
}

std::string make_key(std::string_view ns, std::string_view name) {
  if (ns.empty()) return std::string(name);
  std::string key;
  key.reserve(ns.size() + 1 + name.size());
  return key.append(ns).append("/").append(name);
}

}  // namespace skerry::api
