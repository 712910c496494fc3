#include "delivery/rollouts/condition.h"

#include <cctype>

#include "delivery/rollouts/kinds.h"
#include "lib/base/strings.h"
#include "lib/cel/program.h"

namespace skerry::rollouts {
namespace {

constexpr size_t kLongestCondition = 2000;

// What stands in CEL for a function's "name(", for its comma and for its ")".
struct Spelling {
  std::string_view name, open, comma, close;
  bool predicate = false;  // its second argument may stand in braces
};
constexpr Spelling kSpellings[] = {
    {"len", "double(size(", ",", "))"},
    {"asFloat", "double(", ",", ")"},
    {"asInt", "double(int(", ",", "))"},
    {"isNaN", "[", ",", "].all(_v, _v != _v)"},
    {"isInf", "[", ",", "].all(_v, _v == 1.0/0.0 || _v == -1.0/0.0)"},
    {"isNil", "(dyn(", ",", ") == null)"},
    {"default", "[dyn(", "), ", "].filter(_v, _v != null)[0]"},
    {"all", "(", ").all(_it, ", ")", true},
    {"any", "(", ").exists(_it, ", ")", true},
    {"one", "(", ").exists_one(_it, ", ")", true},
    {"none", "(!(", ").exists(_it, ", "))", true},
    {"filter", "(", ").filter(_it, ", ")", true},
    {"map", "(", ").map(_it, ", ")", true},
};
constexpr std::pair<std::string_view, std::string_view> kWords[] = {
    {"and", "&&"}, {"or", "||"}, {"not", "!"}, {"nil", "null"}, {"#", "_it"}};

bool in_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool in_number(char c) { return c >= '0' && c <= '9'; }

// A text in quotes, a number, a word, or one sign.
std::string_view first_token(std::string_view text) {
  size_t end = 1;
  if (text[0] == '"' || text[0] == '\'') {
    while (end < text.size() && text[end] != text[0]) end += text[end] == '\\' ? 2 : 1;
    return text.substr(0, end + 1);
  }
  const bool number = in_number(text[0]) || (text[0] == '.' && text.size() > 1 && in_number(text[1]));
  for (; (number || in_word(text[0])) && end < text.size(); ++end) {
    const bool exponent = (text[end] == '-' || text[end] == '+') && (text[end - 1] == 'e' || text[end - 1] == 'E');
    if (!in_word(text[end]) && !(number && (text[end] == '.' || exponent))) break;
  }
  return text.substr(0, end);
}

std::string as_cel(std::string_view text) {
  std::string cel;
  std::vector<Spelling> open;  // brackets
  while (!text.empty()) {
    std::string_view token = first_token(text);
    text.remove_prefix(token.size());
    const bool member = cel.ends_with('.');
    const auto* call = std::ranges::find(kSpellings, token, &Spelling::name);
    if (call != std::end(kSpellings) && !member && text.starts_with('(')) {
      text.remove_prefix(1);
      cel += open.emplace_back(*call).open;
    } else if (token == "(" || (token == "{" && !open.empty() && open.back().predicate)) {
      cel += open.emplace_back(Spelling{"", "(", ",", ")"}).open;
    } else if (token == "[" || token == "{") {
      cel += open.emplace_back(Spelling{"", token, ",", token == "[" ? "]" : "}"}).open;
    } else if (!open.empty() && token == ",") {
      cel += open.back().comma;
    } else if (!open.empty() && (token == ")" || token == "]" || token == "}")) {
      cel += open.back().close;
      open.pop_back();
    } else if (std::ranges::all_of(token, in_number)) {
      cel.append("dyn(").append(token).append(".0)");
    } else {
      for (const auto& [word, means] : kWords)
        if (token == word && !member) token = means;
      cel += token;
    }
  }
  return cel;
}

Result<cel::Program> compile_condition(std::string_view condition) {
  if (condition.size() > kLongestCondition) return invalid("a condition is longer than 2000 characters");
  auto program = cel::Program::compile(as_cel(condition),
                                       {.variables = {{"result", cel::simple(cel::Kind::kDyn)}}, .strict = false});
  if (program) return program;
  const std::string& why = program.error().message;
  return invalid("condition " + in_quotes(condition) + ": " + why.substr(0, why.find('\n')));
}

void make_floating(Json& value) {
  if (value.is_number_integer()) value = value.get<double>();
  if (value.is_structured())
    for (Json& member : value) make_floating(member);
}

}  // namespace

Status check_condition(std::string_view condition) {
  TRY(compile_condition(condition));
  return {};
}

Result<bool> holds(std::string_view condition, Json result) {
  const cel::Program program = TRY(compile_condition(condition));
  make_floating(result);
  cel::Evaluation evaluation({.cost = 100'000, .steps = 1'000'000, .memory = 1 << 20});
  evaluation.allow_nan_comparisons();
  const cel::Value variable = cel::Value::json(evaluation, result, nullptr);
  const cel::Value value = program.run(evaluation, {&variable, 1});
  if (value.is(cel::Kind::kBool)) return value.is_true();
  return invalid("condition " + in_quotes(condition) + ": " +
                 std::string(value.is_error() ? value.text() : "neither true nor false"));
}

}  // namespace skerry::rollouts
