#include "lib/cel/estimate.h"

#include <algorithm>
#include <optional>
#include <unordered_map>

#include "lib/cel/library.h"
#include "lib/cel/schema_path.h"

namespace skerry::cel {
namespace {

// How long the keys (or indexes) and values of a list or map that an expression made are.
struct Inner {
  Kind of = Kind::kList;
  Range keys, values;
};

struct Known {
  SchemaPath path;
  std::optional<Range> size;
  std::optional<Inner> entries;
};

struct Local {
  Known known;
  Range cost = Range::exactly(1);  // of each use
};

bool scalar(const Type& t) {
  if (is_optional(t)) return scalar(*t.params[0]);
  return t.kind == Kind::kBool || t.kind == Kind::kDouble || t.kind == Kind::kDuration || t.kind == Kind::kInt ||
         t.kind == Kind::kTimestamp || t.kind == Kind::kUint;
}

class Estimator {
 public:
  explicit Estimator(const Environment& environment) : environment_(environment) {}

  Range cost(const Expr& e) {
    switch (e.kind) {
      case Expr::Kind::kLiteral:
        return {};
      case Expr::Kind::kName:
        if (e.variable <= -2) {
          const Local& local = locals_[static_cast<size_t>(-2 - e.variable)];
          known_[&e].path = local.known.path;
          return local.cost;
        }
        known_[&e].path = SchemaPath().then(e.name);
        return Range::exactly(1);
      case Expr::Kind::kSelect: {
        Range out = cost(*e.args[0]);
        if (e.presence) return out;
        const Type& of = *e.args[0]->type;
        known_[&e].path = known_[e.args[0]].path.then(e.name);
        return of.kind == Kind::kMap || of.kind == Kind::kObject ? out + Range::exactly(1) : out;
      }
      case Expr::Kind::kCall:
        return call(e);
      case Expr::Kind::kList:
      case Expr::Kind::kMap:
        return collection(e);
      case Expr::Kind::kObject: {
        Range out = Range::exactly(40);
        for (const Expr* arg : e.args) out = out + cost(*arg);
        return out;
      }
      case Expr::Kind::kLoop:
        return loop(e);
      default:
        return let(e);
    }
  }

 private:
  // Returns null unless `e` names a local variable that is in scope.
  const Local* local_of(const Expr& e) const {
    if (e.kind != Expr::Kind::kName || e.variable > -2) return nullptr;
    const auto index = static_cast<size_t>(-2 - e.variable);
    return index < locals_.size() ? &locals_[index] : nullptr;
  }

  std::optional<Range> size(const Expr& e) {
    Known& known = known_[&e];
    if (known.size) return known.size;
    if (e.kind == Expr::Kind::kLiteral)
      return Range::exactly(e.literal.is(Kind::kString)  ? code_points(e.literal.text())
                            : e.literal.is(Kind::kBytes) ? e.literal.size()
                                                         : 1);
    if (e.kind == Expr::Kind::kList) return Range::exactly(e.args.size());
    if (e.kind == Expr::Kind::kMap) return Range::exactly(e.args.size() / 2);
    if (auto declared = known.path.size(environment_)) return known.size = declared;
    if (scalar(*e.type)) return Range::exactly(1);
    const Local* local = local_of(e);
    return local != nullptr ? local->known.size : std::nullopt;
  }
  std::optional<Inner> entries(const Expr& e) {
    if (const Known& known = known_[&e]; known.entries) return known.entries;
    const Local* local = local_of(e);
    return local != nullptr ? local->known.entries : std::nullopt;
  }
  static std::optional<Inner> either(const std::optional<Inner>& a, const std::optional<Inner>& b) {
    if (!a || !b) return std::nullopt;
    return Inner{a->of, a->keys.either(b->keys), a->values.either(b->values)};
  }

  Operand operand(const Expr& e) {
    Operand out;
    out.size = size(e).value_or(Range::any());
    if (e.type->kind == Kind::kList) {
      out.element_kind = e.type->params[0]->kind;
      out.element = known_[&e].path.element_size(environment_).value_or(Range::any());
    } else {
      out.element_kind = Kind::kError;  // no list: a dyn is priced as a string
      out.element = Range();
    }
    if (e.kind == Expr::Kind::kLiteral && e.literal.is(Kind::kInt)) {
      numbers_.push_back(e.literal.integer());
      out.number = &numbers_.back();
    }
    return out;
  }

  // Kubernetes' own kinds are compared at one price.
  std::optional<Range> compare_opaque(const Expr& e) {
    const Type &a = *e.args[0]->type, &b = *e.args[1]->type;
    if (a.kind != Kind::kOpaque || is_optional(a) || !same(a, b)) return std::nullopt;
    if (a.name == "kubernetes.URL") return Range{1, size(*e.args[1]).value_or(Range::exactly(1)).most}.scaled(0.1);
    return a.name == "kubernetes.NamedFormat" ? Range{1, 7} : Range::exactly(1);
  }

  static CallCost overload_cost(const Overload& o, std::vector<Operand> operands) {
    // Sorting is priced by the elements that the overload declares; distinct() declares none.
    if (o.cost == Cost::kSquare || o.cost == Cost::kSquareSecond)
      operands.back().element_kind = o.args.back()->params[0]->kind;
    CallCost out = cost_of_call(o.cost, operands);
    if (o.name == "find" || o.name == "findAll") out = {out.cost, {0, operands[0].size.most}, true};
    return out;
  }

  Range call(const Expr& e) {
    std::vector<Range> costs(e.args.size());
    Range all;
    // The order matters (SchemaPath::then): the receiver is last, and each size is fixed as soon as it is known.
    for (size_t n = 0; n < e.args.size(); ++n) {
      const size_t i = e.member ? (n + 1) % e.args.size() : n;
      costs[i] = cost(*e.args[i]);
      all = all + costs[i];
      size(*e.args[i]);
    }
    Known& mine = known_[&e];
    if (e.name == "_&&_" || e.name == "_||_") return {costs[0].least, (costs[0] + costs[1]).most};
    if (e.name == "_?_:_") {
      mine.size = size(*e.args[1]).value_or(Range::any()).either(size(*e.args[2]).value_or(Range::any()));
      mine.entries = either(entries(*e.args[1]), entries(*e.args[2]));
      return costs[0] + costs[1].either(costs[2]);
    }
    if (e.name == "dyn") {
      mine.size = size(*e.args[0]);
      mine.entries = entries(*e.args[0]);
      return all + Range::exactly(1);
    }
    if (e.name == "_?._") return all + Range::exactly(1);
    if (e.name == "_==_")
      if (auto out = compare_opaque(e)) return *out + all;
    std::vector<Operand> operands;
    for (const Expr* arg : e.args) operands.push_back(operand(*arg));
    Range own{Range::kUnbounded, 0};
    std::optional<Range> result;
    for (const Overload* o : e.overloads) {
      CallCost c = overload_cost(*o, operands);
      own = own.either(c.cost);
      if (c.sized) result = result ? result->either(c.result) : c.result;
      if (o->cost == Cost::kAppend || o->cost == Cost::kConcatenate)
        mine.entries = either(entries(*e.args[0]), entries(*e.args[1]));
    }
    if (e.name == "_[_]" && !is_optional(*e.args[0]->type)) {
      if (auto inner = entries(*e.args[0])) result = inner->values;
      mine.path = known_[e.args[0]].path.then(SchemaPath::kElements);
    }
    mine.size = result ? result : size(e);
    return own + all;
  }

  Range collection(const Expr& e) {
    bool map = e.kind == Expr::Kind::kMap;
    Range out = Range::exactly(map ? 30 : 10);
    Range start = e.args.empty() ? Range{} : Range{Range::kUnbounded, 0};
    Inner inner{map ? Kind::kMap : Kind::kList, map ? start : Range::exactly(1), start};
    for (size_t i = 0; i < e.args.size(); ++i) {
      out = out + cost(*e.args[i]);
      Range& place = map && i % 2 == 0 ? inner.keys : inner.values;
      place = place.either(size(*e.args[i]).value_or(Range::any()));
    }
    known_[&e].entries = inner;
    return out;
  }

  Range loop(const Expr& e) {
    const Expr &range = *e.args[Expr::kRange], &start = *e.args[Expr::kStart];
    Range out = cost(range);
    out = out + cost(start);
    auto inner = entries(range);
    const SchemaPath path = known_[&range].path;
    bool two = !e.names[1].empty(), map = (inner ? inner->of : range.type->kind) != Kind::kList;
    const size_t before = locals_.size();
    locals_.push_back({{known_[&start].path, size(start), entries(start)}});
    if (two || map)
      locals_.push_back({{path.then(map ? SchemaPath::kKeys : SchemaPath::kIndices),
                          inner ? std::optional(inner->keys) : std::nullopt, std::nullopt}});
    if (two || !map)
      locals_.push_back(
          {{path.then(SchemaPath::kElements), inner ? std::optional(inner->values) : std::nullopt, std::nullopt}});
    Range step = cost(*e.args[Expr::kWhile]);
    step = step + cost(*e.args[Expr::kStep]);
    locals_.resize(before + 1);
    out = out + cost(*e.args[Expr::kResult]);
    locals_.resize(before);
    Range count = size(range).value_or(Range::any());
    if (start.kind == Expr::Kind::kLiteral) {
      known_[&e].size = size(start);
    } else {
      known_[&e].size = count;
      known_[&e].entries = entries(*e.args[Expr::kStep]);
    }
    return out + count * step;
  }

  Range let(const Expr& e) {
    Range first = cost(*e.args[0]);
    Local local{{known_[e.args[0]].path, size(*e.args[0]), entries(*e.args[0])}};
    // optMap() is priced as if it looked twice for what it works on.
    bool twice = e.names[0] == "@optional";
    if (twice) local.cost = first;
    locals_.push_back(local);
    Range out = cost(*e.args[1]);
    locals_.pop_back();
    known_[&e].size = size(*e.args[1]);
    known_[&e].entries = entries(*e.args[1]);
    return twice ? out : out + first + Range::exactly(10);
  }

  const Environment& environment_;
  std::unordered_map<const Expr*, Known> known_;
  std::vector<Local> locals_;
  std::deque<int64_t> numbers_;
};

}  // namespace

Range estimate_cost(const Ast& ast, const Environment& environment) { return Estimator(environment).cost(*ast.root); }

}  // namespace skerry::cel
