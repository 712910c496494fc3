// Transfer: which chunks of an order's tree a site still lacks. It knows no network.
//
// All its progress is on disk: whole files in the store, begun ones in a folder. A new Transfer, after whatever end of
// the last and for whichever tree, asks for neither again.
#pragma once

#include <deque>

#include "delivery/fleet/protocol/frames.h"
#include "delivery/fleet/protocol/order.h"
#include "delivery/fleet/protocol/remotes.h"
#include "lib/tree/store.h"

namespace skerry::fleet {

// In a site's whole tree. Both have an entry for each application.
inline constexpr char kListings[] = "listings/", kPackages[] = "packages/";
// The same for the entries of protocol/remotes.h, which an older version must not take for applications.
inline constexpr char kRemoteListings[] = "remote-listings/", kRemotes[] = "remotes/";

class Transfer {
 public:
  Transfer(tree::Store& store, std::string parts_folder, const Order& order);

  // What to ask for now, so that kWantsAtOnce are on their way.
  Result<std::vector<Want>> wants();
  // The answer to the oldest of them.
  Status take(std::string_view packed);
  bool is_done() const { return missing_.empty() && asked_.empty(); }
  tree::Tree tree() const { return store_.tree(files_); }

 private:
  struct Piece {
    Want want{};
    tree::Digest digest{};
    uint64_t size = 0;
  };
  Status has_come(const Piece& piece);
  std::string part_file(const Piece& piece) const { return parts_ + "/" + piece.digest; }

  tree::Store& store_;
  const std::string parts_;
  std::deque<Piece> missing_, asked_;
  std::vector<tree::File> files_;
  tree::Bounds left_, left_for_remotes_ = kRemoteBounds;
};

}  // namespace skerry::fleet
