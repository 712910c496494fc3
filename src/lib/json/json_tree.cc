#include "lib/json/json_tree.h"

#include <algorithm>
#include <iterator>

#include "lib/json/json.h"
#include "lib/json/tree_builder.h"

namespace skerry::json {
namespace {

// How far the parser has read, which its events do not say.
class JsonPosition {
 public:
  struct Iterator {
    using iterator_category = std::input_iterator_tag;
    using value_type = char;
    using difference_type = std::ptrdiff_t;
    using pointer = const char*;
    using reference = const char&;

    reference operator*() const { return *at; }
    Iterator& operator++() {
      position->read_ = ++at;
      return *this;
    }
    bool operator==(const Iterator& other) const { return at == other.at; }

    const char* at;
    JsonPosition* position;
  };

  explicit JsonPosition(std::string_view text) : read_(text.begin()), counted_(text.begin()), end_(text.end()) {}

  Iterator begin() { return {read_, this}; }
  Iterator end() { return {end_, this}; }

  // Moves to the start of the next value. Returns false at the end of the text.
  bool skip_space() {
    read_ = std::find_if(read_, end_, [](char c) { return c != ' ' && c != '\t' && c != '\n'; });
    return read_ != end_;
  }
  char next() const { return *read_; }

  // The line of the last character that was read. A line break belongs to the line that it ends.
  int line() {
    for (; counted_ + 1 < read_; ++counted_) line_ += *counted_ == '\n';
    return line_;
  }
  int line_of_next() { return line() + (counted_ < read_ && *counted_ == '\n'); }

 private:
  const char *read_, *counted_, *end_;
  int line_ = 1;
};

// Passes the parser's events to a builder. Without one, it only keeps the first fault.
class JsonEvents {
 public:
  JsonEvents(JsonPosition& position, TreeBuilder* builder) : position_(position), builder_(builder) {}

  Status read_value() {
    Json::sax_parse(position_.begin(), position_.end(), this, Json::input_format_t::json, /*strict=*/false);
    return status_;
  }

  bool null() { return scalar(YamlNode::Tag::kPlain, "null"); }
  bool boolean(bool value) { return scalar(YamlNode::Tag::kPlain, value ? "true" : "false"); }
  bool number_integer(int64_t value) { return scalar(YamlNode::Tag::kPlain, std::to_string(value)); }
  bool number_unsigned(uint64_t value) { return scalar(YamlNode::Tag::kPlain, std::to_string(value)); }
  bool number_float(double, const std::string& text) { return scalar(YamlNode::Tag::kPlain, text); }
  bool string(std::string& text) { return scalar(YamlNode::Tag::kString, text); }
  bool key(std::string& text) { return string(text); }
  bool binary(Json::binary_t&) { return false; }  // JSON text has none
  bool start_object(size_t) { return !builder_ || keep(builder_->begin(YamlNode::Kind::kMap, position_.line())); }
  bool start_array(size_t) { return !builder_ || keep(builder_->begin(YamlNode::Kind::kList, position_.line())); }
  bool end_object() { return !builder_ || keep(builder_->end()); }
  bool end_array() { return end_object(); }

  // The library's message starts with a position in the current value and may quote a secret. Both are left out.
  bool parse_error(size_t, const std::string&, const Json::exception& error) {
    std::string_view cause = error.what();
    if (const size_t dash = cause.find(" - "); dash != cause.npos) cause.remove_prefix(dash + 3);
    else cause = "a number is too large";
    cause = cause.substr(0, cause.find("; last read"));
    return keep(Error(Reason::kBadRequest,
                      "invalid JSON: line " + std::to_string(position_.line()) + ": " + std::string(cause)));
  }

 private:
  bool scalar(YamlNode::Tag tag, const std::string& text) {
    return !builder_ || keep(builder_->scalar({.tag = tag, .line = position_.line(), .text = text}));
  }
  bool keep(Status status) {
    status_ = std::move(status);
    return static_cast<bool>(status_);
  }

  JsonPosition& position_;
  TreeBuilder* const builder_;
  Status status_;
};

}  // namespace

JsonCheck check_json_values(std::string_view text) {
  JsonPosition position(text);
  JsonCheck check;
  for (bool first = true; check.status && position.skip_space(); first = false) {
    if (position.next() == '{' || position.next() == '[') {
      check = {JsonEvents(position, nullptr).read_value(), !first};
    } else {
      check.status = Error(Reason::kBadRequest,
                           "invalid JSON: line " + std::to_string(position.line_of_next()) + ": expected '{' or '['");
    }
  }
  return check;
}

Status read_json_trees(std::string_view text, const YamlOptions& options,
                       const std::function<Status(YamlNode)>& receive) {
  JsonPosition position(text);
  TreeBuilder builder(options.max_values, 0);
  while (position.skip_space()) {
    TRY(JsonEvents(position, &builder).read_value());
    TRY(receive(builder.take_document()));
    if (options.ignored_from_line) {
      if (position.skip_space()) *options.ignored_from_line = position.line_of_next();
      break;
    }
  }
  return {};
}

}  // namespace skerry::json
