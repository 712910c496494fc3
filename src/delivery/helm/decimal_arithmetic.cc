#include "delivery/helm/decimal_arithmetic.h"

#include <openssl/bn.h>

#include <cmath>
#include <memory>

#include "lib/base/decimal.h"
#include "lib/base/strings.h"

namespace skerry::helm {
namespace {

constexpr int kQuotientPlaces = 16, kMostDecimalBits = 20'000, kLargestDecimalExponent = 5000;

Error decimal_too_large() { return chart_error("the number is too large"); }

// digits * 10^exponent
struct Decimal {
  std::unique_ptr<BIGNUM, decltype(&BN_free)> digits{BN_new(), BN_free};
  int exponent = 0;

  static Result<Decimal> of(double number) {
    if (!std::isfinite(number)) return decimal_too_large();
    const std::string text = decimal_scientific(number);
    const size_t mark = text.find('e'), point = text.find('.');
    std::string mantissa = text.substr(0, mark);
    std::erase(mantissa, '.');
    Decimal out;
    out.exponent = static_cast<int>(parse_int(text.substr(mark + (text[mark + 1] == '+' ? 2 : 1))).value_or(0)) -
                   (point == std::string::npos ? 0 : static_cast<int>(mark - point - 1));
    BIGNUM* into = out.digits.get();
    if (into == nullptr || BN_dec2bn(&into, mantissa.c_str()) == 0) return decimal_too_large();
    return out;
  }

  // The same number with more digits. Does nothing for a larger exponent.
  bool lower_exponent(int to) {
    for (; exponent > to; --exponent)
      if (BN_mul_word(digits.get(), 10) == 0) return false;
    return true;
  }

  std::optional<double> to_double() const {
    char* text = BN_bn2dec(digits.get());
    const auto number = text == nullptr ? std::nullopt : parse_double(text + ("e" + std::to_string(exponent)));
    OPENSSL_free(text);
    return number;
  }
};

// Rounds half away from zero.
bool divide_decimals(Decimal& a, Decimal& b, BN_CTX* context) {
  BIGNUM *x = a.digits.get(), *y = b.digits.get();
  if (!a.lower_exponent(b.exponent - kQuotientPlaces) || !b.lower_exponent(a.exponent + kQuotientPlaces)) return false;
  const bool negative = BN_is_negative(x) != BN_is_negative(y);
  BN_set_negative(x, 0);
  BN_set_negative(y, 0);
  // (2x + y) / 2y
  if (!BN_lshift1(x, x) || !BN_add(x, x, y) || !BN_lshift1(y, y) || !BN_div(x, nullptr, x, y, context)) return false;
  BN_set_negative(x, negative ? 1 : 0);
  a.exponent = -kQuotientPlaces;
  return true;
}

bool combine_decimals(Decimal& a, Decimal& b, char operation, BN_CTX* context) {
  BIGNUM *x = a.digits.get(), *y = b.digits.get();
  if (operation == '/') return divide_decimals(a, b, context);
  if (operation == '*') {
    a.exponent += b.exponent;
    return BN_mul(x, x, y, context) != 0;
  }
  return a.lower_exponent(b.exponent) && b.lower_exponent(a.exponent) &&
         (operation == '+' ? BN_add(x, x, y) : BN_sub(x, x, y)) != 0;
}

}  // namespace

Result<Value> decimal_arithmetic(Heap& heap, std::span<const Value> values, char operation) {
  if (values.empty()) return Value::real(0);
  const std::unique_ptr<BN_CTX, decltype(&BN_CTX_free)> context(BN_CTX_new(), BN_CTX_free);
  Decimal out = TRY(Decimal::of(to_real(values[0])));
  for (const Value& value : values.subspan(1)) {
    Decimal operand = TRY(Decimal::of(to_real(value)));
    if (operation == '/' && BN_is_zero(operand.digits.get())) return chart_error("decimal division by 0");
    if (!heap.work(100 + 4 * static_cast<uint64_t>(std::abs(out.exponent - operand.exponent)))) return over_budget();
    if (!context || !combine_decimals(out, operand, operation, context.get()) ||
        BN_num_bits(out.digits.get()) > kMostDecimalBits || std::abs(out.exponent) > kLargestDecimalExponent)
      return decimal_too_large();
  }
  heap.work(static_cast<uint64_t>(BN_num_bits(out.digits.get())) / 4);
  const std::optional<double> result = out.to_double();
  if (!result) return decimal_too_large();
  return Value::real(*result);
}

}  // namespace skerry::helm
