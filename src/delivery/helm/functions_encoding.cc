// YAML, JSON, TOML, base64 and base32.
#include <algorithm>

#include "delivery/helm/functions.h"
#include "delivery/helm/loaded.h"
#include "delivery/helm/toml.h"
#include "lib/base/strings.h"
#include "lib/json/extent.h"
#include "lib/json/json_text.h"
#include "lib/json/yaml.h"

namespace skerry::helm {
namespace {

// Paid for with the room that its indentation may take.
Json to_be_written(Heap& heap, const Value& value) {
  Json json = value.to_json();
  const json::Extent extent = json::extent_of(json);
  return heap.spend(uint64_t{extent.depth} * (2 * extent.values + extent.bytes / 8)) ? json : Json();
}

// Without the escapes that are there for HTML's sake.
std::string raw_json(const Value& value) {
  const std::string text = json::dump_json(value.to_json(), -1);
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::string_view escape = std::string_view(text).substr(i, 6);
    const char plain = escape == "\\u003c" ? '<' : escape == "\\u003e" ? '>' : escape == "\\u0026" ? '&' : '\0';
    out += plain != 0 ? plain : text[i];
    if (plain != 0) i += 5;
    else if (text[i] == '\\') out += text[++i];
  }
  return out;
}

// As toYaml, but lists are indented below their keys.
std::string pretty_yaml(Heap& heap, const Json& value) {
  auto plain = [](const Json& json) {
    std::string text = json::dump_yaml(json);
    text.pop_back();
    return text;
  };
  if (!value.is_structured() || value.empty()) return plain(value);
  std::vector<std::string> parts;
  for (auto it = value.begin(); it != value.end() && heap.work(1); ++it) {
    const bool nested = it->is_structured() && !it->empty();
    Json one;
    (value.is_array() ? one[0] : one[it.key()]) = nested ? Json(0) : *it;
    std::string& text = parts.emplace_back(plain(one));
    // Helm's other YAML library does not fold long lines.
    if (it->is_string() && !text.ends_with('"') && it->get_ref<const std::string&>().find('\n') == std::string::npos &&
        !text.starts_with("? "))
      text = replace_all(heap, text, "\n  ", " ");
    if (nested)
      text.replace(text.size() - 2, 2,
                   (value.is_array() ? " " : "\n  ") + replace_all(heap, pretty_yaml(heap, *it), "\n", "\n  "));
  }
  return join(parts, "\n");
}

// Helm's readers do not fail: they give the error as data.
Value decoded(Heap& heap, Result<Json> read, bool list, Numbers numbers = Numbers::kFloat64) {
  if (read && (list ? read->is_array() : read->is_object())) return heap.adopt(std::move(*read), numbers);
  Value out = list ? heap.list({}) : heap.map();
  if (read && read->is_null()) return out;
  const Value why = Value::string(read ? "json: cannot unmarshal " + std::string(read->type_name()) +
                                             " into Go value of type " + out.type_name()
                                       : read.error().message);
  if (list) return heap.list({why});
  out.set("Error", why);
  return out;
}

Result<Value> any_json(const Call& c) { return c.heap.adopt(TRY(json::parse_json_body(c.text(0))), Numbers::kFloat64); }

constexpr std::string_view kBase32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

// Sprig gives the error as the result.
std::string illegal_data(const char* encoding, size_t at) {
  return std::string("illegal ") + encoding + " data at input byte " + std::to_string(at);
}

std::string from_base64(const std::string& text) {
  if (auto bytes = base64_decode(text)) return std::move(*bytes);
  const size_t at = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/\r\n");
  const auto digits = static_cast<size_t>(std::ranges::count_if(text, [](char c) { return c != '\r' && c != '\n'; }));
  return illegal_data("base64", at != std::string::npos ? at : text.size() - digits % 4);
}

std::string to_base32(std::string_view bytes) {
  std::string out;
  uint32_t held = 0, bits = 0;
  for (unsigned char byte : bytes)
    for (held = held << 8 | byte, bits += 8; bits >= 5;) out += kBase32[held >> (bits -= 5) & 31];
  if (bits > 0) out += kBase32[held << (5 - bits) & 31];
  return out.append((8 - out.size() % 8) % 8, '=');
}

std::string from_base32(std::string_view text) {
  std::string out;
  uint32_t held = 0, bits = 0;
  for (char c : text.substr(0, text.find('='))) {
    const size_t digit = kBase32.find(c);
    if (digit == std::string_view::npos) return illegal_data("base32", text.find(c));
    held = held << 5 | static_cast<uint32_t>(digit);
    if ((bits += 5) >= 8) out += static_cast<char>(held >> (bits -= 8));
  }
  return out;
}

constexpr Function kEncodingFunctions[] = {
    {"toYaml", "a", GIVES(to_yaml(c.heap, c[0]))},
    {"toYamlPretty", "a", GIVES(pretty_yaml(c.heap, to_be_written(c.heap, c[0])))},
    {"fromYaml", "s", GIVES(decoded(c.heap, read_yaml(c.heap, c.text(0)), false))},
    {"fromYamlArray", "s", GIVES(decoded(c.heap, read_yaml(c.heap, c.text(0)), true))},
    {"toJson", "a", GIVES(json::dump_json(c[0].to_json(), -1))},
    {"toPrettyJson", "a", GIVES(json::dump_json(to_be_written(c.heap, c[0]), 2))},
    {"toRawJson", "a", GIVES(raw_json(c[0]))},
    {"fromJson", "s", GIVES(decoded(c.heap, json::parse_json_body(c.text(0)), false))},
    {"fromJsonArray", "s", GIVES(decoded(c.heap, json::parse_json_body(c.text(0)), true))},
    {"mustFromJson", "s", any_json},
    {"toToml", "a", GIVES(write_toml(c.heap, c[0]))},
    {"fromToml", "s", GIVES(decoded(c.heap, read_toml(c.heap, c.text(0)), false, Numbers::kInt64))},
    {"b64enc", "s", GIVES(base64_encode(c.text(0)))},
    {"b64dec", "s", GIVES(from_base64(c.text(0)))},
    {"b32enc", "s", GIVES(to_base32(c.text(0)))},
    {"b32dec", "s", GIVES(from_base32(c.text(0)))},
};

}  // namespace

Functions encoding_functions() { return kEncodingFunctions; }

Result<Json> read_yaml(Heap& heap, std::string_view text, KnownDocuments* known) {
  if (text.size() > kMaxFileBytes) return chart_error("the document is too large: it has more than 5 MiB");
  if (!heap.work(50 + text.size() / 2)) return over_budget();
  std::vector<std::string> repeated;
  const bool is_known = known && known->contains(text);
  auto read = is_known ? known->find(text)->second : json::parse_yaml_body(text, repeated);
  // Aliases make much of little, also in a text that is refused in the end.
  const json::Extent extent =
      read ? json::extent_of(*read) : json::Extent{.values = text.find('*') == text.npos ? 0u : 10'000u};
  if (!heap.spend(extent.bytes + 128 * extent.values)) return over_budget();
  if (known && !is_known && read && text.size() + extent.bytes + 64 * extent.values <= kLargestKnownDocument) {
    if (known->size() == kMostKnownDocuments) known->clear();
    known->emplace(text, *read);
  }
  return read;
}

std::string to_yaml(Heap& heap, const Value& value) {
  std::string text = json::dump_yaml(to_be_written(heap, value));
  text.pop_back();
  return text;
}

}  // namespace skerry::helm
