#include "delivery/fleet/site/transfer.h"

#include "delivery/fleet/site/chunk_file.h"
#include "lib/base/strings.h"
#include "lib/http/gzip.h"
#include "lib/os/files.h"

namespace skerry::fleet {

Transfer::Transfer(tree::Store& store, std::string parts_folder, const Order& order)
    : store_(store), parts_(std::move(parts_folder)), missing_{{.digest = order.tree, .size = order.size}} {}

Result<std::vector<Want>> Transfer::wants() {
  std::vector<Want> wants;
  while (!missing_.empty() && asked_.size() < kWantsAtOnce) {
    Piece& piece = missing_.front();
    if (piece.want.offset == 0) {
      if (!tree::is_digest(piece.digest) || piece.size > left_.file_bytes)
        return Error(Reason::kInvalid, "the hub sent an invalid file tree");
      // The same under another name is on its way.
      if (std::any_of(asked_.begin(), asked_.end(), [&](auto& other) { return other.digest == piece.digest; })) break;
      // If one file was damaged, others may be too. Reading one removes it if it is.
      if (store_.losses() > 0) (void)store_.get(piece.digest);
      if (store_.has(piece.digest)) {
        TRY(has_come(piece));
        missing_.pop_front();
        continue;
      }
      piece.want.offset = ChunkFile(part_file(piece)).resume_offset(piece.size);
    }
    asked_.push_back(piece);
    wants.push_back(piece.want);
    piece.want.offset += kChunkBytes;
    if (piece.want.offset >= piece.size) missing_.pop_front();
  }
  return wants;
}

Status Transfer::take(std::string_view packed) {
  if (asked_.empty()) return Error(Reason::kBadRequest, "the hub sent a chunk that was not requested");
  const Piece piece = std::move(asked_.front());
  asked_.pop_front();
  std::string content = TRY(http::gunzip(packed, kChunkBytes));
  if (piece.size > kChunkBytes) {
    TRY(os::make_dirs(parts_, 0700));
    const ChunkFile file(part_file(piece));
    TRY(file.write(piece.want.offset, content));
    if (piece.want.offset + kChunkBytes < piece.size) return {};
    content = TRY(file.read());
  }
  const bool sound = tree::digest_of(content) == piece.digest;
  if (sound) TRY(store_.put(content));
  TRY(os::remove_file(part_file(piece)));
  if (!sound) return Error(Reason::kBadRequest, "a file does not match what the hub signed");
  return has_come(piece);
}

Status Transfer::has_come(const Piece& piece) {
  const auto& [order, application, path, offset] = piece.want;
  const bool is_remote = is_remote_entry(application);
  tree::Bounds& left = is_remote ? left_for_remotes_ : left_;
  if (!path.empty()) {
    files_.push_back({(is_remote ? kRemotes : kPackages) + application + "/" + path, piece.digest, piece.size});
    return {};
  }
  const std::string listing = TRY(store_.get(piece.digest));
  files_.push_back({application.empty() ? "index" : (is_remote ? kRemoteListings : kListings) + application,
                    piece.digest, listing.size()});
  const std::vector<tree::File> entries = TRY(tree::parse_listing(listing, left));
  for (const tree::File& entry : entries) {
    if (application.empty() && !is_dns_subdomain(entry.path))
      return Error(Reason::kInvalid, in_quotes(entry.path) + " is not a valid application name");
    --left.files;
    left.bytes -= entry.size;
    const Want want = application.empty() ? Want{0, entry.path} : Want{0, application, entry.path};
    missing_.push_back({want, entry.digest, entry.size});
  }
  return {};
}

}  // namespace skerry::fleet
