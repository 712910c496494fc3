// Unifier: finds out what the parameters of types stand for: given [1], size(list(A)) makes A an int.
#pragma once

#include <span>
#include <vector>

#include "lib/cel/type.h"

namespace skerry::cel {

class Unifier {
 public:
  TypeRef fresh();  // a parameter that nothing is known of
  // May a value of type `from` stand where `to` is wanted? What that says of parameters is kept, if it may.
  bool assign(const TypeRef& from, const TypeRef& to) { return assign_all({&from, 1}, {&to, 1}); }
  bool assign_all(std::span<const TypeRef> from, std::span<const TypeRef> to);
  // With all that is known put in; `to_dyn`: what is not known is dyn.
  TypeRef resolve(const TypeRef& type, bool to_dyn = false) const;

 private:
  bool assignable(const TypeRef& from, const TypeRef& to);
  enum class Answer { kYes, kNo, kIsOther };
  Answer bind(const TypeRef& value, const TypeRef& parameter);
  bool occurs(const Type& parameter, const Type& in) const;
  const TypeRef* known(const Type& type) const;

  std::vector<TypeRef> known_;                    // by number of the parameter; null: nothing
  std::vector<std::pair<int, TypeRef>> changes_;  // what was known before
  size_t steps_ = 0;
};

// Of two types that unify, the one that says less.
const TypeRef& more_general(const TypeRef& a, const TypeRef& b);

}  // namespace skerry::cel
