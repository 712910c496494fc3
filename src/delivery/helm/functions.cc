#include "delivery/helm/functions.h"

#include <algorithm>
#include <cerrno>
#include <cmath>

#include "lib/gotemplate/go_number.h"

namespace skerry::helm {

const Function* helm_function(std::string_view name) {
  for (Functions table :
       {chart_functions(), text_functions(), collection_functions(), encoding_functions(), number_functions(),
        pattern_functions(), time_functions(), duration_functions(), secret_functions(), certificate_functions()})
    if (const Function* found = find_function(table, name)) return found;
  if (name.starts_with("must") && name.size() > 4 && name.size() < 32 && name[4] >= 'A' && name[4] <= 'Z')
    return helm_function(static_cast<char>(name[4] | 0x20) + std::string(name.substr(5)));
  return output::go_template::builtin_function(name);
}

Error chart_error(std::string message) { return {Reason::kBadRequest, std::move(message)}; }
Error over_budget() { return chart_error("the chart takes too much time or memory"); }

bool is_empty(const Value& value) { return !value.truth(); }

std::string to_text(const Value& value) { return value.boxed().text(); }

int64_t to_whole(const Value& given) {
  const Value& value = output::go_template::underlying(given);
  if (value.is_whole() || value.kind() == Value::Kind::kBool) return value.integer();
  if (value.kind() == Value::Kind::kFloat)
    return std::fabs(value.real()) < 0x1p63 ? static_cast<int64_t>(value.real()) : INT64_MIN;
  // Go's syntax of integers, which may be followed by ".0".
  std::string text = value.string();
  std::erase(text, '_');
  const size_t first = text.starts_with('-') || text.starts_with('+') ? 1 : 0;
  if (text.size() <= first || text[first] < '0' || text[first] > '9') return 0;
  int base = 0;
  if (const int mark = text[first] == '0' ? text[first + 1] | 0x20 : 0; mark == 'b' || mark == 'o') {
    base = mark == 'b' ? 2 : 8;
    text.erase(first, 2);
  }
  char* end = nullptr;
  errno = 0;
  const int64_t number = std::strtoll(text.c_str(), &end, base);
  const std::string_view rest = end;
  return errno == 0 && (rest.empty() || (rest.starts_with(".0") && rest.find_first_not_of('0', 1) == rest.npos))
             ? number
             : 0;
}

double to_real(const Value& value) {
  if (value.is_string()) return output::go_template::parse_go_float(value.string()).value_or(0);
  return value.kind() == Value::Kind::kFloat ? value.real() : static_cast<double>(to_whole(value));
}

bool deep_equal(const Value& a, const Value& b, int depth) {
  if (a.nothing() || b.nothing()) return a.nothing() == b.nothing();
  if (a.kind() != b.kind() || a.size() != b.size()) return false;
  if (a.is_string()) return a.string() == b.string();
  if (a.kind() == Value::Kind::kFloat) return a.real() == b.real();
  if (!a.is_list() && !a.is_map()) return a.integer() == b.integer() && a.inner_type_name() == b.inner_type_name();
  auto same = [&](const Value& x, const Value& y) {
    return a.heap().descend(depth) && a.heap().work(x.string().size() / 64) && deep_equal(x, y, depth + 1);
  };
  if (a.is_list()) return std::ranges::equal(a.items(), b.items(), same);
  return std::ranges::equal(a.entries(), b.entries(), [&](const auto& x, const auto& y) {
    return a.heap().work(x.first.size() / 64) && x.first == y.first && same(x.second, y.second);
  });
}

Value named_integer(Heap& heap, const NamedType& type, const Value& number, std::string text) {
  Value out = heap.map(&type);
  out.set(output::go_template::kUnderlyingEntry, number);
  out.set("", number);
  out.set("String", Value::string(std::move(text)));
  return out;
}

Value string_list(Heap& heap, const std::vector<std::string_view>& parts) {
  Items items;
  for (std::string_view part : parts)
    if (heap.spend(64 + part.size())) items.push_back(Value::string(std::string(part)));
  return heap.list(std::move(items), &kStringList);
}

Result<Value> result_of(bool value) { return Value::boolean(value); }
Result<Value> result_of(int64_t value) { return Value::int64(value); }
Result<Value> result_of(double value) { return Value::real(value); }
Result<Value> result_of(std::string value) { return Value::string(std::move(value)); }
Result<Value> result_of(std::string_view value) { return Value::string(std::string(value)); }
Result<Value> result_of(Result<Value> value) { return value; }

}  // namespace skerry::helm
