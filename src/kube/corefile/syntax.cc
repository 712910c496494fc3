#include "kube/corefile/syntax.h"

#include <algorithm>

namespace skerry::corefile {
namespace {

constexpr size_t kMaxNesting = 8;

Error syntax_error(int line, const std::string& what) {
  return {Reason::kBadRequest, "line " + std::to_string(line) + ": " + what};
}

// Takes a quoted argument from the front. A backslash escapes only a quote, so regular expressions stay as written.
Result<std::string> take_quoted(std::string_view& text, int& line) {
  std::string value;
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text.remove_prefix(i + 1);
      line += static_cast<int>(std::ranges::count(value, '\n'));
      return value;
    }
    if (text.substr(i, 2) == "\\\"") ++i;
    value += text[i];
  }
  return syntax_error(line, "a quote is not closed");
}

std::string take_bare(std::string_view& text) {
  std::string value(text.substr(0, text.find_first_of(" \t\r\n#")));
  text.remove_prefix(value.size());
  return value;
}

}  // namespace

Result<std::vector<Directive>> parse_corefile(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  std::vector<Directive> open(1);  // the file, and then each directive whose block is being read
  bool continues = false;          // the next argument belongs to the last directive
  for (int line = 1; !text.empty();) {
    const char first = text[0];
    std::vector<Directive>& siblings = open.back().block;
    if (first == '#') {
      text.remove_prefix(std::min(text.find('\n'), text.size()));
      continue;
    }
    if (first == ' ' || first == '\t' || first == '\r' || first == '\n') {
      text.remove_prefix(1);
      if (first != '\n') continue;
      ++line;
      continues = continues && siblings.back().args.back().ends_with(',');  // a list of zones
      continue;
    }
    std::string token;
    if (first == '"') token = TRY(take_quoted(text, line));
    else token = take_bare(text);
    if (first == '{' && token.size() == 1) {
      if (siblings.empty()) return syntax_error(line, "a block needs a name before its {");
      if (open.size() > kMaxNesting) return syntax_error(line, "blocks are nested too deeply");
      Directive owner = std::move(siblings.back());
      siblings.pop_back();
      open.push_back(std::move(owner));
      continues = false;
    } else if (first == '}' && token.size() == 1) {
      if (open.size() == 1) return syntax_error(line, "a } has no {");
      open[open.size() - 2].block.push_back(std::move(open.back()));
      open.pop_back();
      continues = false;
    } else {
      if (!continues) siblings.push_back({line, {}, {}});
      siblings.back().args.push_back(std::move(token));
      continues = true;
    }
  }
  if (open.size() > 1) return syntax_error(open.back().line, "a { is not closed");
  return std::move(open[0].block);
}

}  // namespace skerry::corefile
