// The envelope, and which type a kind has. The messages themselves: protobuf_encode.cc, protobuf_decode.cc.
#include "kube/api/protobuf.h"

#include "kube/api/builtin.h"
#include "kube/api/catalog.h"
#include "kube/api/wire.h"

namespace skerry::api {
namespace {

// The package a served group's types stand in, also for groups that are not served (admission.k8s.io, ...).
std::string package_of(std::string_view group, std::string_view version) {
  for (size_t i = 0; i < kGroupVersionCount; ++i)
    if (kGroupVersions[i].group == group && kGroupVersions[i].version == version)
      return std::string(kGroupVersions[i].package);
  if (group == "meta.k8s.io") return "meta";
  return std::string(group.substr(0, group.find('.')));
}

bool has_message(const Schema& schema) {
  for (const Field& field : schema.fields)
    if (field.number != 0) return true;
  return schema.fields.empty();
}

}  // namespace

const Schema* schema_of_kind(std::string_view api_version, std::string_view kind) {
  auto [group, version] = split_api_version(api_version);
  std::string name = package_of(group, version) + "/" + std::string(version) + "." + std::string(kind);
  if (const Schema* schema = find_schema(name)) return schema;
  // Kinds of meta/v1 are known in every group.
  return find_schema("meta/v1." + std::string(kind));
}

Result<std::string> to_protobuf(const Json& object) { return text_to_protobuf(json::dump(object)); }

Result<std::string> text_to_protobuf(std::string_view text) {
  const json::TextIndex index(text);
  const json::TextValue object = index.root();
  std::string buffer;
  const std::string api_version(object.member("apiVersion").string(buffer)), kind(object.member("kind").string(buffer));
  const Schema* schema = schema_of_kind(api_version, kind);
  if (schema == nullptr || !has_message(*schema) || kind == "Table")
    return Error(Reason::kNotAcceptable, "object " + api_version + ", kind=" + kind + " has no protobuf encoding");
  std::string type_meta;
  wire::put_bytes(type_meta, 1, api_version);
  wire::put_bytes(type_meta, 2, kind);
  std::string out(wire::kEnvelope);
  out.reserve(text.size());
  wire::put_bytes(out, 1, type_meta);
  wire::put_nested(out, 2, [&] { append_message(out, *schema, object); });
  wire::put_bytes(out, 3, "");
  wire::put_bytes(out, 4, "");
  return out;
}

std::string watch_frame(std::string_view event_type, std::string_view object) {
  std::string raw, event;
  wire::put_bytes(raw, 1, object);
  wire::put_bytes(event, 1, event_type);
  wire::put_bytes(event, 2, raw);
  std::string frame;
  for (int shift = 24; shift >= 0; shift -= 8) frame += static_cast<char>(event.size() >> shift);
  return frame += event;
}

}  // namespace skerry::api
