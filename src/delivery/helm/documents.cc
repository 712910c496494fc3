#include "delivery/helm/documents.h"

#include <algorithm>

#include "lib/json/yaml.h"

namespace skerry::helm {
namespace {

std::string_view from_first_word(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

// One bit for each of the keys that every object has once; 0 for any other line.
unsigned identifying_key(std::string_view line) {
  constexpr std::string_view kKeys[] = {"apiVersion", "kind", "metadata"};
  const size_t quotes = line.starts_with('"') || line.starts_with('\'') ? 1 : 0;
  for (size_t i = 0; i < std::size(kKeys); ++i)
    if (line.substr(quotes).starts_with(kKeys[i]) &&
        line.substr(std::min(kKeys[i].size() + 2 * quotes, line.size())).starts_with(':'))
      return 1U << i;
  return 0;
}

// More than one part if `---` is missing between objects. YAML would read them as one, in which the later keys win.
std::vector<std::string_view> objects_in_document(std::string_view document) {
  constexpr unsigned kAllKeys = 7;
  if (document.find("\n...") != document.npos) return {document};  // text after the end of a document is an error
  std::vector<std::string_view> parts;
  size_t begin = 0;
  unsigned seen = 0;
  for (size_t at = 0; at < document.size(); at = std::min(document.find('\n', at), document.size()) + 1) {
    const unsigned key = identifying_key(document.substr(at));
    if (key != 0 && seen == kAllKeys) {
      parts.push_back(document.substr(begin, at - begin - 1));
      begin = at;
      seen = 0;
    }
    seen |= key;
  }
  // What lacks one of the keys is no object: it only repeats a key of the one before.
  if (seen != kAllKeys && !parts.empty()) {
    begin = static_cast<size_t>(parts.back().data() - document.data());
    parts.pop_back();
  }
  parts.push_back(document.substr(begin));
  return parts;
}

// Helm also drops the white space after a document, where a tab would be a syntax error.
std::string_view without_trailing_tabs(std::string_view document) {
  const size_t end = document.find_last_not_of(" \t\r\n") + 1;
  return document.find('\t', end) == document.npos ? document : document.substr(0, end);
}

// `start`: of the template's output, for the line in an error.
Result<Json> parse_document(Rendering& rendering, const char* start, std::string_view document) {
  Heap& heap = rendering.heap;
  document = without_trailing_tabs(document);
  const auto at_its_line = [&] {
    const auto lines = static_cast<size_t>(std::count(start, document.data(), '\n'));
    return std::string(lines, '\n').append(document) + "\n";
  };
  auto object = read_yaml(heap, std::string(document) + "\n", rendering.release.documents);
  if (!object && !heap.exhausted()) object = read_yaml(heap, at_its_line());
  // Helm ignores text after "...", so the objects in it would be pruned.
  if (object && document.find("\n...") != document.npos) {
    if (!heap.work(static_cast<size_t>(document.data() - start) / 2 + document.size())) return over_budget();
    object = json::parse_yaml(at_its_line(), json::DuplicateKeys::kLastWins);
  }
  return object;
}

}  // namespace

// Helm cuts at every line that begins with "---", whatever follows in it, and drops the blanks before a document.
Result<void> read_documents(Rendering& rendering, const std::string& file, std::string_view text,
                            std::vector<Document>& out) {
  const char* const start = text.data();
  text = from_first_word(text);
  bool has_warned = false;
  for (std::string_view document : split_text(rendering.heap, text.substr(text.starts_with("---") ? 3 : 0), "\n---")) {
    document = from_first_word(document);
    if (document.empty()) continue;
    const std::vector<std::string_view> parts = objects_in_document(document);
    if (parts.size() > 1 && !std::exchange(has_warned, true))
      rendering.result.warnings.push_back(file + ": \"---\" is missing between objects; Helm would keep only the last");
    for (const std::string_view part : parts) {
      auto object = parse_document(rendering, start, part);
      if (!object) return chart_error("YAML parse error on " + file + ": " + object.error().message);
      if (object->empty()) continue;
      if (json::str(*object, "kind").empty()) return chart_error(file + ": a document is no object with a kind");
      out.push_back({std::move(*object), {}});
      if (!rendering.release.keep_texts) continue;
      if (!rendering.heap.spend(part.size())) return over_budget();
      out.back().text = std::string(without_trailing_tabs(part)) + "\n";
    }
  }
  return {};
}

}  // namespace skerry::helm
