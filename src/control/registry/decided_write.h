// DecidedWrite: a write that has passed admission and validation, and only has to be committed. A caller that can
// answer later takes it from the registry (Hooks::decided), so that its thread need not wait for the disk.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "kube/api/request.h"
#include "lib/base/result.h"
#include "store/store/store.h"

namespace skerry::registry {

class DecidedWrite {
 public:
  // Larger objects are committed at once, because one thread renders the responses of a whole group.
  static constexpr size_t kLargestBytes = 32 << 10;
  using Respond = std::function<Result<api::Response>(int64_t revision)>;
  // Without a result, somebody else was faster and nothing was written: the request has to be executed again.
  using Done = std::function<void(std::optional<Result<api::Response>>)>;

  // `conflict_error`: gives the result if somebody else was faster. May be null.
  DecidedWrite(store::Store& store, store::Transaction transaction, Respond respond,
               std::function<Error()> conflict_error = nullptr)
      : store_(store),
        transaction_(std::move(transaction)),
        respond_(std::move(respond)),
        conflict_error_(std::move(conflict_error)) {}

  // `done` is called as by Store::commit_then().
  void commit(Done done) &&;

 private:
  store::Store& store_;
  store::Transaction transaction_;
  Respond respond_;
  std::function<Error()> conflict_error_;
};

}  // namespace skerry::registry
