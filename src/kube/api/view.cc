#include "kube/api/view.h"

#include "lib/json/scan.h"

namespace skerry::api {
namespace {

// Many handlers ask this of each write. In compact text, it reads no further than the member.
json::View metadata_member(const Object& object, std::string_view key) {
  const Bytes text = object.bytes();
  const size_t metadata = json::find_value(*text, "metadata");
  if (metadata == std::string::npos || (*text)[metadata] != '{')
    return json::View::of_text(text).member("metadata").member(key);
  for (json::Members member(*text, metadata); member.next();)
    if (member.key == key) return json::View::of_text(make_bytes(std::string(member.value)));
  return {};
}

}  // namespace

json::MapView<std::string> annotations_in(const Object& object) {
  return json::MapView<std::string>(metadata_member(object, "annotations"));
}

json::ListView<std::string> finalizers_in(const Object& object) {
  return json::ListView<std::string>(metadata_member(object, "finalizers"));
}

}  // namespace skerry::api
