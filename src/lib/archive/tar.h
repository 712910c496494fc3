// Tar, as pax writes it: headers by our own hand, reading by libarchive.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lib/archive/stream.h"

struct archive;

namespace skerry::backup {

struct TarItem {
  enum Type : char {
    kFile = '0',
    kHardLink = '1',
    kLink = '2',
    kWhiteout = '3',
    kFolder = '5',
    kPipe = '6',
    kOther = '?'
  };
  std::string name{}, link{};
  Type type = kFile;
  uint32_t mode = 0600;
  int64_t uid = 0, gid = 0, size = 0, time_s = 0, time_ns = 0;
  std::vector<std::pair<std::string, std::string>> xattrs{};
};
struct Extent {
  int64_t offset = 0, bytes = 0;
};

// What stands before an item's data. Of a file with holes that is only what `extents` names.
std::string tar_head(const TarItem& item, const std::vector<Extent>* extents = nullptr);
std::string tar_fill(int64_t data_bytes);  // behind the data
inline std::string tar_tail() { return std::string(1024, '\0'); }

class TarReader {
 public:
  explicit TarReader(Source source);
  ~TarReader();
  TarReader(const TarReader&) = delete;

  // False at the end, when the source has been read to its own.
  Result<bool> next(TarItem& item);
  // Of that item; nothing at its end. `offset`: where it belongs.
  Result<std::string_view> data(int64_t& offset);

 private:
  Error failure() const;

  const Source source_;
  Status source_status_;
  archive* const archive_;
  bool opened_ = false;
};

}  // namespace skerry::backup
