// Typed, read-only views of API objects. They are generated from embedded/api/types.txt, one header for each package:
//
//   #include "kube/api/corev1.h"
//   const api::corev1::Pod pod(*object);
//   for (const auto& container : pod.spec().containers()) use(container.image());
//
// Making a view indexes the object's text, so make it once. Reading a field builds no tree. A field that is absent
// reads as empty, or as the fallback that a scalar's accessor is given. Times and bytes are strings, as in JSON.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "lib/json/view.h"

namespace skerry::api {

// For kinds that have no generated view.
inline json::View untyped_view(const Object& object) { return json::View::of_text(object.bytes()); }

class StructView : public json::TypedView {
 public:
  using TypedView::TypedView;
  explicit StructView(const Object& object) : TypedView(untyped_view(object)) {}
};

// These work for any kind.
json::MapView<std::string> annotations_in(const Object& object);
json::ListView<std::string> finalizers_in(const Object& object);

// The entry of status.conditions, or an absent one.
template <class ObjectView>
auto condition_in(const ObjectView& object, std::string_view type) {
  return object.status().conditions().find([&](const auto& condition) { return condition.type() == type; });
}

}  // namespace skerry::api
