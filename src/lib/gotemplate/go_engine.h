// Go's text/template for those who bring functions of their own: kubectl (go_template.h) and Helm's charts.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "lib/gotemplate/go_template_node.h"

namespace skerry::output::go_template {

// A text, or one {{define}} of it.
struct Template {
  std::string_view name{};
  const Program* program = nullptr;
  const Node* body = nullptr;  // null: there is none
};

// What the templates of one execution share. One thread.
struct Host {
  enum class MissingKey { kInvalid, kZero, kError };  // Go's option "missingkey"

  Host(MissingKey missing, uint64_t steps, uint64_t bytes) : missing_key(missing), heap(steps, bytes) {}
  virtual ~Host() = default;
  virtual Template find_template(const std::string& name) const = 0;

  const MissingKey missing_key;
  Heap heap;
  int depth = 0;
  bool error_has_place = false;  // so the templates that it passes on its way out add nothing
};

struct Call {
  Host& host;
  Heap& heap;
  std::span<const Value> args;
  const Value& receiver;  // of a method

  const Value& operator[](size_t i) const { return args[i]; }
  const std::string& text(size_t i) const { return args[i].string(); }
  int64_t number(size_t i) const { return args[i].integer(); }
};

struct Function {
  const char* name;
  // A letter for each parameter: any, string, int, bool, list, map. "*": any number of the last one, also none.
  const char* parameters;
  // An Error's message is what Go puts behind "error calling NAME: "; one that is Invalid is the template's own word to
  // its user. Arguments and a string that is returned are paid for; who makes much of little asks the heap before.
  Result<Value> (*call)(const Call&);
};
const Function* find_function(std::span<const Function> table, std::string_view name);
const Function* builtin_function(std::string_view name);  // Go's
const Function* kubectl_function(std::string_view name);  // these and kubectl's

struct Dialect {
  const Function* (*function)(std::string_view name);
  size_t max_bytes, max_tokens;
};
Result<Program> parse(std::string_view text, std::string_view name, const Dialect& dialect);

// Appends to `out`. Functions may call it again.
Result<void> execute(Host& host, const Template& what, const Value& data, std::string& out);

}  // namespace skerry::output::go_template
