// ArchiveFiles: the files of an image archive, extracted so that they can be read in any order.
#pragma once

#include <map>
#include <string>

#include "node/runtime/layer.h"

namespace skerry::runtime {

class ArchiveFiles {
 public:
  // Reads a tar (plain, gzip, zstd, bzip2 or LZ4) into `directory`, which the caller removes. Files are numbered there:
  // their names are never used as paths.
  static Result<ArchiveFiles> extract(const ByteSource& source, const std::string& directory);

  bool contains(const std::string& name) const { return !path(name).empty(); }
  // Follows the archive's links. Empty if there is no such file.
  std::string path(const std::string& name) const;
  // The paths of the regular files, by their names in the archive.
  const std::map<std::string, std::string>& paths() const { return files_; }
  // For small files.
  Result<std::string> read(const std::string& name) const;

 private:
  std::map<std::string, std::string> files_;  // name in the archive -> path
  std::map<std::string, std::string> links_;  // name -> name
};

}  // namespace skerry::runtime
