// Environment: what an expression may refer to beside the functions, and how it is checked.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/cel/type.h"

namespace skerry::cel {

inline constexpr size_t kPatternSteps = 50'000;

struct Environment {
  struct Variable {
    std::string name;
    TypeRef type;
  };
  std::vector<Variable> variables = {};  // a run gives their values in this order
  // Of what objects may be made: `Object.spec{replicas: 3}`; null for a name that is none.
  std::function<TypeRef(std::string_view name)> find_type = nullptr;
  std::string container = {};  // names are looked up in it first: "a.b"

  // What Kubernetes asks beyond the language: lists and maps of one type, and good literals for duration(), timestamp()
  // and matches().
  bool strict = true;
  // What is left of the steps (Regex::steps) that patterns in expressions may have, where many expressions are kept
  // together; null: kPatternSteps for each.
  size_t* pattern_steps = nullptr;

  // What does not fit is an error when it runs, not before. Only the language's public tests want that.
  bool unchecked = false;
  bool bindings = false;  // cel.bind(name, value, expression), which only selectors of devices have
  bool encoders = false;  // base64.encode() and base64.decode(), which Flux has and Kubernetes lacks
};

// The types Object, Object.spec, ... and JSONPatch, of which MutatingAdmissionPolicies make their changes.
TypeRef find_mutation_type(std::string_view name);

}  // namespace skerry::cel
