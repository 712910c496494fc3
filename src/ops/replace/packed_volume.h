// A volume in a node backup, in the packs and the index of namespace backups (ops/backup/incremental). Pure.
//
// Peers of every release store named objects of up to 1 MiB, and delete those that a generation does not list. A pack
// is such an object, named by its hash. The index is stored in packs too. The volume's part of the manifest has:
//
//   index    the index of the index, in base64. All keys follow from it, so a part outlives the node's key.
//   chunks   the ID of version_notice(), and those of all packs
//   stamp    kPackedStamp and stamp_of_files(). After a rollback it never matches, so the volume is copied again.
//
// Without that prefix, `chunks` are the sealed pieces of the tar (chunks.h), as release 7a9bd3d9 writes them.
#pragma once

#include <functional>
#include <string>

#include "lib/json/json.h"
#include "ops/backup/volumes/files.h"

namespace skerry::estate {

inline constexpr std::string_view kPackedStamp = "packs:";

using FetchObject = std::function<Result<std::string>(const std::string& id)>;
using WriteStream = std::function<Status(const backup::Sink&)>;

struct PackStorage {
  std::function<bool(const std::string& id)> has;
  FetchObject fetch;
  std::function<Status(const std::string& id, const std::string& pack)> put;
};

// The key of a volume's part is "volume" and its path.
inline bool is_volume_key(std::string_view key) { return key.starts_with("volume/"); }
inline std::string path_of_volume_key(const std::string& key) { return key.substr(key.find('/')); }
std::string claim_of_part(const Json& part);  // "namespace/name"

bool is_packed(const Json& part);
std::string files_stamp_of(const Json& part);
// Two parts with the same digest have the same data.
std::string content_digest(const Json& part);
// A tar at which an earlier release stops with a message. Otherwise it would restore an older generation.
std::string version_notice();

struct PackedVolume {
  std::string index, pack_ids;
};
// Stores the chunks of the tar that the part `base` does not have in intact packs.
Result<PackedVolume> write_packed(const WriteStream& tar, const Json& base, const PackStorage& storage);
Result<archive::Source> read_packed(const Json& part, const FetchObject& fetch);

// The volumes among `parts`, for a host with another key. Those of the earlier format get their `secret`.
Json portable_volumes(const Json& parts, const std::string& secret);

}  // namespace skerry::estate
