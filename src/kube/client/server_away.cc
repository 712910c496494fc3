#include "kube/client/server_away.h"

namespace skerry::client {

bool try_later(const Error& e) {
  switch (e.reason) {
    case Reason::kServiceUnavailable:
    case Reason::kTimeout:
    case Reason::kServerTimeout:
    case Reason::kTooManyRequests:
    case Reason::kInternalError:
    case Reason::kUnknown:
    case Reason::kUnauthorized:  // of this machine's certificate, which will be renewed
      return true;
    default:
      return false;
  }
}

// Outlives its owner where it is just being called.
struct OnReturn::Call {
  Mutex mutex;
  std::function<void()> heard;  // guarded by mutex
  const std::function<void()> function = [this] {
    std::lock_guard l(mutex);
    if (heard) heard();
  };
};

OnReturn::OnReturn(Client& client, std::function<void()> heard) : call_(std::make_shared<Call>()) {
  call_->heard = std::move(heard);
  client.on_return(std::shared_ptr<const std::function<void()>>(call_, &call_->function));
}

OnReturn::~OnReturn() {
  std::lock_guard l(call_->mutex);
  call_->heard = nullptr;
}

void ReturnListeners::add(std::weak_ptr<const std::function<void()>> heard) {
  std::lock_guard l(mutex_);
  std::erase_if(all_, [](auto& listener) { return listener.expired(); });
  all_.push_back(std::move(heard));
}

void ReturnListeners::tell() const {
  const auto all = [&] {
    std::lock_guard l(mutex_);
    return all_;
  }();
  for (auto& listener : all)
    if (auto heard = listener.lock()) (*heard)();
}

}  // namespace skerry::client
