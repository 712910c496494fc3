#include "lib/json/view.h"

namespace skerry::json {

View View::of_text(Bytes text) {
  struct Document {
    explicit Document(Bytes bytes) : text(std::move(bytes)), index(*text) {}
    const Bytes text;
    const TextIndex index;
  };
  if (!text) return {};
  const auto document = std::make_shared<const Document>(std::move(text));
  return {document, document->index.root()};
}

View View::of(const Json& value) { return of_text(make_bytes(dump(value))); }

View View::member(std::string_view key) const {
  const TextValue found = value_.member(key);
  return found.is_null() ? View() : View(owner_, found);
}

std::string View::copy_string(const TextValue& value, std::string_view fallback) {
  std::string buffer;
  return std::string(value.is_string() ? value.string(buffer) : fallback);
}

std::string View::string_member(std::string_view key, std::string_view fallback) const {
  return copy_string(value_.member(key), fallback);
}

int64_t View::integer_member(std::string_view key, int64_t fallback) const {
  return value_.member(key).integer(fallback);
}

bool View::boolean_member(std::string_view key, bool fallback) const { return value_.member(key).boolean(fallback); }

bool View::has_key_with_prefix(std::string_view prefix) const {
  std::string buffer;
  for (TextChildren child(value_); child.next();)
    if (child.key.string(buffer).starts_with(prefix)) return true;
  return false;
}

}  // namespace skerry::json
