// YamlSyntax: checks a stream of YAML and cuts it into documents that yaml-cpp reads correctly. Internal to the reader.
//
// yaml-cpp accepts many malformed texts, such as a quote that is never closed, and drops or misreads the rest. libyaml
// makes the check, because the parser of kubectl, Helm and kustomize is a port of it and refuses the same texts.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace skerry::json {

struct CheckedDocument {
  // Every value is in the line where the user wrote it. The scalars that yaml-cpp folds or unescapes differently than
  // kubectl does are rewritten as double-quoted scalars of one line.
  std::string text;
  int lines_before = 0;
};

class YamlSyntax {
 public:
  // `text` is UTF-8 with LF line endings, and must outlive this.
  YamlSyntax(std::string_view text, size_t max_values);
  ~YamlSyntax();
  YamlSyntax(const YamlSyntax&) = delete;
  YamlSyntax& operator=(const YamlSyntax&) = delete;

  // Returns nothing after the last document.
  Result<std::optional<CheckedDocument>> next_document();
  // The line at which the last document ended.
  int line() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

// Rewrites in place what libyaml refuses and kubectl's users write: surrogate pairs and \' in double-quoted scalars, a
// plain scalar that ends with ':' in a flow collection, "---#", and byte order marks left by concatenating files.
void rewrite_yaml_extensions(std::string& text);

}  // namespace skerry::json
