// ParsedObject: an object, or none, with its value: the one that its writer had at hand, or else parsed when first
// asked for. It is for passing to a function, not for keeping.
#pragma once

#include <optional>

#include "kube/api/object.h"

namespace skerry::api {

class ParsedObject {
 public:
  // `value`, if there is one, outlives this. It may lack metadata.resourceVersion.
  ParsedObject(ObjectPtr object, const Json* value = nullptr)  // NOLINT: implicit by design
      : object_(std::move(object)), value_(value) {}
  ParsedObject(std::nullptr_t) {}  // NOLINT

  explicit operator bool() const { return object_ != nullptr; }
  const Object& operator*() const { return *object_; }
  const Object* operator->() const { return object_.get(); }
  // Null where there is no object.
  const Json& value() const {
    if (value_) return *value_;
    if (!parsed_) parsed_ = object_ ? object_->json() : Json();
    return *parsed_;
  }

 private:
  ObjectPtr object_;
  const Json* value_ = nullptr;
  mutable std::optional<Json> parsed_;
};

}  // namespace skerry::api
