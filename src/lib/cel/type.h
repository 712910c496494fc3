// Type: what an expression can be worth, as a value that is shared and never changes.
//
// Types that an API schema declares also say how large their values can get (for the estimation of costs) and how lists
// are merged. They are finite: a schema that contains itself ends in dyn.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::cel {

// Of types and of values. kError: of an expression that is wrong, or a value that could not be computed.
enum class Kind : uint8_t {
  kError,
  kDyn,
  kNull,
  kBool,
  kInt,
  kUint,
  kDouble,
  kString,
  kBytes,
  kTimestamp,
  kDuration,
  kList,
  kMap,
  kObject,  // has declared fields
  kOpaque,  // has functions only, or parameters, like optional_type
  kType,    // the type of a type
  kParam    // to be found out: "A" in the signature of a function
};

struct Type;
using TypeRef = std::shared_ptr<const Type>;

enum class Merge : uint8_t { kAtomic, kSet, kMap };  // x-kubernetes-list-type

struct Type {
  struct Field {
    std::string name;  // as expressions write it: "pod__dash__cidr"
    std::string key;   // as it stands in the object: "pod-cidr"
    TypeRef type;
  };

  Kind kind = Kind::kDyn;
  std::string name;             // of objects, opaque types and parameters
  std::vector<TypeRef> params;  // of lists (elements), maps (keys, values), opaque types and types
  int variable = -1;            // a kParam that the checker made: its number
  uint32_t weight = 1;          // how many types this one is made of

  std::vector<Field> fields;  // by name
  bool any_field = false;     // fields that are not declared are dyn
  Merge merge = Merge::kAtomic;
  std::vector<std::string> merge_keys;
  uint64_t max_size = std::numeric_limits<uint64_t>::max();  // elements, or bytes
  uint64_t min_json = 1;                                     // bytes of the smallest value in JSON

  const Field* field(std::string_view wanted) const;
};

TypeRef simple(Kind kind);  // of a kind that says all
TypeRef list_of(TypeRef element);
TypeRef map_of(TypeRef key, TypeRef value);
TypeRef optional_of(TypeRef value);
TypeRef type_of(TypeRef type);
TypeRef opaque(std::string name);
TypeRef object(std::string name, std::vector<Type::Field> fields);
TypeRef with_params(const Type& type, std::vector<TypeRef> params);  // the same type of other things

inline bool is_dyn(const Type& t) { return t.kind == Kind::kDyn; }
inline bool is_optional(const Type& t) { return t.kind == Kind::kOpaque && t.name == "optional_type"; }
bool same(const Type& a, const Type& b);

// "map(string, list(int))", as messages show it.
std::string to_string(const Type& type);
// What type(value) shows: "google.protobuf.Timestamp", "list".
std::string_view runtime_name(const Type& type);

// The types that signatures and expressions name: "int", "list<A>", "optional<kubernetes.Quantity>". A single capital
// letter is a parameter.
TypeRef parse_type(std::string_view& text);
// Of a name in an expression: int, google.protobuf.Timestamp, net.IP. Null if there is none.
TypeRef named_type(std::string_view name);

}  // namespace skerry::cel
