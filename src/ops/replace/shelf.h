// Shelf: one neighbour's estate on this box's disk: sealed chunks, and the statement that makes a generation of them.
//
// A chunk is on the disk before it is acknowledged. A generation takes the place of the one before in one rename, when
// all its chunks are there; only then those go that it does not name. One call at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace skerry::estate {

// See receipts.h. They are stored like chunks, but belong to no generation.
inline constexpr std::string_view kReceiptPrefix = "receipt-";
inline bool is_receipt_id(std::string_view id) { return id.starts_with(kReceiptPrefix); }

class Shelf {
 public:
  explicit Shelf(std::string dir) : dir_(std::move(dir)) {}

  Result<std::string> list() const;  // of ids
  // RequestEntityTooLarge beyond `room` bytes, or where less than `reserve_percent` of the disk would stay free.
  Status put(const std::string& id, std::string_view sealed, uint64_t room, uint64_t reserve_percent);
  // Only those that came since the last generation: a stranger may play the request again later.
  void forget(std::string_view ids);
  Result<std::string> get(const std::string& id) const;
  // `head`: the statement; `ids`: the list of all its chunks.
  Status commit(std::string_view head, std::string_view ids);
  Result<std::string> head() const;
  uint64_t bytes();
  // Adds hard links to all chunks to the directory. NotImplemented if the file system has none.
  Status link_chunks(const std::string& directory) const;
  // These may run beside the other calls.
  std::vector<std::string> receipts() const;
  Status add_receipt(const std::string& id) const;
  void remove_receipts_except(const std::string& id) const;

 private:
  std::string dir_;
  std::optional<uint64_t> bytes_;
  std::set<std::string> uncommitted_;
};

}  // namespace skerry::estate
