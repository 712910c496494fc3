// PeerRepository: the backup directory of another node (peer_directory.h), reached through the API server's node proxy.
#pragma once

#include <atomic>

#include "ops/backup/namespaces/cluster.h"
#include "store/snapshots/repository.h"

namespace skerry::backup {

class PeerRepository final : public Repository {
 public:
  PeerRepository(const kubeconfig::RestConfig& api, const Clock& clock, std::string node,
                 std::vector<std::string> passphrases)
      : Repository(std::move(passphrases)), node_(std::move(node)), cluster_(api, clock, stopped_) {}

  std::string kind() const override { return "backup directory of node " + node_; }
  Result<std::vector<Entry>> list(const std::string& prefix) override;
  Result<std::string> get_range(const std::string& name, uint64_t offset, uint64_t bytes) override;
  Status remove(const std::string& name) override;
  void stop() override;

 private:
  Status write(const std::string& name, archive::Source bytes, int64_t expected_size) override;
  Status upload(const std::string& draft, const std::string& name, archive::Source bytes);
  Result<std::string> call(const std::string& query, std::string body = "");

  const std::string node_;
  std::atomic<bool> stopped_{false};
  Cluster cluster_;
};

}  // namespace skerry::backup
