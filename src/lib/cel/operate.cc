#include "lib/cel/operate.h"

#include <algorithm>
#include <type_traits>

#include "lib/cel/time.h"

namespace skerry::cel {
namespace {

bool both(const Value& a, const Value& b, Kind kind) { return a.is(kind) && b.is(kind); }

template <class T>
Value checked(bool (*operation)(T, T, T*), T a, T b, Value (*make)(std::type_identity_t<T>), const char* overflow) {
  T out;
  return operation(a, b, &out) ? Value::error(overflow) : make(out);
}
constexpr const char *kInt = "integer overflow", *kUint = "unsigned integer overflow", *kDuration = "duration overflow";

template <class T>
bool add_fails(T a, T b, T* out) {
  return __builtin_add_overflow(a, b, out);
}
template <class T>
bool subtract_fails(T a, T b, T* out) {
  return __builtin_sub_overflow(a, b, out);
}
template <class T>
bool multiply_fails(T a, T b, T* out) {
  return __builtin_mul_overflow(a, b, out);
}

// A timestamp moved by a duration, forwards or backwards.
Value moved(const Value& time, int64_t nanoseconds, int64_t sign) {
  constexpr int64_t kSecond = 1'000'000'000;
  int64_t seconds = time.integer() + sign * (nanoseconds / kSecond);
  int64_t rest = static_cast<int64_t>(time.nanoseconds()) + sign * (nanoseconds % kSecond);
  if (rest < 0) rest += kSecond, --seconds;
  if (rest >= kSecond) rest -= kSecond, ++seconds;
  if (seconds < kFirstSecond || seconds > kLastSecond) return Value::error("timestamp overflow");
  return Value::timestamp(seconds, static_cast<uint32_t>(rest));
}

std::string_view joined(Evaluation& e, std::string_view a, std::string_view b) {
  size_t size = a.size() + b.size();
  e.spend(size / 8);
  char* out = static_cast<char*>(e.allocate(size));
  std::copy(b.begin(), b.end(), std::copy(a.begin(), a.end(), out));
  return {out, size};
}

bool has_keys(Evaluation& e, const Value& a, const Value& b, const std::vector<std::string>& keys) {
  return std::all_of(keys.begin(), keys.end(), [&](const std::string& key) {
    auto x = a.field(e, key), y = b.field(e, key);
    return x.has_value() == y.has_value() && (!x || equal(e, *x, *y));
  });
}

// Lists that are sets or maps in the API stay so: what is in both is there once, at its old place.
Value merged(Evaluation& e, const Value& a, const Value& b, const Type& type) {
  Value out = Value::list(e, a.size() + b.size());
  std::vector<bool> used(b.size());
  for (size_t i = 0; i < a.size(); ++i) {
    Value element = a.at(e, i);
    for (size_t j = 0; j < b.size(); ++j) {
      Value other = b.at(e, j);
      bool same = type.merge == Merge::kSet ? equal(e, element, other) : has_keys(e, element, other, type.merge_keys);
      if (!same) continue;
      used[j] = true;
      if (type.merge == Merge::kMap) element = other;
    }
    out = out.append(e, element);
  }
  for (size_t j = 0; j < b.size(); ++j)
    if (!used[j]) out = out.append(e, b.at(e, j));
  return out;
}

}  // namespace

Value add(Evaluation& e, const Value& a, const Value& b) {
  if (both(a, b, Kind::kInt)) return checked(add_fails<int64_t>, a.integer(), b.integer(), Value::integer, kInt);
  if (both(a, b, Kind::kUint)) return checked(add_fails<uint64_t>, a.natural(), b.natural(), Value::natural, kUint);
  if (both(a, b, Kind::kDouble)) return Value::real(a.real() + b.real());
  if (both(a, b, Kind::kString)) return Value::string(joined(e, a.text(), b.text()));
  if (both(a, b, Kind::kBytes)) return Value::bytes(joined(e, a.text(), b.text()));
  if (both(a, b, Kind::kDuration))
    return checked(add_fails<int64_t>, a.integer(), b.integer(), Value::duration, kDuration);
  if (a.is(Kind::kTimestamp) && b.is(Kind::kDuration)) return moved(a, b.integer(), 1);
  if (a.is(Kind::kDuration) && b.is(Kind::kTimestamp)) return moved(b, a.integer(), 1);
  if (!both(a, b, Kind::kList)) return no_overload();
  if (a.declared() != nullptr && a.declared()->merge != Merge::kAtomic) return merged(e, a, b, *a.declared());
  Value out = a;
  for (size_t i = 0; i < b.size(); ++i) out = out.append(e, b.at(e, i));
  return out;
}

Value subtract(const Value& a, const Value& b) {
  if (both(a, b, Kind::kInt)) return checked(subtract_fails<int64_t>, a.integer(), b.integer(), Value::integer, kInt);
  if (both(a, b, Kind::kUint))
    return checked(subtract_fails<uint64_t>, a.natural(), b.natural(), Value::natural, kUint);
  if (both(a, b, Kind::kDouble)) return Value::real(a.real() - b.real());
  if (both(a, b, Kind::kDuration))
    return checked(subtract_fails<int64_t>, a.integer(), b.integer(), Value::duration, kDuration);
  if (a.is(Kind::kTimestamp) && b.is(Kind::kDuration)) return moved(a, b.integer(), -1);
  if (!both(a, b, Kind::kTimestamp)) return no_overload();
  int64_t out, rest = static_cast<int64_t>(a.nanoseconds()) - static_cast<int64_t>(b.nanoseconds());
  if (multiply_fails<int64_t>(a.integer() - b.integer(), 1'000'000'000, &out) || add_fails(out, rest, &out))
    return Value::error(kDuration);
  return Value::duration(out);
}

Value multiply(const Value& a, const Value& b) {
  if (both(a, b, Kind::kInt)) return checked(multiply_fails<int64_t>, a.integer(), b.integer(), Value::integer, kInt);
  if (both(a, b, Kind::kUint))
    return checked(multiply_fails<uint64_t>, a.natural(), b.natural(), Value::natural, kUint);
  if (both(a, b, Kind::kDouble)) return Value::real(a.real() * b.real());
  return no_overload();
}

Value divide(const Value& a, const Value& b) {
  if (both(a, b, Kind::kDouble)) return Value::real(a.real() / b.real());
  if (!both(a, b, Kind::kInt) && !both(a, b, Kind::kUint)) return no_overload();
  if (b.natural() == 0) return Value::error("division by zero");
  if (a.is(Kind::kUint)) return Value::natural(a.natural() / b.natural());
  if (a.integer() == INT64_MIN && b.integer() == -1) return Value::error(kInt);
  return Value::integer(a.integer() / b.integer());
}

Value modulo(const Value& a, const Value& b) {
  if (!both(a, b, Kind::kInt) && !both(a, b, Kind::kUint)) return no_overload();
  if (b.natural() == 0) return Value::error("modulus by zero");
  if (a.is(Kind::kUint)) return Value::natural(a.natural() % b.natural());
  if (a.integer() == INT64_MIN && b.integer() == -1) return Value::error(kInt);
  return Value::integer(a.integer() % b.integer());
}

Value negate(const Value& a) {
  if (a.is(Kind::kDouble)) return Value::real(-a.real());
  if (!a.is(Kind::kInt)) return no_overload();
  return a.integer() == INT64_MIN ? Value::error(kInt) : Value::integer(-a.integer());
}

}  // namespace skerry::cel
