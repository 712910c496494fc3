// What calls cost, in Kubernetes' units (about 50 ns each).
//
// Which rules a CustomResourceDefinition may have depends on the estimate, so it must be Kubernetes' to the unit. While
// a program runs the same rules are applied to the sizes there really are.
#pragma once

#include <cstdint>
#include <span>

#include "lib/cel/type.h"

namespace skerry::cel {

// Both ends only ever add up to the largest number.
struct Range {
  uint64_t least = 0, most = 0;
  static constexpr uint64_t kUnbounded = UINT64_MAX;
  static constexpr Range exactly(uint64_t n) { return {n, n}; }
  static constexpr Range any() { return {0, kUnbounded}; }
  Range operator+(const Range& o) const;
  Range operator*(const Range& o) const;
  Range scaled(double factor) const;   // rounded up
  Range either(const Range& o) const;  // what holds both
  bool operator==(const Range&) const = default;
};

enum class Cost : uint8_t {
  kOne,
  kFree,        // its parts are counted instead: && || ?:
  kSecond,      // a tenth of the second argument's length: startsWith
  kFirst,       // a tenth of the first's
  kFirstSame,   // and the result is as long: lowerAscii, url
  kFirstTwice,  // two tenths: parsed and written again
  kToBytes,
  kToString,
  kQuote,
  kReplace,
  kSplit,
  kJoin,
  kConcatenate,  // texts and bytes
  kAppend,       // lists
  kCompare,      // a tenth of the shorter one
  kIn,           // the elements of a list
  kContains,     // text times pattern
  kMatch,        // text times regular expression
  kTraverse,     // each element, and a tenth of its length
  kSlice,        // the functions of lists that make a list
  kRange,
  kWhole,
  kFlatten,
  kSquare,  // each element with each
  kSquareSecond,
  kSets,
  kSetsTwice,
  kContainsIp,
  kContainsIpText,
  kContainsCidr,
  kContainsCidrText,
  kValidate,
  kSelector,
  kAuthorize
};

struct Operand {
  Range size = Range::any();
  Range element = Range::any();  // how long elements of a list are
  Kind element_kind = Kind::kDyn;
  const int64_t* number = nullptr;  // where its value is known
};

struct CallCost {
  Range cost;
  Range result = Range::any();  // how long what it gives is
  bool sized = false;           // is `result` known?
};
CallCost cost_of_call(Cost rule, std::span<const Operand> args);

}  // namespace skerry::cel
