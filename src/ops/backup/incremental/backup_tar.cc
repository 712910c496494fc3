#include "ops/backup/incremental/backup_tar.h"

namespace skerry::backup {

int64_t BackupTar::bytes() const {
  int64_t sum = 0;
  for (const Part& part : parts_) sum += part.bytes;
  return sum;
}

archive::Source BackupTar::whole() const {
  std::vector<archive::Source> sources;
  sources.reserve(parts_.size());
  for (const Part& part : parts_) sources.push_back(part.source);
  return archive::one_after_another(std::move(sources));
}

Status BackupTar::write_to(PackWriter& writer) const {
  for (const Part& part : parts_) {
    if (part.write_chunks) {
      TRY(part.write_chunks(writer));
      continue;
    }
    for (std::string_view piece = TRY(part.source()); !piece.empty(); piece = TRY(part.source()))
      TRY(writer.add(piece));
  }
  return {};
}

}  // namespace skerry::backup
