// The macros: calls whose arguments are not evaluated but built into a loop.
#include "lib/cel/parser.h"

namespace skerry::cel {
namespace {

const std::string kAccumulator = "@result";  // no expression can write that name

class Macros {
 public:
  Macros(Ast& ast, Problems& problems, const std::vector<Expr*>& args, uint32_t offset)
      : ast_(ast), problems_(problems), args_(args), offset_(offset) {}

  Expr* run(const std::string& name, bool member) {
    size_t n = args_.size() - (member ? 1 : 0);
    if (!member) return name == "has" && n == 1 ? has() : nullptr;
    bool one = name == "exists_one" || name == "existsOne";
    if (name == "all" || name == "exists" || one) {
      if (n == 2 || n == 3) return quantifier(name == "all", one, n - 1);
    } else if (name == "map" || name == "filter") {
      if (n == 2 || (n == 3 && name == "map")) return collect(name == "filter", 1);
    } else if (name == "transformList") {
      if (n == 3 || n == 4) return collect(false, 2);
    } else if (name == "transformMap" || name == "transformMapEntry") {
      if (n == 3 || n == 4) return make_map(name == "transformMapEntry");
    } else if (name == "optMap" || name == "optFlatMap") {
      if (n == 2) return in_optional(name);
    } else if (name == "sortBy" && n == 2) {
      return sort_by();
    } else if (name == "bind" && n == 3 && ast_.bindings && args_[0]->kind == Expr::Kind::kName &&
               args_[0]->name == "cel") {
      if (args_[1]->kind != Expr::Kind::kName)
        return fail(args_[1], "cel.bind() variable names must be simple identifiers");
      return let(args_[1]->name, args_[2], args_[3]);
    }
    return nullptr;
  }

 private:
  Expr* call(const char* name, std::vector<Expr*> args, bool member = false) {
    Expr* out = ast_.add(Expr::Kind::kCall, offset_, name, std::move(args));
    out->member = member;
    return out;
  }
  Expr* name(const std::string& text) { return ast_.add(Expr::Kind::kName, offset_, text); }
  Expr* so_far() { return name(kAccumulator); }
  Expr* list(std::vector<Expr*> elements) {
    Expr* out = ast_.add(Expr::Kind::kList, offset_, "", std::move(elements));
    out->optional.assign(out->args.size(), false);
    return out;
  }
  Expr* literal(Value value) { return ast_.literal(value, offset_); }
  Expr* fail(const Expr* where, const char* what) {
    problems_.add(where->offset, what);
    return literal(Value());
  }

  // The loop over the receiver, with the first `variables` arguments as its variables.
  Expr* loop(size_t variables, Expr* start, Expr* condition, Expr* step, Expr* result, const char* no_name) {
    std::vector<std::string> names;
    for (size_t i = 1; i <= variables; ++i) {
      if (args_[i]->kind != Expr::Kind::kName || args_[i]->name.starts_with('.')) return fail(args_[i], no_name);
      if (args_[i]->name == "__result__") return fail(args_[i], "iteration variable overwrites accumulator variable");
      names.push_back(args_[i]->name);
    }
    if (variables == 2 && names[0] == names[1]) {
      problems_.add(args_[2]->offset, "duplicate variable name: " + names[0]);
      return literal(Value());
    }
    names.resize(2);
    names.push_back(kAccumulator);
    Expr* out = ast_.add(Expr::Kind::kLoop, offset_, "", {args_[0], start, condition, step, result});
    out->names = std::move(names);
    return out;
  }

  Expr* has() {
    Expr* of = args_[0];
    if (of->kind != Expr::Kind::kSelect || of->presence) return fail(of, "invalid argument to has() macro");
    Expr* out = ast_.add(Expr::Kind::kSelect, offset_, of->name, of->args);
    out->presence = true;
    return out;
  }

  Expr* quantifier(bool all, bool one, size_t variables) {
    Expr* test = args_.back();
    const char* no_name = "argument must be a simple name";
    if (one) {
      Expr* more = call("_+_", {so_far(), literal(Value::integer(1))});
      return loop(variables, literal(Value::integer(0)), literal(Value::boolean(true)),
                  call("_?_:_", {test, more, so_far()}), call("_==_", {so_far(), literal(Value::integer(1))}), no_name);
    }
    Expr* undecided = call("@not_strictly_false", {all ? so_far() : call("!_", {so_far()})});
    return loop(variables, literal(Value::boolean(all)), undecided, call(all ? "_&&_" : "_||_", {so_far(), test}),
                so_far(), no_name);
  }

  Expr* collect(bool filter, size_t variables) {
    bool chosen = filter || args_.size() == variables + 3;
    Expr* element = filter ? args_[1] : args_.back();
    Expr* step = call("_+_", {so_far(), list({element})});
    if (chosen) step = call("_?_:_", {filter ? args_[2] : args_[variables + 1], step, so_far()});
    return loop(variables, list({}), literal(Value::boolean(true)), step, so_far(),
                variables == 1 ? "argument is not an identifier" : "argument must be a simple name");
  }

  Expr* make_map(bool entries) {
    std::vector<Expr*> insert{so_far()};
    if (!entries) insert.push_back(args_[1]);
    insert.push_back(args_.back());
    Expr* step = call("cel.@mapInsert", std::move(insert));
    if (args_.size() == 5) step = call("_?_:_", {args_[3], step, so_far()});
    return loop(2, ast_.add(Expr::Kind::kMap, offset_), literal(Value::boolean(true)), step, so_far(),
                "argument must be a simple name");
  }

  Expr* let(const std::string& variable, Expr* value, Expr* in) {
    Expr* out = ast_.add(Expr::Kind::kLet, offset_, "", {value, in});
    out->names = {variable};
    return out;
  }

  Expr* in_optional(const std::string& macro) {
    if (args_[1]->kind != Expr::Kind::kName) {
      problems_.add(args_[1]->offset, macro + "() variable name must be a simple identifier");
      return literal(Value());
    }
    std::string target = "@optional";
    Expr* body = let(args_[1]->name, call("value", {name(target)}, true), args_[2]);
    if (macro == "optMap") body = call("optional.of", {body});
    return let(target, args_[0],
               call("_?_:_", {call("hasValue", {name(target)}, true), body, call("optional.none", {})}));
  }

  Expr* sort_by() {
    std::string input = "@sorted";
    std::vector<Expr*> args{name(input), args_[1], args_[2]};
    Expr* keys = Macros(ast_, problems_, args, offset_).collect(false, 1);
    return let(input, args_[0], call("@sortByAssociatedKeys", {name(input), keys}, true));
  }

  Ast& ast_;
  Problems& problems_;
  const std::vector<Expr*>& args_;
  const uint32_t offset_;
};

}  // namespace

Expr* expand_macro(Ast& ast, Problems& problems, const std::string& name, bool member, const std::vector<Expr*>& args,
                   uint32_t offset) {
  return Macros(ast, problems, args, offset).run(name, member);
}

}  // namespace skerry::cel
