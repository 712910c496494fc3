#include <cstdlib>

#include "lib/crypto/sha256.h"
#include "node/images/offers.h"

// Whatever one neighbour says, it makes no tag.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const supply::Offer offer = supply::read_offer("a", {reinterpret_cast<const char*>(data), size});
  if (!offer.digest.empty() && offer.digest != crypt::sha256_digest(offer.manifests.at(0))) abort();
  if (supply::believed_offer(*runtime::parse_reference("app:1"), {offer, offer})) abort();
  return 0;
}
