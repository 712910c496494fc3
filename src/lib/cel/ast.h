// The tree of an expression: the parser makes it, the checker writes types into it, and the compiler reads it.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "lib/cel/type.h"
#include "lib/cel/value.h"

namespace skerry::cel {

struct Overload;

struct Expr {
  enum class Kind : uint8_t {
    kLiteral,
    kName,
    kSelect,  // args[0].name; `presence`: has(args[0].name)
    kCall,    // name(args), or args[0].name(rest): `member`. Operators are calls: "_+_"
    kList,
    kMap,     // key, value, key, value
    kObject,  // name{fields: args}
    kLoop,    // over args[kRange]; what the macros become
    kLet      // names[0] = args[0] in args[1]
  };
  enum Loop { kRange, kStart, kWhile, kStep, kResult };  // args of a kLoop; names: element, second or "", accumulator

  Kind kind = Kind::kLiteral;
  bool member = false;
  bool presence = false;
  uint32_t offset = 0;  // in the source: where messages point to
  uint32_t depth = 1;
  std::string name;
  Value literal;
  std::vector<Expr*> args;
  std::vector<bool> optional;      // which elements or entries are written with "?"
  std::vector<std::string> names;  // fields of an object, variables of a loop

  // By the checker:
  TypeRef type;
  std::vector<const Overload*> overloads;  // that may be meant
  int variable = -1;                       // a kName: which of the environment's
  TypeRef named;                           // a kName that is a type; a kObject's type
};

struct Ast {
  std::string source;
  std::deque<Expr> nodes;
  std::deque<std::string> texts;  // of literals
  Expr* root = nullptr;
  bool bindings = false;  // Environment::bindings

  Expr* add(Expr::Kind kind, uint32_t offset, std::string name = "", std::vector<Expr*> args = {});
  Expr* literal(Value value, uint32_t offset);
};

// What is wrong with an expression, in cel-go's form:
//   ERROR: <input>:1:6: undeclared reference to 'x' (in container '')
//    | 1 + x
//    | ....^
class Problems {
 public:
  explicit Problems(std::string_view source) : source_(source) {}
  static constexpr uint32_t kNowhere = UINT32_MAX;
  void add(uint32_t offset, std::string message);
  bool any() const { return !all_.empty(); }
  std::string text() const;

 private:
  struct Problem {
    uint32_t offset;
    std::string message;
  };
  std::string_view source_;
  std::vector<Problem> all_;
};

}  // namespace skerry::cel
