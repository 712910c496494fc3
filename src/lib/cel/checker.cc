#include "lib/cel/checker.h"

#include <algorithm>
#include <array>

#include "lib/cel/library.h"
#include "lib/cel/operate.h"
#include "lib/cel/unify.h"

namespace skerry::cel {
namespace {

class Checker {
 public:
  Checker(const Environment& environment, Problems& problems) : environment_(environment), problems_(problems) {}

  size_t run(Ast& ast) {
    check(*ast.root);
    for (Expr& e : ast.nodes)
      if (e.type != nullptr) e.type = unifier_.resolve(e.type, true);
    if (environment_.strict && !problems_.any()) check_literals(*ast.root, false);
    return slots_;
  }

 private:
  struct Local {
    std::string name;
    TypeRef type;
  };

  void problem(const Expr& at, const std::string& what) {
    if (!environment_.unchecked) problems_.add(at.offset, what);
  }
  static void replace_with_error(Expr& at, Value error) {
    at.kind = Expr::Kind::kLiteral;
    at.args.clear();
    at.literal = error;
  }
  void undeclared(Expr& at, const std::string& name) {
    at.type = simple(Kind::kError);
    if (environment_.unchecked) return replace_with_error(at, Value::error("undeclared reference"));
    problems_.add(at.offset, "undeclared reference to '" + name + "' (in container '" + environment_.container + "')");
  }
  void mismatch(const Expr& at, const TypeRef& wanted, const TypeRef& found) {
    problem(at, "expected type '" + to_string(*wanted) + "' but found '" + to_string(*found) + "'");
  }

  void check(Expr& e) {
    switch (e.kind) {
      case Expr::Kind::kLiteral:
        e.type = simple(e.literal.kind());
        return;
      case Expr::Kind::kName:
        if (!resolve(e, e.name)) undeclared(e, e.name);
        return;
      case Expr::Kind::kSelect: {
        std::string name = e.presence ? "" : path(e);
        if (!name.empty() && resolve(e, name)) return;
        check(*e.args[0]);
        e.type = field(e, *e.args[0], e.name, false);
        if (e.presence) e.type = simple(Kind::kBool);
        return;
      }
      case Expr::Kind::kCall:
        return check_call(e);
      case Expr::Kind::kList:
      case Expr::Kind::kMap:
        return check_collection(e);
      case Expr::Kind::kObject:
        return check_object(e);
      case Expr::Kind::kLoop:
        return check_loop(e);
      case Expr::Kind::kLet: {
        check(*e.args[0]);
        enter(e, e.names[0], e.args[0]->type);
        check(*e.args[1]);
        locals_.pop_back();
        e.type = e.args[1]->type;
      }
    }
  }

  // "a.b.c", if it is names all the way.
  static std::string path(const Expr& e) {
    if (e.kind == Expr::Kind::kName) return e.name;
    if (e.kind != Expr::Kind::kSelect || e.presence) return "";
    std::string before = path(*e.args[0]);
    return before.empty() ? "" : before + "." + e.name;
  }

  // In "a.b" the name x may be a.b.x, a.x or x; .x is only x.
  template <class Try>
  bool candidates(std::string_view name, Try attempt) const {
    if (name.starts_with('.')) return attempt(std::string(name.substr(1)));
    std::string in = environment_.container;
    while (!in.empty()) {
      if (attempt(in + "." + std::string(name))) return true;
      size_t dot = in.rfind('.');
      in.resize(dot == std::string::npos ? 0 : dot);
    }
    return attempt(std::string(name));
  }

  bool resolve(Expr& e, const std::string& name) {
    auto become = [&](int variable, const TypeRef& type) {
      e.kind = Expr::Kind::kName;
      e.args.clear();
      e.variable = variable;
      e.type = type;
      return true;
    };
    std::string first = name.substr(0, name.find('.', 1));
    for (size_t i = locals_.size(); i-- > 0;)
      if (locals_[i].name == first) return first == name && become(-2 - static_cast<int>(i), locals_[i].type);
    return candidates(name, [&](const std::string& candidate) {
      const auto& all = environment_.variables;
      for (size_t i = 0; i < all.size(); ++i)
        if (all[i].name == candidate) {
          e.name = candidate;
          return become(static_cast<int>(i), all[i].type);
        }
      TypeRef type = named_type(candidate);
      if (type == nullptr && environment_.find_type) type = environment_.find_type(candidate);
      if (type == nullptr) return false;
      e.named = type;
      return become(-1, type_of(type));
    });
  }

  TypeRef field(const Expr& at, const Expr& operand, const std::string& name, bool optional) {
    TypeRef of = unifier_.resolve(operand.type), out = simple(Kind::kDyn);
    if (is_optional(*of)) of = of->params[0], optional = true;
    if (of->kind == Kind::kMap) {
      out = of->params[1];
    } else if (of->kind == Kind::kObject) {
      const Type::Field* found = of->field(name);
      if (found != nullptr) out = found->type;
      else if (!of->any_field) problem(at, "undefined field '" + name + "'");
    } else if (of->kind == Kind::kParam) {
      unifier_.assign(out, of);
    } else if (of->kind != Kind::kDyn && of->kind != Kind::kError) {
      problem(at, "type '" + to_string(*of) + "' does not support field selection");
    }
    return optional ? optional_of(out) : out;
  }

  void check_call(Expr& e) {
    if (e.name == "_?._") {
      check(*e.args[0]);
      e.args[1]->type = simple(Kind::kString);
      e.type = field(e, *e.args[0], std::string(e.args[1]->literal.text()), true);
      return;
    }
    if (e.member) {  // a.b.c(x) may be the function a.b.c
      std::string prefix = path(*e.args[0]);
      if (!prefix.empty() && find_function(prefix + "." + e.name, e)) {
        e.args.erase(e.args.begin());
        e.member = false;
        for (Expr* arg : e.args) check(*arg);
        return find_overload(e);
      }
    }
    for (Expr* arg : e.args) check(*arg);
    if (find_function(e.name, e)) find_overload(e);
    else undeclared(e, e.name);
  }

  bool find_function(const std::string& name, Expr& e) const {
    return candidates(name, [&](const std::string& candidate) {
      if (overloads(candidate).empty() || (candidate.starts_with("base64.") && !environment_.encoders)) return false;
      e.name = candidate;
      return true;
    });
  }

  void find_overload(Expr& e) {
    std::vector<TypeRef> types;
    for (const Expr* arg : e.args) types.push_back(arg->type);
    if (e.name == "_&&_" || e.name == "_||_") {
      for (size_t i = 0; i < 2; ++i)
        if (!unifier_.assign(types[i], simple(Kind::kBool)))
          mismatch(*e.args[i], simple(Kind::kBool), unifier_.resolve(types[i]));
      e.overloads = {&overloads(e.name)[0]};
      e.type = simple(Kind::kBool);
      return;
    }
    bool arity_matches = false;
    for (const Overload& o : overloads(e.name)) {
      if (o.member != e.member || o.args.size() != types.size()) continue;
      arity_matches = true;
      std::array<TypeRef, 26> letters;
      std::vector<TypeRef> wanted;
      for (const TypeRef& arg : o.args) wanted.push_back(instance(arg, letters));
      if (!unifier_.assign_all(types, wanted)) continue;
      e.overloads.push_back(&o);
      TypeRef result = unifier_.resolve(instance(o.result, letters));
      if (e.type == nullptr) e.type = result;
      else if (!is_dyn(*e.type) && !same(*result, *e.type)) e.type = simple(Kind::kDyn);
    }
    if (e.type != nullptr) return;
    std::string signature = e.member ? "" : "(";
    for (size_t i = 0; i < types.size(); ++i) {
      signature += to_string(*unifier_.resolve(types[i], true));
      if (i == 0 && e.member) signature += ".(";
      else if (i + 1 < types.size()) signature += ", ";
    }
    problem(e, "found no matching overload for '" + e.name + "' applied to '" + signature + ")'");
    e.type = simple(environment_.unchecked ? Kind::kDyn : Kind::kError);
    // Later steps take the number of arguments for granted.
    if (environment_.unchecked && !arity_matches) replace_with_error(e, no_overload());
  }

  // With new parameters for "A" and "B".
  TypeRef instance(const TypeRef& type, std::array<TypeRef, 26>& letters) {
    if (type->kind == Kind::kParam) {
      TypeRef& letter = letters[static_cast<size_t>(type->name[0] - 'A') % 26];
      if (letter == nullptr) letter = unifier_.fresh();
      return letter;
    }
    if (type->params.empty()) return type;
    std::vector<TypeRef> params;
    for (const TypeRef& p : type->params) params.push_back(instance(p, letters));
    return with_params(*type, std::move(params));
  }

  // The type of an element, without the optional that "?" takes off.
  TypeRef element(const Expr& e, bool optional) {
    TypeRef type = e.type;
    if (!optional) return type;
    TypeRef resolved = unifier_.resolve(type);
    if (is_optional(*resolved)) return resolved->params[0];
    if (!is_dyn(*resolved)) mismatch(e, optional_of(resolved), resolved);
    return type;
  }

  void check_collection(Expr& e) {
    TypeRef all[2];  // of keys and values; of a list only values
    size_t width = e.kind == Expr::Kind::kMap ? 2 : 1;
    for (size_t i = 0; i < e.args.size(); ++i) {
      check(*e.args[i]);
      bool value = i % width == width - 1;
      TypeRef type = element(*e.args[i], value && e.optional[i / width]);
      TypeRef& so_far = all[value ? 1 : 0];
      if (so_far == nullptr) so_far = type;
      else so_far = unifier_.assign(so_far, type) ? more_general(so_far, type) : simple(Kind::kDyn);
    }
    for (TypeRef& type : all)
      if (type == nullptr) type = unifier_.fresh();
    e.type = width == 2 ? map_of(all[0], all[1]) : list_of(all[1]);
  }

  void check_object(Expr& e) {
    bool found = candidates(e.name, [&](const std::string& name) {
      e.named = environment_.find_type ? environment_.find_type(name) : nullptr;
      return e.named != nullptr;
    });
    if (!found) return undeclared(e, e.name);
    e.type = e.named;
    for (size_t i = 0; i < e.args.size(); ++i) {
      check(*e.args[i]);
      const Type::Field* field = e.named->field(e.names[i]);
      TypeRef type = element(*e.args[i], e.optional[i]);
      if (field == nullptr && !e.named->any_field) problem(*e.args[i], "undefined field '" + e.names[i] + "'");
      if (field == nullptr || unifier_.assign(field->type, type)) continue;
      problem(*e.args[i], "expected type of field '" + e.names[i] + "' is '" + to_string(*field->type) +
                              "' but provided type is '" + to_string(*unifier_.resolve(type, true)) + "'");
    }
  }

  void enter(Expr& e, const std::string& name, TypeRef type) {
    if (e.variable < 0) e.variable = static_cast<int>(locals_.size());
    locals_.push_back({name, std::move(type)});
    slots_ = std::max(slots_, locals_.size());
  }

  void check_loop(Expr& e) {
    check(*e.args[Expr::kRange]);
    check(*e.args[Expr::kStart]);
    TypeRef range = unifier_.resolve(e.args[Expr::kRange]->type), first = simple(Kind::kDyn), second = first;
    bool two = !e.names[1].empty();
    if (range->kind == Kind::kList) {
      first = two ? simple(Kind::kInt) : range->params[0];
      second = range->params[0];
    } else if (range->kind == Kind::kMap) {
      first = range->params[0];
      second = range->params[1];
    } else if (range->kind == Kind::kDyn || range->kind == Kind::kError || range->kind == Kind::kParam) {
      unifier_.assign(first, range);
    } else {
      problem(*e.args[Expr::kRange], "expression of type '" + to_string(*range) +
                                         "' cannot be range of a comprehension (must be list, map, or dynamic)");
      first = second = simple(Kind::kError);
    }
    TypeRef result = e.args[Expr::kStart]->type;
    size_t before = locals_.size();
    enter(e, e.names[2], result);
    enter(e, e.names[0], first);
    if (two) enter(e, e.names[1], second);
    check(*e.args[Expr::kWhile]);
    check(*e.args[Expr::kStep]);
    const Expr& step = *e.args[Expr::kStep];
    if (!unifier_.assign(result, step.type)) mismatch(step, unifier_.resolve(result), unifier_.resolve(step.type));
    locals_.resize(before + 1);
    check(*e.args[Expr::kResult]);
    locals_.resize(before);
    e.type = unifier_.resolve(e.args[Expr::kResult]->type);
  }

  // Is it one, and do all together stay within their bound?
  bool count_pattern(std::string_view text) {
    size_t& left = environment_.pattern_steps != nullptr ? *environment_.pattern_steps : pattern_steps_;
    if (left == 0) return false;
    auto regex = Regex::compile(text);
    if (!regex) return false;
    bool fits = regex->size() <= left;
    left = fits ? left - regex->size() : 0;
    return fits;
  }

  // The types are known here. Arguments of format() may be mixed.
  void check_literals(const Expr& e, bool in_format) {
    in_format = in_format || (e.kind == Expr::Kind::kCall && e.name == "format");
    for (const Expr* arg : e.args) check_literals(*arg, in_format);
    if ((e.kind == Expr::Kind::kList || e.kind == Expr::Kind::kMap) && !in_format) {
      size_t width = e.kind == Expr::Kind::kMap ? 2 : 1;
      for (size_t i = width; i < e.args.size(); ++i) {
        bool value = i % width == width - 1;
        auto type = [&](size_t at) {
          const TypeRef& t = e.args[at]->type;
          return value && e.optional[at / width] && is_optional(*t) ? t->params[0] : t;
        };
        if (same(*type(i % width), *type(i))) continue;
        mismatch(*e.args[i], type(i % width), type(i));
        if (width == 1) break;
      }
    }
    if (e.kind != Expr::Kind::kCall || e.args.empty()) return;
    bool pattern = e.name == "matches" || e.name == "find" || e.name == "findAll";
    if (!pattern && e.name != "duration" && e.name != "timestamp") return;
    const Expr& literal = *e.args[pattern ? 1 : 0];
    if (literal.kind != Expr::Kind::kLiteral || !literal.literal.is(Kind::kString)) return;
    bool bad =
        pattern ? !count_pattern(literal.literal.text()) : e.overloads[0]->run(literals_, &literal.literal).is_error();
    if (bad) problem(literal, "invalid " + e.name + " argument");
  }

  const Environment& environment_;
  Problems& problems_;
  Unifier unifier_;
  Evaluation literals_;
  size_t pattern_steps_ = kPatternSteps;
  std::vector<Local> locals_;
  size_t slots_ = 0;
};

}  // namespace

CheckedAst check(Ast& ast, const Environment& environment, Problems& problems) {
  return {Checker(environment, problems).run(ast)};
}

TypeRef find_mutation_type(std::string_view name) {
  static const TypeRef text = simple(Kind::kString);
  static const TypeRef patch = object(
      "JSONPatch",
      {{"op", "op", text}, {"from", "from", text}, {"path", "path", text}, {"value", "value", simple(Kind::kDyn)}});
  if (name == "JSONPatch") return patch;
  if (name != "Object" && !name.starts_with("Object.")) return nullptr;
  auto out = std::make_shared<Type>();
  out->kind = Kind::kObject;
  out->name = name;
  out->any_field = true;
  return out;
}

}  // namespace skerry::cel
