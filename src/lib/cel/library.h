// The functions that expressions may call: every one that Kubernetes 1.36 offers, each a row of a table.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/cel/cost.h"
#include "lib/cel/evaluation.h"

namespace skerry::cel {

// The arguments, the receiver first, are of the declared kinds; none is an error.
using Implementation = Value (*)(Evaluation& e, const Value* args);

// A row: {"startsWith", "string.(string) bool", ...}. "A" and "B" stand for any type.
struct Function {
  const char* name;
  const char* signature;
  Cost cost;
  Implementation run = nullptr;  // null: an operator, which the evaluator knows (program.cc)
};

struct Overload {
  std::string name;
  bool member = false;
  std::vector<TypeRef> args;  // the receiver first
  TypeRef result;
  Cost cost = Cost::kOne;
  Implementation run = nullptr;
};

// All of that name, in the order of the tables; empty if there is none.
std::span<const Overload> overloads(std::string_view name);

// The tables.
std::span<const Function> operators();             // operators.cc
std::span<const Function> standard_functions();    // standard.cc: conversions, texts, times
std::span<const Function> string_functions();      // strings.cc
std::span<const Function> list_functions();        // lists.cc: lists, sets, optional values
std::span<const Function> network_functions();     // network.cc: url, ip, cidr
std::span<const Function> kubernetes_functions();  // kubernetes.cc: quantity, semver, format, jsonpatch
std::span<const Function> authorizer_functions();  // authorizer.cc

}  // namespace skerry::cel
