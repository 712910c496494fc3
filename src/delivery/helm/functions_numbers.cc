// Arithmetic and counting.
#include <algorithm>
#include <charconv>
#include <cmath>

#include "delivery/helm/decimal_arithmetic.h"
#include "delivery/helm/functions.h"
#include "lib/base/decimal.h"
#include "lib/base/strings.h"

namespace skerry::helm {
namespace {

constexpr NamedType kIntList{.name = "[]int"};

// Overflow wraps around, as in Go. '<' is the least, '>' the greatest.
Result<Value> whole_arithmetic(std::span<const Value> values, char operation) {
  if (values.empty()) return Value::int64(0);
  int64_t out = to_whole(values[0]);
  for (const Value& value : values.subspan(1)) {
    const int64_t n = to_whole(value);
    if (operation == '+') __builtin_add_overflow(out, n, &out);
    else if (operation == '-') __builtin_sub_overflow(out, n, &out);
    else if (operation == '*' || (operation == '/' && n == -1)) __builtin_mul_overflow(out, n, &out);
    else if (operation == '<') out = std::min(out, n);
    else if (operation == '>') out = std::max(out, n);
    else if (n == 0) return chart_error("runtime error: integer divide by zero");
    else if (operation == '/') out /= n;
    else out = n == -1 ? 0 : out % n;
  }
  return Value::int64(out);
}

Value real_extreme(std::span<const Value> values, bool greatest) {
  double out = to_real(values[0]);
  for (const Value& value : values) out = greatest ? std::max(out, to_real(value)) : std::min(out, to_real(value));
  return Value::real(out);
}

int64_t octal_number(const std::string& text) {
  int64_t number = 0;
  const char* end = text.data() + text.size();
  return std::from_chars(text.data() + (text.starts_with('+') ? 1 : 0), end, number, 8).ptr == end ? number : 0;
}

Result<Value> rounded_to(const Call& c) {
  const double scale = parse_double("1e" + std::to_string(c.number(1))).value_or(1), scaled = scale * to_real(c[0]);
  const bool up = scaled - std::trunc(scaled) >= (c.args.size() > 2 ? to_real(c[2]) : 0.5);
  return Value::real((up ? std::ceil(scaled) : std::floor(scaled)) / scale);
}

Value counted(Heap& heap, int64_t from, int64_t to, int64_t step, bool inclusive = false) {
  Items out;
  while (step != 0 && (from == to ? inclusive : (from < to) == (step > 0)) && heap.spend(2 * sizeof(Value))) {
    out.push_back(Value::integer(from));
    if (__builtin_add_overflow(from, step, &from)) break;
  }
  return heap.list(std::move(out), &kIntList);
}

// seq [FIRST [STEP]] LAST
std::string sequence_text(const Call& c) {
  if (c.args.empty() || c.args.size() > 3) return "";
  const int64_t first = c.args.size() > 1 ? c.number(0) : 1, last = c.args.back().integer();
  const std::string text = counted(c.heap, first, last,
                                   c.args.size() == 3 ? c.number(1)
                                   : last < first     ? -1
                                                      : 1,
                                   true)
                               .text();
  return text.size() < 2 ? "" : text.substr(1, text.size() - 2);
}

constexpr Function kNumberFunctions[] = {
    {"int", "a", GIVES(Value::integer(to_whole(c[0])))},
    {"int64", "a", GIVES(to_whole(c[0]))},
    {"float64", "a", GIVES(to_real(c[0]))},
    {"atoi", "s", GIVES(Value::integer(parse_int(c.text(0)).value_or(0)))},
    {"toDecimal", "a", GIVES(octal_number(to_text(c[0])))},
    {"add", "a*", GIVES(whole_arithmetic(c.args, '+'))},
    {"add1", "a", GIVES(whole_arithmetic(Items{c[0], Value::integer(1)}, '+'))},
    {"sub", "aa", GIVES(whole_arithmetic(c.args, '-'))},
    {"mul", "aa*", GIVES(whole_arithmetic(c.args, '*'))},
    {"div", "aa", GIVES(whole_arithmetic(c.args, '/'))},
    {"mod", "aa", GIVES(whole_arithmetic(c.args, '%'))},
    {"min", "aa*", GIVES(whole_arithmetic(c.args, '<'))},
    {"max", "aa*", GIVES(whole_arithmetic(c.args, '>'))},
    {"biggest", "aa*", GIVES(whole_arithmetic(c.args, '>'))},
    {"addf", "a*", GIVES(decimal_arithmetic(c.heap, c.args, '+'))},
    {"add1f", "a", GIVES(decimal_arithmetic(c.heap, Items{c[0], Value::integer(1)}, '+'))},
    {"subf", "aa*", GIVES(decimal_arithmetic(c.heap, c.args, '-'))},
    {"mulf", "aa*", GIVES(decimal_arithmetic(c.heap, c.args, '*'))},
    {"divf", "aa*", GIVES(decimal_arithmetic(c.heap, c.args, '/'))},
    {"minf", "aa*", GIVES(real_extreme(c.args, false))},
    {"maxf", "aa*", GIVES(real_extreme(c.args, true))},
    {"ceil", "a", GIVES(std::ceil(to_real(c[0])))},
    {"floor", "a", GIVES(std::floor(to_real(c[0])))},
    {"round", "aia*", rounded_to},
    {"until", "i", GIVES(counted(c.heap, 0, c.number(0), c.number(0) < 0 ? -1 : 1))},
    {"untilStep", "iii", GIVES(counted(c.heap, c.number(0), c.number(1), c.number(2)))},
    {"seq", "i*", GIVES(sequence_text(c))},
};

}  // namespace

Functions number_functions() { return kNumberFunctions; }

}  // namespace skerry::helm
