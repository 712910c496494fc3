// ListText: a document with one long array, written an element at a time, in the same bytes as if it were dumped whole.
//
// It works with any format that writes empty containers as "{}" and "[]" and formats an element regardless of its
// neighbours: JSON with or without indentation, YAML and KYAML.
#pragma once

#include <functional>
#include <string>

#include "lib/json/json.h"

namespace skerry::json {

class ListText {
 public:
  using Dump = std::function<std::string(const Json&)>;

  // `document` is an object; the array is its member `key`.
  ListText(Json document, std::string key, Dump dump);

  // The whole text if there are no elements.
  const std::string& empty() const { return empty_; }
  // Otherwise the text is head(), the elements with separator() between them, and tail().
  const std::string& head() const { return head_; }
  const std::string& separator() const { return separator_; }
  const std::string& tail() const { return tail_; }
  // `value` is an object.
  std::string element(Json value) const;

 private:
  std::string dump_with(Json document, Json::array_t elements) const;
  // Where the first element begins in the text of `document`.
  size_t element_offset(const Json& document) const;

  std::string key_;
  Dump dump_;
  std::string empty_, head_, separator_, tail_;
  // element() dumps a document that is reduced to the array, and cuts off this much.
  Json frame_;
  size_t frame_head_ = 0, frame_tail_ = 0;
};

}  // namespace skerry::json
