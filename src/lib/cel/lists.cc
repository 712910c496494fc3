// Functions of lists, sets and optional values.
#include <algorithm>
#include <vector>

#include "lib/cel/library.h"
#include "lib/cel/operate.h"

namespace skerry::cel {
namespace lists {
namespace {

Value of(Evaluation& e, const Value& v) { return Value::optional(e.make<Value>(v)); }
Value none() { return Value::optional(nullptr); }

bool contains(Evaluation& e, const Value& list, const Value& element) {
  for (size_t i = 0; i < list.size(); ++i)
    if (equal(e, list.at(e, i), element)) return true;
  return false;
}
bool contains_all(Evaluation& e, const Value& list, const Value& elements) {
  for (size_t i = 0; i < elements.size(); ++i)
    if (!contains(e, list, elements.at(e, i))) return false;
  return true;
}

Value is_sorted(Evaluation& e, const Value* a) {
  for (size_t i = 1; i < a[0].size(); ++i)
    if (compare(e, a[0].at(e, i - 1), a[0].at(e, i)).value_or(0) > 0) return Value::boolean(false);
  return Value::boolean(true);
}

template <Kind kind>
Value sum(Evaluation& e, const Value* a) {
  Value out = kind == Kind::kInt      ? Value::integer(0)
              : kind == Kind::kUint   ? Value::natural(0)
              : kind == Kind::kDouble ? Value::real(0)
                                      : Value::duration(0);
  for (size_t i = 0; i < a[0].size() && !out.is_error(); ++i) out = add(e, out, a[0].at(e, i));
  return out;
}

template <int wanted>
Value extreme(Evaluation& e, const Value* a) {
  if (a[0].size() == 0) return Value::error(wanted > 0 ? "max called on empty list" : "min called on empty list");
  Value out = a[0].at(e, 0);
  for (size_t i = 1; i < a[0].size(); ++i) {
    Value v = a[0].at(e, i);
    if (compare(e, v, out) == wanted) out = v;
  }
  return out;
}

Value index_of(Evaluation& e, const Value* a) {
  for (size_t i = 0; i < a[0].size(); ++i)
    if (equal(e, a[0].at(e, i), a[1])) return Value::integer(static_cast<int64_t>(i));
  return Value::integer(-1);
}
Value last_index_of(Evaluation& e, const Value* a) {
  for (size_t i = a[0].size(); i-- > 0;)
    if (equal(e, a[0].at(e, i), a[1])) return Value::integer(static_cast<int64_t>(i));
  return Value::integer(-1);
}

Value slice(Evaluation& e, const Value* a) {
  int64_t from = a[1].integer(), to = a[2].integer(), size = static_cast<int64_t>(a[0].size());
  std::string call = "cannot slice(" + std::to_string(from) + ", " + std::to_string(to) + "), ";
  if (from < 0 || to < 0) return e.error(call + "negative indexes not supported");
  if (from > to) return e.error(call + "start index must be less than or equal to end index");
  if (size < to) return e.error(call + "list is length " + std::to_string(size));
  Value out = Value::list(e, static_cast<size_t>(to - from));
  for (int64_t i = from; i < to; ++i) out = out.append(e, a[0].at(e, static_cast<size_t>(i)));
  return out;
}

Value flatten(Evaluation& e, const Value& list, int64_t depth, Value out) {
  for (size_t i = 0; i < list.size(); ++i) {
    Value v = list.at(e, i);
    out = v.is(Kind::kList) && depth > 0 ? flatten(e, v, depth - 1, out) : out.append(e, v);
  }
  return out;
}

Value range(Evaluation& e, const Value* a) {
  if (a[0].integer() < 0)
    return e.error("lists.range: size must be non-negative, got " + std::to_string(a[0].integer()));
  Value out = Value::list(e, 0);
  for (int64_t i = 0; i < a[0].integer(); ++i) out = out.append(e, Value::integer(i));
  return out;
}

Value reverse(Evaluation& e, const Value* a) {
  Value out = Value::list(e, a[0].size());
  for (size_t i = a[0].size(); i-- > 0;) out = out.append(e, a[0].at(e, i));
  return out;
}

Value distinct(Evaluation& e, const Value* a) {
  Value out = Value::list(e, a[0].size());
  for (size_t i = 0; i < a[0].size(); ++i)
    if (Value v = a[0].at(e, i); !contains(e, out, v)) out = out.append(e, v);
  return out;
}

Value sort(Evaluation& e, const Value& list, const Value& keys) {
  std::vector<std::pair<Value, size_t>> order;
  for (size_t i = 0; i < keys.size(); ++i) order.emplace_back(keys.at(e, i), i);
  for (const auto& [key, at] : order) {
    if (key.kind() != order[0].first.kind()) return Value::error("list elements must have the same type");
    e.spend(20);
    if (!compare(e, key, key) && !key.is(Kind::kDouble)) return Value::error("list elements must be comparable");
  }
  std::stable_sort(order.begin(), order.end(),
                   [&](const auto& a, const auto& b) { return compare(e, a.first, b.first).value_or(0) < 0; });
  Value out = Value::list(e, list.size());
  for (const auto& [key, at] : order) out = out.append(e, list.at(e, at));
  return out;
}

Value unwrap(Evaluation& e, const Value* a) {
  Value out = Value::list(e, a[0].size());
  for (size_t i = 0; i < a[0].size(); ++i)
    if (Value v = a[0].at(e, i); v.is_optional() && v.inner() != nullptr) out = out.append(e, *v.inner());
  return out;
}

#define ORDERED(name, result, run)                                             \
  {name, "list<int>.() " result("int"), Cost::kTraverse, run},                 \
      {name, "list<uint>.() " result("uint"), Cost::kTraverse, run},           \
      {name, "list<double>.() " result("double"), Cost::kTraverse, run},       \
      {name, "list<bool>.() " result("bool"), Cost::kTraverse, run},           \
      {name, "list<duration>.() " result("duration"), Cost::kTraverse, run},   \
      {name, "list<timestamp>.() " result("timestamp"), Cost::kTraverse, run}, \
      {name, "list<string>.() " result("string"), Cost::kTraverse, run}, {     \
    name, "list<bytes>.() " result("bytes"), Cost::kTraverse, run              \
  }
#define TO_BOOL(type) "bool"
#define TO_SAME(type) type
#define SORTED(type)                                                                  \
  {"sort", "list<" type ">.() list<" type ">", Cost::kSquare,                         \
   [](Evaluation& e, const Value* a) { return sort(e, a[0], a[0]); }},                \
  {                                                                                   \
    "@sortByAssociatedKeys", "list<A>.(list<" type ">) list<A>", Cost::kSquareSecond, \
        [](Evaluation& e, const Value* a) { return sort(e, a[0], a[1]); }             \
  }

const Function kFunctions[] = {
    ORDERED("isSorted", TO_BOOL, is_sorted),
    ORDERED("min", TO_SAME, extreme<-1>),
    ORDERED("max", TO_SAME, extreme<1>),
    {"sum", "list<int>.() int", Cost::kTraverse, sum<Kind::kInt>},
    {"sum", "list<uint>.() uint", Cost::kTraverse, sum<Kind::kUint>},
    {"sum", "list<double>.() double", Cost::kTraverse, sum<Kind::kDouble>},
    {"sum", "list<duration>.() duration", Cost::kTraverse, sum<Kind::kDuration>},
    {"indexOf", "list<A>.(A) int", Cost::kTraverse, index_of},
    {"lastIndexOf", "list<A>.(A) int", Cost::kTraverse, last_index_of},

    {"slice", "list<A>.(int, int) list<A>", Cost::kSlice, slice},
    {"flatten", "list<list<A>>.() list<A>", Cost::kFlatten,
     [](Evaluation& e, const Value* a) { return flatten(e, a[0], 1, Value::list(e, 0)); }},
    {"flatten", "list<dyn>.(int) list<dyn>", Cost::kFlatten,
     [](Evaluation& e, const Value* a) {
       if (a[1].integer() < 0) return Value::error("level must be non-negative");
       return flatten(e, a[0], a[1].integer(), Value::list(e, 0));
     }},
    {"lists.range", "(int) list<int>", Cost::kRange, range},
    {"reverse", "list<A>.() list<A>", Cost::kWhole, reverse},
    {"distinct", "list<A>.() list<A>", Cost::kSquare, distinct},
    SORTED("int"),
    SORTED("uint"),
    SORTED("double"),
    SORTED("bool"),
    SORTED("duration"),
    SORTED("timestamp"),
    SORTED("string"),
    SORTED("bytes"),

    {"sets.contains", "(list<A>, list<A>) bool", Cost::kSets,
     [](Evaluation& e, const Value* a) { return Value::boolean(contains_all(e, a[0], a[1])); }},
    {"sets.equivalent", "(list<A>, list<A>) bool", Cost::kSetsTwice,
     [](Evaluation& e, const Value* a) {
       return Value::boolean(contains_all(e, a[0], a[1]) && contains_all(e, a[1], a[0]));
     }},
    {"sets.intersects", "(list<A>, list<A>) bool", Cost::kSets,
     [](Evaluation& e, const Value* a) {
       for (size_t i = 0; i < a[0].size(); ++i)
         if (contains(e, a[1], a[0].at(e, i))) return Value::boolean(true);
       return Value::boolean(false);
     }},

    {"optional.of", "(A) optional<A>", Cost::kOne, [](Evaluation& e, const Value* a) { return of(e, a[0]); }},
    {"optional.ofNonZeroValue", "(A) optional<A>", Cost::kOne,
     [](Evaluation& e, const Value* a) { return is_zero(a[0]) ? none() : of(e, a[0]); }},
    {"optional.none", "() optional<A>", Cost::kOne, [](Evaluation&, const Value*) { return none(); }},
    {"value", "optional<A>.() A", Cost::kOne,
     [](Evaluation&, const Value* a) {
       return a[0].inner() == nullptr ? Value::error("optional.none() dereference") : *a[0].inner();
     }},
    {"hasValue", "optional<A>.() bool", Cost::kOne,
     [](Evaluation&, const Value* a) { return Value::boolean(a[0].inner() != nullptr); }},
    {"first", "list<A>.() optional<A>", Cost::kOne,
     [](Evaluation& e, const Value* a) { return a[0].size() == 0 ? none() : of(e, a[0].at(e, 0)); }},
    {"last", "list<A>.() optional<A>", Cost::kOne,
     [](Evaluation& e, const Value* a) { return a[0].size() == 0 ? none() : of(e, a[0].at(e, a[0].size() - 1)); }},
    {"optional.unwrap", "(list<optional<A>>) list<A>", Cost::kOne, unwrap},
    {"unwrapOpt", "list<optional<A>>.() list<A>", Cost::kOne, unwrap},
};

#undef ORDERED
#undef TO_BOOL
#undef TO_SAME
#undef SORTED

}  // namespace
}  // namespace lists

std::span<const Function> list_functions() { return lists::kFunctions; }

}  // namespace skerry::cel
