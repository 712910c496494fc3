// What a Go template is parsed into.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/gotemplate/go_value.h"

namespace skerry::output::go_template {

struct Node;
using NodePtr = std::unique_ptr<Node>;

struct Node {
  enum class Type {
    // parts of lists
    kList,
    kText,
    kAction,
    kIf,
    kRange,
    kWith,
    kTemplate,
    kBreak,
    kContinue,
    kEnd,
    kElse,
    // parts of commands
    kPipe,
    kCommand,
    kField,
    kChain,
    kVariable,
    kIdentifier,
    kDot,
    kNil,
    kBool,
    kNumber,
    kString,
  };
  Type type = Type::kList;
  size_t pos = 0;                      // in the text, for errors
  std::string text;                    // kText; kTemplate and kIdentifier: the name; numbers and strings: as written
  std::vector<std::string> names;      // kField, kChain (behind nodes[0]), kVariable ("$x" first)
  std::vector<std::string> declared;   // kPipe
  bool assigns = false;                // kPipe: "=" instead of ":="
  Value value;                         // kBool, kNumber, kString
  const Function* function = nullptr;  // kIdentifier
  std::vector<NodePtr> nodes;          // kList, kPipe (commands), kCommand (arguments), kChain
  NodePtr pipe, body, otherwise;       // kAction, kIf, kRange, kWith, kTemplate

  bool is_blank() const;          // kList: a definition that replaces no other
  std::string to_string() const;  // as Go writes it in error texts
};

struct Program {
  std::string name;
  std::string text;
  size_t tokens = 0;
  NodePtr root;
  std::map<std::string, NodePtr> templates;  // {{define}} and {{block}}
};

}  // namespace skerry::output::go_template
