// ProtobufList: a list in Kubernetes' protobuf encoding, written an item at a time.
//
// The envelope states the length of its contents first, so the size of all items must be known before the first byte.
#pragma once

#include <string>
#include <utility>

#include "kube/api/schema.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

class ProtobufList {
 public:
  // `list` has no items. NotAcceptable for kinds that have no protobuf form.
  static Result<ProtobufList> of(const Json& list);

  // The encoding is head(), every item(), and tail(). `item_bytes` is the size of all items together.
  std::string head(size_t item_bytes) const;
  std::string item(std::string_view text) const;  // From JSON text.
  void append_item(std::string_view text, std::string& out) const;
  const std::string& tail() const { return tail_; }

 private:
  ProtobufList() = default;

  const Field* items_ = nullptr;
  std::string type_meta_, metadata_, tail_;
};

}  // namespace skerry::api
