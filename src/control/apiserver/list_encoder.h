// ListEncoder: a list in the form that the client asked for, an item at a time. Whole and streamed responses both use
// it, so they have the same bytes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "control/apiserver/media.h"
#include "kube/api/protobuf_list.h"
#include "kube/api/request.h"
#include "kube/api/resource.h"
#include "kube/api/table.h"
#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/json/list_text.h"

namespace skerry::apiserver {

class ListEncoder {
 public:
  // Only the metadata of `list` is used. `row` outlives the encoder, and may be null. NotAcceptable if the kind does
  // not have the form's encoding.
  static Result<ListEncoder> of(const api::List& list, const api::Resource* row, const Form& form,
                                const api::TableOptions& table, WallTime now);

  // The response is head(), every item() with separator() between them, and tail().
  // Protobuf needs `item_bytes`, the size of all items together; the other encodings ignore it.
  bool needs_item_bytes() const { return protobuf_.has_value(); }
  Bytes head(size_t count, size_t item_bytes) const;
  Bytes item(const api::Object& object) const;
  bool is_as_stored() const { return form_.is_as_stored(); }
  // Appends what item() returns.
  void append_item(const api::Object& object, std::string& out) const;
  const Bytes& separator() const { return separator_; }
  Bytes tail(size_t count) const;

  // All of that at once.
  std::vector<Bytes> whole(const std::vector<api::ObjectPtr>& items) const;

 private:
  ListEncoder(const api::Resource* row, const Form& form, const api::TableOptions& table, WallTime now)
      : row_(row), form_(form), include_(table.include), table_version_(table.version), now_(now) {}
  bool is_table() const { return form_.as == Form::As::kTable && row_ != nullptr; }
  bool is_metadata() const { return form_.as == Form::As::kMetadata || form_.as == Form::As::kMetadataList; }
  Json without_items(const api::List& list) const;
  Json value_of(const api::Object& object) const;

  const api::Resource* row_;
  Form form_;
  api::IncludeObject include_;
  std::string table_version_;
  WallTime now_;
  Bytes separator_;
  // One of these three is set.
  Bytes compact_head_;
  std::optional<json::ListText> indented_;
  std::optional<api::ProtobufList> protobuf_;
};

}  // namespace skerry::apiserver
