#include "kubectl/output/kyaml.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/json/go_format.h"
#include "lib/json/json_text.h"
#include "lib/json/unquote.h"
#include "lib/json/yaml_scalar.h"

namespace skerry::output {
namespace {

// YAML forbids these in a quoted scalar, or reads them as line breaks. U+00A0 is escaped because kubectl does so.
bool needs_escape(char32_t c) {
  return (c < 0x20 && c != '\t') || c == '"' || c == '\\' || (c >= 0x7f && c <= 0xa0) || c == 0x2028 || c == 0x2029 ||
         c == 0xfeff || c == 0xfffe || c == 0xffff;
}

// What some reader of YAML might take for something else is quoted.
bool plain_key(const std::string& key) {
  for (size_t i = 0; i < key.size();) {
    json::CodePoint c = json::decode_utf8(key, i);
    bool mark = c.value == '-' || c.value == '.' || c.value == '/';
    if (needs_escape(c.value) || (!json::is_identifier_char(c.value) && (!mark || i == 0))) return false;
    i += c.length;
  }
  static constexpr std::string_view kWords[] = {"y", "n", "t", "f", "yes", "no", "on", "off", "true", "false", "null"};
  return !key.empty() && json::plain_reads_as_text(key) &&
         std::find(std::begin(kWords), std::end(kWords), to_lower(key)) == std::end(kWords);
}

void append_escaped(std::string& out, std::string_view text) {
  for (size_t i = 0; i < text.size();) {
    json::CodePoint c = json::decode_utf8(text, i);
    i += c.length;
    if (needs_escape(c.value)) out += json::yaml_escape(c.value);
    else json::append_utf8(out, c.value);
  }
}

class Writer {
 public:
  std::string out;

  template <class J>
  void value(const J& v, size_t indent) {
    if (v.is_object()) return object(v, indent);
    if (v.is_array()) return array(v, indent);
    if (v.is_string()) return text(v.template get_ref<const std::string&>(), indent);
    if (v.is_null()) out += "null";
    else if (v.is_number_float()) out += json::float_text(v.template get<double>());
    else out += v.dump();
  }

 private:
  void line(size_t indent) {
    out += '\n';
    out.append(indent, ' ');
  }

  template <class J>
  void object(const J& v, size_t indent) {
    out += '{';
    for (const auto& [key, item] : v.items()) {
      line(indent + 2);
      if (plain_key(key)) {
        out += key;
      } else {
        out += '"';
        append_escaped(out, key);
        out += '"';
      }
      out += ": ";
      value(item, indent + 2);
      out += ',';
    }
    if (!v.empty()) line(indent);
    out += '}';
  }

  // Lists of nothing but objects and lists share their braces' lines: "[{", "}, {", "}]".
  template <class J>
  void array(const J& v, size_t indent) {
    bool cuddled = std::all_of(v.begin(), v.end(), [](const J& item) { return item.is_structured(); });
    out += '[';
    for (size_t i = 0; i < v.size(); ++i) {
      if (cuddled) {
        if (i > 0) out += ", ";
        value(v[i], indent);
      } else {
        line(indent + 2);
        value(v[i], indent + 2);
        out += ',';
      }
    }
    if (!cuddled) line(indent);
    out += ']';
  }

  // Text of several lines stands in one string whose line ends are escaped.
  void text(std::string_view s, size_t indent) {
    out += '"';
    if (s.find('\n') == std::string_view::npos) {
      append_escaped(out, s);
      out += '"';
      return;
    }
    out += '\\';
    while (!s.empty()) {
      size_t end = s.find('\n');
      std::string_view part = s.substr(0, end);
      line(indent + 2);
      out += part.starts_with(' ') || part.starts_with('\t') ? '\\' : ' ';
      append_escaped(out, part);
      if (end != std::string_view::npos) out += "\\n";
      out += '\\';
      s = end == std::string_view::npos ? std::string_view() : s.substr(end + 1);
    }
    line(indent + 2);
    out += '"';
  }
};

template <class J>
std::string dump(const J& value) {
  Writer writer;
  writer.out = "---\n";
  writer.value(value, 0);
  return std::move(writer.out) + "\n";
}

}  // namespace

std::string dump_kyaml(const Json& value) { return dump(value); }
std::string dump_kyaml(const json::OrderedJson& value) { return dump(value); }

}  // namespace skerry::output
