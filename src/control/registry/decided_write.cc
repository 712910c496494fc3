#include "control/registry/decided_write.h"

#include <exception>
#include <string>

#include "control/registry/messages.h"

namespace skerry::registry {
namespace {

// An exception would also end the responses to the other writes of the group.
Result<api::Response> respond_safely(const DecidedWrite::Respond& respond, int64_t revision) try {
  return respond(revision);
} catch (const std::exception& e) {
  return internal_error_of(e);
}

}  // namespace

void DecidedWrite::commit(Done done) && {
  auto finish = [respond = std::move(respond_), conflict_error = std::move(conflict_error_),
                 done = std::move(done)](const Result<int64_t>& revision) {
    if (revision) done(respond_safely(respond, *revision));
    else if (!revision.error().is(Reason::kConflict)) done(Result<api::Response>(revision.error()));
    else if (conflict_error) done(Result<api::Response>(conflict_error()));
    else done(std::nullopt);
  };
  store_.commit_then(std::move(transaction_), std::move(finish));
}

}  // namespace skerry::registry
