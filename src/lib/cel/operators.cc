// What operators accept. What they do stands in program.cc.
#include "lib/cel/library.h"

namespace skerry::cel {
namespace {

constexpr Cost kOne = Cost::kOne, kFree = Cost::kFree, kCompare = Cost::kCompare;

#define ORDERED(name)                                                                                              \
  {name, "(bool, bool) bool", kOne}, {name, "(int, int) bool", kOne}, {name, "(int, double) bool", kOne},          \
      {name, "(int, uint) bool", kOne}, {name, "(uint, uint) bool", kOne}, {name, "(uint, double) bool", kOne},    \
      {name, "(uint, int) bool", kOne}, {name, "(double, double) bool", kOne}, {name, "(double, int) bool", kOne}, \
      {name, "(double, uint) bool", kOne}, {name, "(string, string) bool", kCompare},                              \
      {name, "(bytes, bytes) bool", kCompare}, {name, "(timestamp, timestamp) bool", kOne}, {                      \
    name, "(duration, duration) bool", kOne                                                                        \
  }

const Function kOperators[] = {
    {"_?_:_", "(bool, A, A) A", kFree},
    {"_&&_", "(bool, bool) bool", kFree},
    {"_||_", "(bool, bool) bool", kFree},
    {"!_", "(bool) bool", kOne},
    {"@not_strictly_false", "(bool) bool", kOne},
    {"_==_", "(A, A) bool", kCompare},
    {"_!=_", "(A, A) bool", kCompare},
    ORDERED("_<_"),
    ORDERED("_<=_"),
    ORDERED("_>_"),
    ORDERED("_>=_"),

    {"_+_", "(bytes, bytes) bytes", Cost::kConcatenate},
    {"_+_", "(double, double) double", kOne},
    {"_+_", "(duration, duration) duration", kOne},
    {"_+_", "(duration, timestamp) timestamp", kOne},
    {"_+_", "(timestamp, duration) timestamp", kOne},
    {"_+_", "(int, int) int", kOne},
    {"_+_", "(list<A>, list<A>) list<A>", Cost::kAppend},
    {"_+_", "(string, string) string", Cost::kConcatenate},
    {"_+_", "(uint, uint) uint", kOne},
    {"_-_", "(double, double) double", kOne},
    {"_-_", "(duration, duration) duration", kOne},
    {"_-_", "(int, int) int", kOne},
    {"_-_", "(timestamp, duration) timestamp", kOne},
    {"_-_", "(timestamp, timestamp) duration", kOne},
    {"_-_", "(uint, uint) uint", kOne},
    {"_*_", "(double, double) double", kOne},
    {"_*_", "(int, int) int", kOne},
    {"_*_", "(uint, uint) uint", kOne},
    {"_/_", "(double, double) double", kOne},
    {"_/_", "(int, int) int", kOne},
    {"_/_", "(uint, uint) uint", kOne},
    {"_%_", "(int, int) int", kOne},
    {"_%_", "(uint, uint) uint", kOne},
    {"-_", "(double) double", kOne},
    {"-_", "(int) int", kOne},

    {"@in", "(A, list<A>) bool", Cost::kIn},
    {"@in", "(A, map<A,B>) bool", kOne},
    {"_[_]", "(list<A>, int) A", kOne},
    {"_[_]", "(map<A,B>, A) B", kOne},
    {"_[_]", "(optional<list<A>>, int) optional<A>", kOne},
    {"_[_]", "(optional<map<A,B>>, A) optional<B>", kOne},
    {"_[?_]", "(list<A>, int) optional<A>", kOne},
    {"_[?_]", "(optional<list<A>>, int) optional<A>", kOne},
    {"_[?_]", "(map<A,B>, A) optional<B>", kOne},
    {"_[?_]", "(optional<map<A,B>>, A) optional<B>", kOne},
    {"_?._", "(dyn, string) optional<A>", kOne},
    {"or", "optional<A>.(optional<A>) optional<A>", kOne},
    {"orValue", "optional<A>.(A) A", kOne},
    {"cel.@mapInsert", "(map<A,B>, A, B) map<A,B>", kOne},
    {"cel.@mapInsert", "(map<A,B>, map<A,B>) map<A,B>", kOne},
};

#undef ORDERED

}  // namespace

std::span<const Function> operators() { return kOperators; }

}  // namespace skerry::cel
