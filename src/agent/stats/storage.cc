#include "agent/stats/storage.h"

#include "base/disk_info.h"

namespace skerry::agent {
namespace {

Json file_system_stats(const DiskInfo& disk, WallTime now) {
  return {{"time", format_rfc3339(now)},
          {"availableBytes", disk.available},
          {"capacityBytes", disk.total},
          {"usedBytes", disk.total - disk.available},
          {"inodes", disk.inodes},
          {"inodesFree", disk.inodes_free},
          {"inodesUsed", disk.inodes - disk.inodes_free}};
}

}  // namespace

void read_node_storage(NodeReading& node, const std::string& data_dir) {
  if (const auto disk = disk_info(data_dir)) node.storage["fs"] = file_system_stats(*disk, node.stats.at);
}

}  // namespace skerry::agent
