// Program: an expression that was checked and made ready to run, as often and by as many threads as wanted.
//
//   auto program = Program::compile("self.replicas <= self.maxReplicas", {{{"self", type}}});
//   Evaluation evaluation;
//   Value self = Value::json(evaluation, object, type.get());
//   Value result = program->run(evaluation, {&self, 1});
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "lib/base/result.h"
#include "lib/cel/cost.h"
#include "lib/cel/environment.h"
#include "lib/cel/evaluation.h"

namespace skerry::cel {

class Program {
 public:
  // BadRequest with cel-go's words, one or more lines for each fault.
  static Result<Program> compile(std::string_view expression, const Environment& environment);

  const Type& type() const;
  Range estimated_cost() const;
  bool uses(size_t variable) const;

  // What the expression is worth, or an error. It lives as long as the evaluation, the program and the objects.
  // One value for each variable of the environment; those that are not used may be missing at the end.
  Value run(Evaluation& evaluation, std::span<const Value> variables) const;

 private:
  struct Code;
  class Compiler;
  class Runner;
  explicit Program(std::shared_ptr<const Code> code) : code_(std::move(code)) {}
  std::shared_ptr<const Code> code_;
};

}  // namespace skerry::cel
