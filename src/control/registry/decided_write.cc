#include "control/registry/decided_write.h"

namespace skerry::registry {

void DecidedWrite::commit(Done done) && {
  store_.commit_then(std::move(transaction_),
                     [respond = std::move(respond_), done = std::move(done)](const Result<int64_t>& revision) {
                       if (revision) done(respond(*revision));
                       else if (revision.error().is(Reason::kConflict)) done(std::nullopt);
                       else done(Result<api::Response>(revision.error()));
                     });
}

}  // namespace skerry::registry
