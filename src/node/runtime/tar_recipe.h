// A layer's recipe: its tar without the contents of the files, which lie unpacked beside it. With both, the tar is made
// again byte for byte, to be given to a neighbour or to be the base of a difference; it takes some 30 bytes a file.
//
// One zstd frame: a line with the version, then records. A record is two numbers of 8 bytes (little-endian), `length`
// and `size`, and `length` bytes: of the tar itself if `size` is 0, else the name of a file of that size.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/os/fd.h"

struct ZSTD_CCtx_s;

namespace skerry::runtime {

using ByteSink = std::function<Status(std::string_view)>;

class RecipeWriter {
 public:
  explicit RecipeWriter(const std::string& path);
  ~RecipeWriter();
  RecipeWriter(const RecipeWriter&) = delete;
  RecipeWriter& operator=(const RecipeWriter&) = delete;

  // The next bytes of the tar. They stay valid until settle(), which comes before the next ones.
  void pass(std::string_view bytes);
  void settle();
  // From `offset` on, which is within or right behind the last bytes, the tar has the contents of this file.
  void file(uint64_t offset, uint64_t size, std::string_view name);
  Status finish();

 private:
  void record(std::string_view bytes, uint64_t size);
  void write(std::string_view bytes, bool last = false);
  void skip();

  os::Fd fd_;
  ZSTD_CCtx_s* zstd_;
  Status status_;
  std::string_view held_;  // not yet known to be a file's or not
  uint64_t at_ = 0;        // where in the tar that begins
  uint64_t to_skip_ = 0;
};

// Gives the tar to `sink`, from the recipe and the files below `root`. Invalid, at the end, if that has not the digest
// `diff_id`: something is damaged, or the tar had two files of one name.
Status rebuild_tar(const std::string& recipe, const std::string& root, const std::string& diff_id,
                   const ByteSink& sink);

}  // namespace skerry::runtime
