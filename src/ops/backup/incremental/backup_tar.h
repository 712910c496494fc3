// The tar of a backup that is being made. It can be read once, either as a whole or into a PackWriter.
#pragma once

#include "ops/backup/incremental/packs.h"

namespace skerry::backup {

class BackupTar {
 public:
  struct Part {
    int64_t bytes = 0;
    archive::Source source{};
    // If set, it adds the same data, but does not fetch the chunks that the writer can reuse.
    std::function<Status(PackWriter&)> write_chunks{};
  };

  void add(Part part) { parts_.push_back(std::move(part)); }
  void add_text(const std::string& text) { add({std::ssize(text), archive::text_source(text)}); }
  int64_t bytes() const;
  archive::Source whole() const;
  Status write_to(PackWriter& writer) const;

 private:
  std::vector<Part> parts_;
};

}  // namespace skerry::backup
