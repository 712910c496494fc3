#include "lib/cel/unify.h"

namespace skerry::cel {
namespace {

constexpr size_t kMaxSteps = 2'000'000;  // types can be made that take for ever to compare

bool any(const Type& t) { return t.kind == Kind::kDyn || t.kind == Kind::kError; }

bool nullable(const Type& t) {
  return t.kind == Kind::kNull || t.kind == Kind::kObject || t.kind == Kind::kOpaque || t.kind == Kind::kTimestamp ||
         t.kind == Kind::kDuration;
}

bool says_less(const Type& a, const Type& b) {
  if (a.kind == Kind::kDyn || a.kind == Kind::kParam) return true;
  if (b.kind == Kind::kDyn || b.kind == Kind::kParam || a.kind != b.kind || a.name != b.name) return false;
  if (a.params.size() != b.params.size()) return false;
  for (size_t i = 0; i < a.params.size() && a.kind != Kind::kType; ++i)
    if (!says_less(*a.params[i], *b.params[i])) return false;
  return true;
}

}  // namespace

const TypeRef& more_general(const TypeRef& a, const TypeRef& b) {
  if (a->kind == Kind::kNull || b->kind == Kind::kNull) return a->kind == Kind::kNull ? b : a;
  return says_less(*a, *b) ? a : b;
}

TypeRef Unifier::fresh() {
  auto out = std::make_shared<Type>();
  out->kind = Kind::kParam;
  out->variable = static_cast<int>(known_.size());
  out->name = "_var" + std::to_string(out->variable);
  known_.push_back(nullptr);
  return out;
}

const TypeRef* Unifier::known(const Type& type) const {
  if (type.variable < 0) return nullptr;
  const TypeRef& out = known_[static_cast<size_t>(type.variable)];
  return out != nullptr ? &out : nullptr;
}

bool Unifier::assign_all(std::span<const TypeRef> from, std::span<const TypeRef> to) {
  if (from.size() != to.size()) return false;
  changes_.clear();
  for (size_t i = 0; i < from.size(); ++i) {
    if (assignable(from[i], to[i])) continue;
    for (; !changes_.empty(); changes_.pop_back())
      known_[static_cast<size_t>(changes_.back().first)] = changes_.back().second;
    return false;
  }
  return true;
}

bool Unifier::assignable(const TypeRef& from, const TypeRef& to) {
  if (++steps_ > kMaxSteps) return false;
  if (to->kind == Kind::kParam) {
    Answer answer = bind(from, to);
    if (answer != Answer::kNo) return answer == Answer::kYes;
  }
  if (from->kind == Kind::kParam) return bind(to, from) == Answer::kYes;
  if (any(*from) || any(*to)) return true;
  if (from->kind == Kind::kNull) return nullable(*to);
  if (to->kind == Kind::kNull) return nullable(*from);
  if (from->kind != to->kind || from->name != to->name) return false;
  if (from->kind == Kind::kType) return true;
  if (from->params.size() != to->params.size()) return false;
  for (size_t i = 0; i < from->params.size(); ++i)
    if (!assignable(from->params[i], to->params[i])) return false;
  return true;
}

// kIsOther: the parameter is known to be something else.
Unifier::Answer Unifier::bind(const TypeRef& value, const TypeRef& parameter) {
  auto set = [&](const TypeRef& to) {
    TypeRef& place = known_[static_cast<size_t>(parameter->variable)];
    changes_.emplace_back(parameter->variable, place);
    place = to;
  };
  if (same(*value, *parameter)) return Answer::kYes;
  if (const TypeRef* before = known(*parameter)) {
    TypeRef now = *before;
    if (same(*value, *now)) return Answer::kYes;
    if (!assignable(value, now)) return Answer::kIsOther;
    const TypeRef& general = more_general(value, now);
    if (!occurs(*parameter, *general)) set(general);
    return Answer::kYes;
  }
  if (occurs(*parameter, *value)) return Answer::kNo;
  set(value);
  return Answer::kYes;
}

bool Unifier::occurs(const Type& parameter, const Type& in) const {
  if (in.kind == Kind::kParam) {
    if (in.variable == parameter.variable) return true;
    const TypeRef* value = known(in);
    return value != nullptr && occurs(parameter, **value);
  }
  for (const TypeRef& p : in.params)
    if (occurs(parameter, *p)) return true;
  return false;
}

TypeRef Unifier::resolve(const TypeRef& type, bool to_dyn) const {
  if (const TypeRef* value = known(*type)) return resolve(*value, to_dyn);
  if (type->kind == Kind::kParam) return to_dyn ? simple(Kind::kDyn) : type;
  std::vector<TypeRef> params;
  bool changed = false;
  for (const TypeRef& p : type->params) {
    params.push_back(resolve(p, to_dyn));
    changed = changed || params.back() != p;
  }
  return changed ? with_params(*type, std::move(params)) : type;
}

}  // namespace skerry::cel
