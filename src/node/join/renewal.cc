#include "node/join/renewal.h"

#include <algorithm>

#include "kube/auth/certificates.h"

namespace skerry::identity {

seconds time_to_renewal(const Held& held, const Heard& heard) {
  constexpr seconds kDay = std::chrono::days(1), kNow(0);
  const seconds left = std::chrono::floor<seconds>(held.ends) - std::chrono::floor<seconds>(heard.now);
  if (heard.terms.empty()) return left <= auth::kRenewBefore ? kNow : kDay;  // it may have been upgraded by then
  if (heard.terms != held.terms) return kNow;
  if (left > held.lifetime + kDay) return kNow;  // the server's clock was ahead when it issued
  return std::max(left - held.lifetime / 2, kNow);
}

}  // namespace skerry::identity
