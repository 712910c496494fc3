#include "delivery/kustomize/embedded_document.h"

#include <utility>

#include "delivery/kustomize/bad.h"
#include "delivery/kustomize/generators.h"
#include "lib/base/strings.h"

namespace skerry::kustomize {
namespace {

bool needs_quotes(const std::string& text) {
  if (text.empty() || trim(text) != text || text.ends_with(':') || text.starts_with("- ") || text == "-") return true;
  return std::string_view("!&*{}[],#|>@`\"'%?").find(text[0]) != std::string_view::npos ||
         text.find(": ") != std::string::npos || text.find(" #") != std::string::npos ||
         text.find_first_of("\n\r\t") != std::string::npos;
}

class BlockWriter {
 public:
  explicit BlockWriter(std::string_view original) : single_quotes_(original.find('"') == std::string_view::npos) {}

  // `inline_first`: the first line continues after "- ".
  void write(const Node& node, size_t indent, bool inline_first) {
    const auto begin_line = [&] {
      if (!std::exchange(inline_first, false)) out.append(indent, ' ');
    };
    for (const Node::Field& field : node.fields) {
      begin_line();
      out += (needs_quotes(field.name) ? quoted_text(field.name) : field.name) + ":";
      if (is_block(field.value)) {
        out += "\n";
        write(field.value, field.value.is_map() ? indent + 2 : indent, false);
      } else {
        const std::string text = leaf(field.value, indent + 2);
        out += (text.empty() ? "" : " ") + text + "\n";
      }
    }
    for (const Node& item : node.items) {
      begin_line();
      out += "- ";
      if (is_block(item)) write(item, indent + 2, true);
      else out += leaf(item, indent + 2) + "\n";
    }
  }

  std::string out;

 private:
  static bool is_block(const Node& node) { return !node.fields.empty() || !node.items.empty(); }

  static std::string literal(std::string_view text, size_t indent) {
    std::string lines = text.ends_with("\n\n") ? "|+" : text.ends_with('\n') ? "|" : "|-";
    if (text.ends_with('\n')) text.remove_suffix(1);
    for (std::string_view line : split(text, '\n'))
      lines.append("\n").append(line.empty() ? 0 : indent, ' ').append(line);
    return lines;
  }

  std::string leaf(const Node& node, size_t indent) const {
    if (!node.is_scalar()) return flow_yaml(node);
    const std::string& text = node.value;
    if (text.find('\n') != std::string::npos) {
      const bool fits = text[0] != ' ' && text[0] != '\n' && text.find('\r') == std::string::npos;
      return fits ? literal(text, indent) : quoted_text(text);
    }
    if (node.is_null()) return text;
    const bool plain = !node.quoted && !needs_quotes(text);
    if (plain && (!node.is_string() || resolve_tag(text) == Node::Tag::kString)) return text;
    const bool single = !plain && (!node.quoted || single_quotes_) && text.find_first_of("'\r\t") == std::string::npos;
    return single ? "'" + text + "'" : quoted_text(text);
  }

  const bool single_quotes_;
};

}  // namespace

std::string write_embedded(const Node& document, std::string_view original) {
  if (const std::string_view text = trim(original); text.starts_with('{') || text.starts_with('[')) {
    const bool indented =
        original.find('\n') != std::string_view::npos && original.find("  ") != std::string_view::npos;
    return go_json(to_json(document), indented ? 2 : -1);
  }
  BlockWriter writer(original);
  for (std::string_view line : split(trim(original), '\n')) {
    if (!line.starts_with('#')) break;
    writer.out.append(line).append("\n");
  }
  writer.write(document, 0, false);
  return std::string(trim(writer.out));
}

}  // namespace skerry::kustomize
