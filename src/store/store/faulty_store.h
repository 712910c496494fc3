// FaultyStore: a Store around another, for tests: they say who leads, let outcomes get lost and news come late.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "lib/base/guarded.h"
#include "store/store/store.h"

namespace skerry::store {

class FaultyStore final : public Store {
 public:
  explicit FaultyStore(std::unique_ptr<Store> inner) : inner_(std::move(inner)) {}

  void set_role(Role role) {
    role_ = role;
    if (auto changed = changed_.lock(); *changed) (*changed)();
  }
  // Nobody learns whether the next write takes place.
  enum class Loss { kNone, kOfWrite, kOfAnswer };
  void lose_next(Loss loss) { loss_ = loss; }

  // What another server has written: this one hears of it at its next barrier.
  void hold_back(std::function<void(Store&)> news) { *news_.lock() = std::move(news); }

  // Sees what follow() is given, and may put something before the listener.
  void on_follow(std::function<void(Listener&, const Reload&)> sees) { on_follow_ = std::move(sees); }

  Result<int64_t> commit(Transaction transaction) override {
    const Loss loss = loss_.exchange(Loss::kNone);
    if (loss != Loss::kOfWrite)
      if (auto done = inner_->commit(std::move(transaction)); loss == Loss::kNone) return done;
    return Error(Reason::kTimeout, "nobody knows whether this write took place");
  }
  Role role() const override { return role_; }
  void on_role_change(std::function<void()> changed) override { *changed_.lock() = std::move(changed); }

  void set_listener(Listener listener) override { inner_->set_listener(std::move(listener)); }
  Status follow(Listener listener, Reload reload) override {
    if (on_follow_) on_follow_(listener, reload);
    return inner_->follow(std::move(listener), std::move(reload));
  }
  std::optional<MonoTime> out_of_touch_since() const override { return inner_->out_of_touch_since(); }
  Status barrier() override {
    if (auto news = std::exchange(*news_.lock(), nullptr)) news(*inner_);
    return inner_->barrier();
  }
  int64_t revision() const override { return inner_->revision(); }
  int64_t compacted() const override { return inner_->compacted(); }
  Result<Value> get(std::string_view key) override { return inner_->get(key); }
  Result<Page> read(std::string_view prefix, std::string_view after, size_t limit, int64_t at_revision) override {
    return inner_->read(prefix, after, limit, at_revision);
  }
  Result<std::vector<Change>> changes_since(int64_t revision, std::string_view prefix, size_t limit) override {
    return inner_->changes_since(revision, prefix, limit);
  }
  Status compact(int64_t revision) override { return inner_->compact(revision); }
  Status flush() override { return inner_->flush(); }
  Status reseal() override { return inner_->reseal(); }
  Status snapshot(const std::string& path) override { return inner_->snapshot(path); }
  Stats stats() const override { return inner_->stats(); }

 private:
  const std::unique_ptr<Store> inner_;
  std::atomic<Role> role_{Role::kLeads};
  std::atomic<Loss> loss_{Loss::kNone};
  std::function<void(Listener&, const Reload&)> on_follow_;
  Guarded<std::function<void()>> changed_;
  Guarded<std::function<void(Store&)>> news_;
};

}  // namespace skerry::store
