#include "lib/json/list_text.h"

#include <algorithm>
#include <utility>

namespace skerry::json {
namespace {

constexpr size_t kEmptyObjectSize = 2;  // "{}"

}  // namespace

ListText::ListText(Json document, std::string key, Dump dump) : key_(std::move(key)), dump_(std::move(dump)) {
  const Json placeholder = Json::object();
  empty_ = dump_with(document, {});
  const std::string one = dump_with(document, Json::array_t(1, placeholder));
  const std::string two = dump_with(document, Json::array_t(2, placeholder));
  head_ = one.substr(0, element_offset(document));
  tail_ = one.substr(head_.size() + kEmptyObjectSize);
  separator_ = two.substr(head_.size() + kEmptyObjectSize, two.size() - one.size() - kEmptyObjectSize);

  frame_ = {{"kind", "List"}};  // kubectl's printers refuse a document without a kind
  frame_head_ = element_offset(frame_);
  frame_tail_ = dump_with(frame_, Json::array_t(1, placeholder)).size() - frame_head_ - kEmptyObjectSize;
}

std::string ListText::element(Json value) const {
  Json::array_t one;
  one.push_back(std::move(value));
  std::string text = dump_with(frame_, std::move(one));
  text.resize(text.size() - frame_tail_);
  text.erase(0, frame_head_);
  return text;
}

std::string ListText::dump_with(Json document, Json::array_t elements) const {
  document[key_] = std::move(elements);
  return dump_(document);
}

size_t ListText::element_offset(const Json& document) const {
  const std::string with_object = dump_with(document, Json::array_t(1, Json::object()));
  const std::string with_array = dump_with(document, Json::array_t(1, Json::array()));
  return static_cast<size_t>(std::ranges::mismatch(with_object, with_array).in1 - with_object.begin());
}

}  // namespace skerry::json
