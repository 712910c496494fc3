#include "delivery/helm/toml.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/unquote.h"
#include "lib/json/yaml_scalar.h"

namespace skerry::helm {
namespace {

constexpr std::string_view kBareKey = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
constexpr int kTomlDepth = 32;

std::string toml_key(const std::string& key) {
  return !key.empty() && key.find_first_not_of(kBareKey) == std::string::npos ? key : json::dump(key);
}

bool is_tables(const Value& value) {
  return value.is_map() || (value.is_list() && value.truth() && value.heap().work(value.size()) &&
                            std::ranges::all_of(value.items(), &Value::is_map));
}

std::string toml_inline(Heap& heap, const Value& value, int depth) {
  if (!heap.descend(depth) || !heap.spend(64 + value.string().size())) return "";
  std::vector<std::string> parts;
  if (value.is_list()) {
    for (const Value& item : value.items())
      if (heap.work(1)) parts.push_back(toml_inline(heap, item, depth + 1));
    return "[" + join(parts, ", ") + "]";
  }
  if (value.is_map()) {
    for (const auto& [key, item] : value.entries())
      if (heap.spend(1 + key.size()) && !item.nothing())
        parts.push_back(toml_key(key) + " = " + toml_inline(heap, item, depth + 1));
    return "{" + join(parts, ", ") + "}";
  }
  const std::string text = value.is_string() ? json::dump(value.string()) : value.text();
  return value.kind() == Value::Kind::kFloat && text.find_first_of(".e") == std::string::npos ? text + ".0" : text;
}

void write_table(Heap& heap, std::string& out, const Value& table, const std::string& prefix, int depth) {
  auto line = [&](const std::string& text) {
    if (heap.spend(2 * depth + text.size())) out.append(2 * static_cast<size_t>(depth), ' ').append(text) += '\n';
  };
  for (const auto& [key, value] : table.entries())
    if (heap.work(1) && !value.nothing() && !is_tables(value))
      line(toml_key(key) + " = " + toml_inline(heap, value, depth));
  for (const auto& [key, value] : table.entries()) {
    if (!is_tables(value)) continue;
    const std::string name = prefix + toml_key(key);
    for (const Value& inner : value.is_list() ? value.items() : std::span(&value, 1)) {
      if (!heap.descend(depth)) return;
      if (!out.empty() && (depth == 0 || value.is_list())) out += '\n';
      line(value.is_list() ? "[[" + name + "]]" : "[" + name + "]");
      write_table(heap, out, inner, name + ".", depth + 1);
    }
  }
}

class TomlReader {
 public:
  TomlReader(Heap& heap, std::string_view text) : heap_(heap), rest_(text) {}

  Result<Json> document() {
    Json root = Json::object();
    Json* table = &root;
    for (skip(); !rest_.empty(); skip()) {
      const bool listed = take("[[");
      if (!listed && !take("[")) {
        TRY(assignment(*table, 0));
        continue;
      }
      int depth = 0;
      table = TRY(place(root, depth));
      if (table->is_null()) *table = listed ? Json::array() : Json::object();
      if (!take(listed ? "]]" : "]") || !(listed ? table->is_array() : table->is_object())) return malformed();
      if (listed) table = &table->emplace_back(Json::object());
    }
    return root;
  }

 private:
  Error malformed() const { return chart_error("toml: malformed before " + in_quotes(rest_.substr(0, 20))); }

  std::string_view cut(size_t size) {
    const std::string_view part = rest_.substr(0, size);
    rest_.remove_prefix(part.size());
    return part;
  }
  void skip() {
    while (cut(rest_.find_first_not_of(" \t\r\n")), rest_.starts_with('#')) cut(rest_.find('\n'));
  }
  bool take(std::string_view word) { return skip(), rest_.starts_with(word) && !cut(word.size()).empty(); }
  bool at_quote() { return skip(), rest_.starts_with('"') || rest_.starts_with('\''); }

  Result<std::string> quoted() {
    const std::string_view quote = cut(rest_.starts_with(std::string(3, rest_[0])) ? 3 : 1);
    if (quote.size() == 3 && rest_.starts_with('\n')) cut(1);
    std::string out;
    while (!rest_.starts_with(quote)) {
      if (rest_.size() < 2) return malformed();
      if (rest_[0] != '\\' || quote[0] == '\'') out += cut(1);
      else if (rest_[1] == '\n') cut(rest_.find_first_not_of(" \t\r\n", 1));
      else if (auto sign = json::unquote_go(cut(rest_[1] == 'u' ? 6 : rest_[1] == 'U' ? 10 : 2), '"')) out += *sign;
      else return malformed();
    }
    cut(quote.size());
    return out;
  }

  // What a dotted key names; null where it is new.
  Result<Json*> place(Json& table, int& depth) {
    Json* at = &table;
    do {
      if (at->is_array() && !at->empty()) at = &at->back();
      const bool bare = !at_quote();
      const std::string key = bare ? std::string(cut(rest_.find_first_not_of(kBareKey))) : TRY(quoted());
      if ((bare && key.empty()) || !(at->is_null() || at->is_object()) || ++depth > kTomlDepth || !heap_.spend(128))
        return malformed();
      at = &(*at)[key];
    } while (take("."));
    return at;
  }

  Result<void> assignment(Json& table, int depth) {
    Json* at = TRY(place(table, depth));
    if (!at->is_null() || !take("=")) return malformed();
    *at = TRY(value(depth));
    return {};
  }

  Result<Json> value(int depth) {
    if (depth > kTomlDepth || !heap_.spend(64)) return malformed();
    if (at_quote()) return Json(TRY(quoted()));
    Json out;
    if (take("[")) {
      for (out = Json::array(); !take("]"); take(",")) out.push_back(TRY(value(depth + 1)));
    } else if (take("{")) {
      for (out = Json::object(); !take("}"); take(",")) TRY(assignment(out, depth));
    } else {
      const std::string_view word = trim(cut(rest_.find_first_of(",]}#\n")));
      out = json::plain_scalar(word);
      if (out.is_null() || (out.is_string() && (word[0] < '0' || word[0] > '9'))) return malformed();
    }
    return out;
  }

  Heap& heap_;
  std::string_view rest_;
};

}  // namespace

std::string write_toml(Heap& heap, const Value& value) {
  if (!value.is_map()) return value.nothing() ? "" : toml_inline(heap, value, 0);
  std::string out;
  write_table(heap, out, value, "", 0);
  return out;
}

Result<Json> read_toml(Heap& heap, std::string_view text) { return TomlReader(heap, text).document(); }

}  // namespace skerry::helm
