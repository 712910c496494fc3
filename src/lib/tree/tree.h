// Tree: an immutable set of files by path. A value: cheap to copy, usable from any thread; content is read when asked
// for.
//
// Paths are relative and clean ("apps/web/deployment.yaml"). There are only files: no links, modes or empty folders.
// Where a function takes a path it cleans it first; "", "." and "/" are the top, and what leads above it is not there.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::tree {

using Digest = std::string;  // SHA-256, as 64 lower-case hex digits
Digest digest_of(std::string_view content);
bool is_digest(std::string_view text);

// Relative, clean, below the top, at most 1,024 bytes, without control characters.
bool is_path(std::string_view path);

struct File {
  std::string path{};
  Digest digest{};
  uint64_t size = 0;
  bool operator==(const File&) const = default;
};

// Of a tree that comes from outside.
struct Bounds {
  size_t files = 50000;
  size_t file_bytes = 16 << 20;
  uint64_t bytes = 256 << 20;
};

// Where the content of files is. Thread-safe.
class Contents {
 public:
  virtual ~Contents() = default;
  virtual Result<std::string> get(const Digest& digest) const = 0;
};

class Tree {
 public:
  Tree() = default;  // empty
  // In any order; of two with one path the later counts. Paths are the caller's to check (is_path).
  Tree(std::vector<File> files, std::shared_ptr<const Contents> contents);
  // Held in memory: path -> content.
  static Tree of(std::map<std::string, std::string> files);

  std::span<const File> files() const;  // sorted by path; valid while a copy of the tree lives
  bool empty() const { return files().empty(); }
  const File* find(std::string_view path) const;  // null: no such file
  bool has(std::string_view path) const { return find(path) != nullptr; }
  bool has_folder(std::string_view path) const { return !below(path).empty(); }
  Result<std::string> read(std::string_view path) const;  // NotFound

  std::span<const File> below(std::string_view folder) const;  // at any depth, with their whole paths
  Tree subtree(std::string_view folder) const;                 // the same, with paths from there

  // A line "digest size path" for each file: all there is to know of a tree beside the contents.
  std::string listing() const;
  Digest digest() const;  // of the listing; computed once
  std::shared_ptr<const Contents> contents() const;

 private:
  struct Data;
  std::shared_ptr<const Data> data_;
};

// Invalid unless it is exactly what listing() writes, of paths that are is_path().
Result<std::vector<File>> parse_listing(std::string_view listing, const Bounds& bounds = {});

}  // namespace skerry::tree
