// IndexSet: some of the completion indexes of an indexed Job, as its status and its success policy write them:
// "1,3-5,7". A Job may have two thousand million of them, so it keeps ranges.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::api {

class IndexSet {
 public:
  // Ascending, and all below `end`; the error says in Kubernetes' words what is wrong.
  static Result<IndexSet> parse(std::string_view text, int64_t end);
  // The same, without what cannot be read or is not below `end`.
  static IndexSet read(std::string_view text, int64_t end);

  void add(int64_t first, int64_t last);
  void add(int64_t index) { add(index, index); }
  void add(const IndexSet& others);

  bool empty() const { return ranges_.empty(); }
  int64_t size() const;
  bool has(int64_t index) const;
  // How many both have.
  int64_t common(const IndexSet& other) const;
  // The lowest that both have; -1: none.
  int64_t first_common(const IndexSet& other) const;
  // The lowest ones below `end` that are not in it, `count` at most.
  std::vector<int64_t> missing(size_t count, int64_t end) const;
  std::string text() const;

 private:
  std::map<int64_t, int64_t> ranges_;  // first -> last; neither touches the next
};

}  // namespace skerry::api
