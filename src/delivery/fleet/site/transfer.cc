#include "delivery/fleet/site/transfer.h"

#include <sys/stat.h>

#include "lib/base/strings.h"
#include "lib/http/gzip.h"
#include "lib/os/files.h"
#include "lib/os/partial_file.h"

namespace skerry::fleet {
namespace {

// The last chunk is always asked for: its coming completes the file.
uint64_t resume_offset(const std::string& part, uint64_t size) {
  struct stat found {};
  if (size == 0 || ::stat(part.c_str(), &found) != 0) return 0;
  return std::min(static_cast<uint64_t>(found.st_size), size - 1) / kChunkBytes * kChunkBytes;
}

// The disk is not waited for. What a power cut spoils fails its digest, and is fetched again.
Status write_part(const std::string& part, uint64_t offset, std::string_view bytes) {
  os::PartialFile file = TRY(os::PartialFile::open(part, {}));
  TRY(file.resume_at(offset));
  return file.append(bytes);
}

}  // namespace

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
      piece.want.offset = resume_offset(part_file(piece), piece.size);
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
    TRY(write_part(part_file(piece), piece.want.offset, content));
    if (piece.want.offset + kChunkBytes < piece.size) return {};
    content = TRY(os::read_file(part_file(piece)));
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
