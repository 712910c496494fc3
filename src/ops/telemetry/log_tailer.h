// LogTailer: moves the lines of all containers' log files into the queue. One thread uses it.
//
// It keeps the files open, so it reads to the end those that rotation or the deletion of a pod removes. The positions
// are a mark of the queue. A position belongs to a file's inode and first bytes, which no rotation changes.
#pragma once

#include <sys/types.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/os/fd.h"
#include "ops/telemetry/pipeline.h"

namespace skerry::telemetry {

// The resource attributes that say where an item comes from.
Labels pod_attributes(const std::string& ns, const std::string& name, const std::string& uid, const std::string& node);

class LogTailer {
 public:
  // Null if the pod is unknown.
  using FindPod = std::function<Json(const std::string& ns, const std::string& name)>;
  // `directory` has one named NAMESPACE_NAME_UID for each pod. The references outlive the tailer.
  LogTailer(Pipeline& pipeline, std::string directory, std::string node, FindPod find_pod, const Clock& clock);

  // Reads at most one chunk of each file. True if more is waiting.
  bool poll();

 private:
  struct File {
    os::Fd fd{};
    std::string resource{};  // empty if the pod is excluded
    std::string id{};        // empty until it has a line
    uint64_t offset = 0, last_size = 0;
    std::optional<MonoTime> removed_at{};
  };
  struct Advance {
    File* file;
    uint64_t bytes;
    uint32_t unreadable;
  };

  void find_files();
  void open_file(const std::string& pod, const std::string& container, const std::string& name);
  std::string resource_of(const std::string& pod, const std::string& container, const std::string& name) const;
  // False if it is too short to be identified.
  bool identify(ino_t inode, File& file) const;
  bool read_chunk(ino_t inode, File& file);
  bool flush();
  void close_removed_files();

  Pipeline& pipeline_;
  const std::string directory_, node_;
  const FindPod find_pod_;
  const Clock& clock_;
  const Json stored_offsets_;  // of the previous run, by id
  std::map<ino_t, File> files_;
  std::optional<MonoTime> listed_at_;
  Message request_;
  std::vector<Advance> advances_;  // once the request is in the queue
};

}  // namespace skerry::telemetry
