// Holder: a pod that holds volumes (kube/api/volume_copy.h) for as long as this lives, and the talk with its node's
// copier (ops/backup/volumes/copier.h).
#pragma once

#include "lib/archive/stream.h"
#include "ops/backup/incremental/backup_tar.h"
#include "ops/backup/namespaces/cluster.h"

namespace skerry::backup {

using Tell = std::function<void(const std::string& warning)>;

class Holder {
 public:
  Holder(Cluster& cluster, std::string ns, std::vector<std::string> claims, Tell tell)
      : cluster_(cluster), ns_(std::move(ns)), claims_(std::move(claims)), tell_(std::move(tell)) {}
  ~Holder();
  Holder(const Holder&) = delete;

  const std::vector<std::string>& claims() const { return claims_; }
  Status make(const Json& placement, const Json& annotations = Json());
  // Until its node has set the volumes up.
  Status await(MonoTime end);
  const std::string& node() const { return node_; }  // after await()

  // Saving, in this order. Each step that waits has one before it that does not, so that all nodes work at once.
  Status begin_copy(milliseconds freeze_limit);
  Status await_prepared();
  Status freeze();
  Status await_snapshots();
  void thaw() { session_->write(http::Channel::kStdin, "\n"); }
  Result<milliseconds> frozen_for();
  Result<std::vector<int64_t>> sizes();  // of each claim's tar
  BackupTar::Part next_tar(int64_t bytes);

  Status restore(const std::string& claim, const archive::Source& tar);

 private:
  Status hear();  // more of the copier's output; at its end an error with its words
  Result<std::string> line();
  void hang_up();
  Status start(const char* task);
  Status read_sizes();
  archive::Source read_portions(int64_t bytes);
  Status read_changed_chunks(int64_t bytes, PackWriter& writer);

  Cluster& cluster_;
  const std::string ns_;
  const std::vector<std::string> claims_;
  const Tell tell_;
  std::string name_, node_;
  std::shared_ptr<http::ChannelSession> session_;  // null once it has ended
  std::string heard_, said_, piece_;               // on its output; on standard error; what was last handed on
  milliseconds freeze_limit_{0};
  bool has_snapshots_ = true;  // A node of an earlier release copies the volumes while their pods are frozen.
  bool offers_chunks_ = false;
  std::vector<int64_t> sizes_;
  int64_t unasked_ = 0;
  bool succeeded_ = false;  // the node has reported that of the session
};

}  // namespace skerry::backup
