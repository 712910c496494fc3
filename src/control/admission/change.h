// What a webhook or a policy has made of an object, taken over as if the client had sent it.
#pragma once

#include "control/admission/match.h"

namespace skerry::admission {

// A subresource of the write with objects of its own (Scale, Binding, Eviction, PodExecOptions), or null.
const api::Subresource* own_kind(const Attempt& attempt);

// `changed` is what has come of `before`, the attempt's object in the form of `shown_as` (match()). It is decoded and
// gets its defaults; unknown fields go, and so does what this write cannot change (a spec through /status). Then it
// becomes `object`. True if that is another one now. An Error: it is no object of its kind any more.
Result<bool> take_over(const Attempt& attempt, const api::Resource& shown_as, const Json& before, Json changed,
                       Json& object, const Convert& convert);

}  // namespace skerry::admission
