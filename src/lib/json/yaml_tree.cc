#include "lib/json/yaml_tree.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <sstream>

#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/json_tree.h"
#include "lib/json/tree_builder.h"
#include "lib/json/yaml_syntax.h"

namespace skerry::json {
namespace {

YamlNode::Tag tag_named(std::string_view name) {
  using enum YamlNode::Tag;
  if (name == "?") return kPlain;
  if (name == "!") return kString;
  constexpr std::string_view kStandard = "tag:yaml.org,2002:";
  if (!name.starts_with(kStandard)) return kUnknown;
  name.remove_prefix(kStandard.size());
  if (name == "str" || name == "timestamp") return kString;
  if (name == "merge") return kPlain;
  if (name == "null") return kNull;
  if (name == "bool") return kBool;
  if (name == "int") return kInt;
  if (name == "float") return kFloat;
  return name == "binary" ? kBinary : kUnknown;
}

// Passes yaml-cpp's events to a builder. Its own tree takes hundreds of bytes for each value.
class YamlEvents final : public YAML::EventHandler {
 public:
  static Result<YamlNode> read(CheckedDocument document, TreeBuilder& builder) {
    YamlEvents events(builder, document.lines_before);
    std::istringstream stream(std::move(document.text));
    try {
      YAML::Parser(stream).HandleNextDocument(events);
    } catch (const Refused& refused) {
      return refused.error;
    } catch (const YAML::Exception& e) {
      return Error(Reason::kBadRequest, "invalid YAML: line " + std::to_string(events.line_of(e.mark)) + ": " + e.msg);
    }
    return builder.take_document();
  }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  // The mark of an empty value is that of the token after it.
  void OnNull(const YAML::Mark&, YAML::anchor_t anchor) override { check(builder_.scalar({.line = line_}, anchor)); }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    check(builder_.scalar({.tag = tag_named(tag), .line = line_of(mark), .text = text}, anchor));
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override { check(builder_.alias(anchor, line_of(mark))); }
  void OnSequenceStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    check(builder_.begin(YamlNode::Kind::kList, line_of(mark), anchor));
  }
  void OnMapStart(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    check(builder_.begin(YamlNode::Kind::kMap, line_of(mark), anchor));
  }
  void OnSequenceEnd() override { check(builder_.end()); }
  void OnMapEnd() override { check(builder_.end()); }

 private:
  // Only an exception stops yaml-cpp.
  struct Refused {
    Error error;
  };

  YamlEvents(TreeBuilder& builder, int lines_before)
      : builder_(builder), lines_before_(lines_before), line_(lines_before + 1) {}

  int line_of(const YAML::Mark& mark) { return line_ = lines_before_ + std::max(mark.line, 0) + 1; }
  static void check(const Status& status) {
    if (!status) throw Refused{status.error()};
  }

  TreeBuilder& builder_;
  const int lines_before_;
  int line_;
};

// The line at which anything but empty documents follows, or 0.
int line_of_further_text(YamlSyntax& syntax, TreeBuilder& builder) {
  const int line = syntax.line();
  for (;;) {
    auto document = syntax.next_document();
    if (!document) return line;
    if (!*document) return 0;
    const auto node = YamlEvents::read(std::move(**document), builder);
    if (!node || !node->is_null()) return node ? node->line : line;
  }
}

Status read_yaml_text(std::string text, const YamlOptions& options, const std::function<Status(YamlNode)>& receive) {
  if (options.final_newline && !text.ends_with('\n')) text += '\n';
  rewrite_yaml_extensions(text);
  YamlSyntax syntax(text, options.max_values);
  TreeBuilder builder(options.max_values, kMaxAliasedBytes + (options.ignored_from_line ? 0 : 10 * text.size()));
  while (std::optional<CheckedDocument> document = TRY(syntax.next_document())) {
    YamlNode node = TRY(YamlEvents::read(std::move(*document), builder));
    if (!node.is_null()) TRY(receive(std::move(node)));
    if (options.ignored_from_line) {
      *options.ignored_from_line = line_of_further_text(syntax, builder);
      break;
    }
  }
  return {};
}

// U+FFFD stands in for text that is harmless outside of values. Only the parsed tree shows where it was.
constexpr std::string_view kStandIn = "\xEF\xBF\xBD";

const YamlNode* find_stand_in(const YamlNode& node) {
  if (node.text.find(kStandIn) != node.text.npos) return &node;
  for (const YamlNode& child : node.children)
    if (const YamlNode* found = find_stand_in(child)) return found;
  return nullptr;
}

// Reads a text that is not valid UTF-8, if the invalid bytes are all in comments.
Status read_with_invalid_comments(std::string_view bytes, const YamlOptions& options,
                                  const std::function<Status(YamlNode)>& receive) {
  std::string text;
  std::vector<int> invalid_lines;
  int line = 1;
  while (!bytes.empty()) {
    const size_t size = utf8_character_size(bytes);
    if (size == 0 && (invalid_lines.empty() || invalid_lines.back() != line)) invalid_lines.push_back(line);
    line += bytes.front() == '\n';
    text += size == 0 ? kStandIn : bytes.substr(0, size);
    bytes.remove_prefix(std::max<size_t>(size, 1));
  }
  return read_yaml_text(std::move(text), options, [&](YamlNode document) -> Status {
    const YamlNode* value = find_stand_in(document);
    if (value == nullptr) return receive(std::move(document));
    const auto at = std::min(std::ranges::lower_bound(invalid_lines, value->line), invalid_lines.end() - 1);
    return error_at_line(static_cast<size_t>(*at), "invalid UTF-8; save the file as UTF-8");
  });
}

// A line that has a tab before any value becomes empty or, if it may be a part of a block scalar, a comment.
std::string without_leading_tab(std::string_view line) {
  const size_t start = line.find_first_not_of(" \t"), tab = line.substr(0, start).find('\t');
  if (tab == line.npos || (start != line.npos && line[start] != '#')) return std::string(line);
  if (tab == 0 && start == line.npos) return "";
  return std::string(tab, ' ').append("#").append(kStandIn);
}

Status read_as_written(std::string_view bytes, const YamlOptions& options,
                       const std::function<Status(YamlNode)>& receive) {
  Result<std::string> decoded = decode_user_text(bytes);
  if (!decoded && !options.json_only)
    return read_with_invalid_comments(TRY(decode_user_bytes(bytes)), options, receive);
  std::string text = TRY(std::move(decoded));
  // JSON is not quite YAML: its strings may hold characters that YAML refuses or takes for line breaks.
  const JsonCheck check = check_json_values(text);
  if (check.status) return read_json_trees(text, options, receive);
  if (options.json_only || check.cannot_be_yaml) return check.status;
  return read_yaml_text(std::move(text), options, receive);
}

void add_entries(const YamlNode& map, bool merged, std::vector<YamlEntry>& entries) {
  for (size_t i = 0; i + 1 < map.children.size(); i += 2) {
    const YamlNode &key = map.children[i], &value = map.children[i + 1];
    if (!key.is_merge_key()) entries.push_back({key, value, merged});
    else if (value.is_map()) add_entries(value, true, entries);
    else
      for (size_t item = value.children.size(); item-- > 0;) add_entries(value.children[item], true, entries);
  }
}

}  // namespace

bool YamlNode::is_null() const {
  return is_scalar() && (tag == Tag::kPlain || tag == Tag::kNull) &&
         (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL");
}

std::vector<YamlEntry> entries_of(const YamlNode& map) {
  std::vector<YamlEntry> entries;
  if (map.is_map()) add_entries(map, false, entries);
  return entries;
}

Status read_yaml_trees(std::string_view bytes, const YamlOptions& options,
                       const std::function<Status(YamlNode)>& receive) {
  size_t received = 0;
  Status accepted;
  Status read = read_as_written(bytes, options, [&](YamlNode document) {
    ++received;
    return accepted = receive(std::move(document));
  });
  if (read || !accepted || options.ignored_from_line || bytes.find('\t') == bytes.npos) return read;

  // YAML allows tabs in lines without a value, and libyaml does not. Read on without them.
  const std::string text = TRY(decode_user_bytes(bytes));
  std::string cleaned;
  for (const std::string_view line : split(text, '\n')) cleaned.append(without_leading_tab(line)) += '\n';
  cleaned.pop_back();
  if (cleaned == text) return read;
  return read_as_written(cleaned, options, [&](YamlNode document) {
    if (received == 0) return find_stand_in(document) ? read : receive(std::move(document));
    --received;
    return Status();
  });
}

Result<std::vector<YamlNode>> read_all_yaml_trees(std::string_view bytes, const YamlOptions& options) {
  std::vector<YamlNode> documents;
  TRY(read_yaml_trees(bytes, options, [&](YamlNode document) {
    documents.push_back(std::move(document));
    return Status();
  }));
  return documents;
}

std::string line_and_cause(const Error& error) {
  const std::string& message = error.message;
  const size_t line = message.starts_with("invalid ") ? message.find(": line ") : message.npos;
  if (line == message.npos) return message;
  const size_t after_number = message.find_first_of(",:", line + 2);
  return message.substr(line + 2, after_number - line - 2) + message.substr(message.find(':', after_number));
}

Error with_path(std::string_view path, Error error) {
  constexpr std::string_view kLine = "line ";
  const std::string located = line_and_cause(error);
  if (!located.starts_with(kLine)) return in_file(path, std::move(error));
  error.message = std::string(path) + ":" + located.substr(kLine.size());
  return error;
}

}  // namespace skerry::json
