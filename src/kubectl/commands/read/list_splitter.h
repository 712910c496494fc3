// ListSplitter: parses a List or Table while it arrives, so that a large response is never in memory as a whole.
//
// It passes the response on in parts. Each part is a document with the members that came before "items" or "rows", and
// some of the elements. The last part has all members and the remaining elements. A response is not split if what is
// needed to print its elements (apiVersion, the columns of a Table) comes after them.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::kubectl {

class ListSplitter {
 public:
  using OnPart = std::function<Status(Json part)>;

  // A part ends with the element that takes it past `part_bytes`.
  ListSplitter(size_t part_bytes, OnPart on_part) : part_bytes_(part_bytes), on_part_(std::move(on_part)) {}

  // An Error is that of `on_part`, or says that the text is malformed. Nothing may be fed after it.
  Status feed(std::string_view text);
  // Passes on the last part. An Error if the document is incomplete.
  Status finish();

 private:
  enum class Position { kBeforeElements, kInElements, kAfterElements };

  // Returns how much of `text` belongs to the string that is open.
  size_t scan_string(std::string_view text);
  Status scan_structure(char c);
  void begin_array();
  Status split();

  const size_t part_bytes_;
  const OnPart on_part_;
  std::string text_;  // the document so far, without the elements that have been passed on
  Position position_ = Position::kBeforeElements;
  std::string key_;            // of the array of elements
  size_t string_begin_ = 0;    // of the last string in text_
  size_t elements_begin_ = 0;  // in text_
  size_t depth_ = 0;
  bool in_string_ = false, escaped_ = false;
};

}  // namespace skerry::kubectl
