// The one reader of YAML and JSON that users write. It returns each document as a tree that keeps line numbers, the
// order of keys, repeated keys, and scalars as they were typed. What a scalar means is left to the caller: see
// documents.h for kubectl's reading.
//
// The bytes may have any encoding and line ending that decode_user_text() accepts. Text is either read to its end or
// refused with its line and the cause.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::json {

struct YamlNode {
  enum class Kind : uint8_t { kScalar, kMap, kList };
  // kPlain: the type follows from the text. kString: quoted, a block scalar or "!!str". kUnknown: a tag such as "!x".
  enum class Tag : uint8_t { kPlain, kString, kNull, kBool, kInt, kFloat, kBinary, kUnknown };

  Kind kind = Kind::kScalar;
  Tag tag = Tag::kPlain;
  int line = 0;  // starts at 1
  std::string text{};
  // The items of a list, or the keys and values of a mapping in turn. Keys are scalars. Aliases are expanded.
  std::vector<YamlNode> children{};

  bool is_map() const { return kind == Kind::kMap; }
  bool is_list() const { return kind == Kind::kList; }
  bool is_scalar() const { return kind == Kind::kScalar; }  // null too
  bool is_null() const;
  bool is_merge_key() const { return is_scalar() && tag == Tag::kPlain && text == "<<"; }
};

struct YamlEntry {
  const YamlNode& key;
  const YamlNode& value;
  bool merged;  // it comes from a merge key
};

// Returns the entries of a mapping with its merge keys ("<<") expanded. If the last entry of each key is taken, the
// result is kubectl's: a merge key overrides what precedes it, and in a list of merged mappings the first one wins.
std::vector<YamlEntry> entries_of(const YamlNode& map);

// What aliases may copy in the body of a request. A file may copy ten times its size in addition.
inline constexpr size_t kMaxAliasedBytes = 3 << 20;

struct YamlOptions {
  size_t max_values = 200'000;  // of one document, keys included; RequestEntityTooLarge beyond it
  bool final_newline = false;   // read the text as if it ended with a line break, as kubectl reads manifests
  bool json_only = false;       // refuse what is YAML but not JSON
  // If set, only the first document is read, even if it is empty, and this receives the line of any text after it.
  int* ignored_from_line = nullptr;
};

// Calls `receive` with each document that is not empty. JSON values in a row are documents too. An error may come after
// some documents, so the caller must not act on any of them before this has returned.
Status read_yaml_trees(std::string_view bytes, const YamlOptions& options,
                       const std::function<Status(YamlNode)>& receive);

// Returns all documents at once.
Result<std::vector<YamlNode>> read_all_yaml_trees(std::string_view bytes, const YamlOptions& options = {});

// An error of the reader as "line N: cause", and as "PATH:N: cause".
std::string line_and_cause(const Error& error);
Error with_path(std::string_view path, Error error);

}  // namespace skerry::json
