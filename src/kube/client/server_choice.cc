#include "kube/client/server_choice.h"

#include <algorithm>

#include "kube/api/servers.h"
#include "lib/base/log.h"

namespace skerry::client {
namespace {

constexpr auto kKnockTimeout = seconds(8);
constexpr milliseconds kCheckTimeout{2000};

// After `silence` the current server is asked, and after another `head_start` the others.
struct CheckTimes {
  milliseconds silence, head_start;
};
constexpr CheckTimes kIdleCheck{seconds(2), seconds(2)}, kWaitingCheck{seconds(1), seconds(1)},
    kUrgentCheck{milliseconds(250), milliseconds(500)};

CheckTimes check_times(size_t waiting, size_t urgent) {
  if (urgent > 0) return kUrgentCheck;
  return waiting > 0 ? kWaitingCheck : kIdleCheck;
}

// The first useful answer to the requests of one check.
class CheckOutcome {
 public:
  enum class Verdict : uint8_t { kNone, kStay, kCutOff, kLeave };

  void report(Verdict verdict) {
    const std::lock_guard lock(mutex_);
    if (verdict_ == Verdict::kNone) verdict_ = verdict;
    ++reports_;
    changed_.notify_all();
  }
  // Returns at the first verdict, after `requests` reports, or after `limit`.
  Verdict wait(size_t requests, milliseconds limit) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, limit, [&] { return verdict_ != Verdict::kNone || reports_ >= requests; });
    return verdict_;
  }

 private:
  Mutex mutex_;  // guards all below
  ConditionVariable changed_;
  Verdict verdict_ = Verdict::kNone;
  size_t reports_ = 0;
};

struct Knocks final : http::StreamClient::Handle {
  std::vector<std::unique_ptr<http::StreamClient::Handle>> all;
  void cancel() override { all.clear(); }
};

Error server_is_cut_off(const std::string& server) {
  return Error(Reason::kServiceUnavailable, server + " is cut off from the majority of the servers");
}

}  // namespace

ServerChoice::ServerChoice(std::string first, http::StreamClient& http, const Clock& clock, milliseconds silence,
                           milliseconds patience, std::function<Error(const Error&)> explain, bool thrifty,
                           std::function<milliseconds(milliseconds)> pause)
    : first_(std::move(first)),
      http_(http),
      silence_(silence),
      explain_(std::move(explain)),
      thrifty_(thrifty),
      heard_at_(clock.mono()),
      lookout_(1, clock, "servers"),
      link_({[this] { http_.forget_connections(); },
             [this](auto answered, auto failed) { return knock(std::move(answered), std::move(failed)); }, patience,
             std::move(pause)}) {
  *state_.lock() = {first_, {first_}};
}

ServerChoice::~ServerChoice() { lookout_.stop(); }

void ServerChoice::set_others(const std::vector<std::string>& urls) {
  auto state = state_.lock();
  state->all = {first_};
  for (const std::string& url : urls)
    if (url != first_) state->all.push_back(url);
  look_later(*state);
}

void ServerChoice::set_spares(const std::vector<std::string>& urls) {
  *spares_.lock() = urls;
  link_.hurry();
}

std::optional<MonoTime> ServerChoice::next_check(const State& state) const {
  if (state.all.size() < 2 || (thrifty_ && state.waiting == 0)) return std::nullopt;
  const MonoTime since = std::max({heard_at_.load(), state.asked_at, state.waiting_since});
  return since + check_times(state.waiting, state.urgent).silence;
}

void ServerChoice::look_later(State& state) {
  const auto due = next_check(state);
  if (!due || (state.look_at && *state.look_at <= *due)) return;
  if (state.look_at && !lookout_.cancel(state.look)) return;  // It has begun, and will post the next one.
  state.look_at = due;
  state.look = lookout_.post_after(*due - lookout_.clock().mono(), [this] { look(); });
}

std::shared_ptr<void> ServerChoice::waiting(bool urgent) {
  auto state = state_.lock();
  if (state->waiting++ == 0) state->waiting_since = lookout_.clock().mono();
  state->urgent += urgent;
  look_later(*state);
  return {nullptr, [this, urgent](void*) {
            auto ended = state_.lock();
            --ended->waiting;
            ended->urgent -= urgent;
          }};
}

std::vector<std::string> ServerChoice::all() const {
  auto state = state_.lock();
  std::vector<std::string> urls{state->current};
  for (const std::string& url : state->all)
    if (url != state->current) urls.push_back(url);
  return urls;
}

// Behind a single address there may be a load balancer, which leads the next connection elsewhere by itself.
bool ServerChoice::is_to_be_left(const http::ClientResponse& answer) const {
  return answer.headers.has(api::kCutOffHeader) && all().size() > 1;
}

void ServerChoice::note_answer(uint64_t entered, const http::ClientResponse& answer) {
  heard();
  if (is_to_be_left(answer)) link_.failed(entered, server_is_cut_off(current()));
}

http::ClientRequest ServerChoice::question(const std::string& server, milliseconds timeout, bool new_connection) const {
  http::ClientRequest h;
  h.url = server + "/version";
  h.connect_timeout = h.timeout = timeout;
  h.silence_timeout = silence_;  // what follows will use its connection
  h.new_connection = new_connection;
  return h;
}

// Whatever else it answers, it is there.
std::unique_ptr<http::StreamClient::Handle> ServerChoice::knock(std::function<void()> answered,
                                                                std::function<void(const Error&)> failed) {
  std::vector<std::string> servers = all();
  const auto spares = *spares_.lock();
  for (const std::string& spare : spares)
    if (std::ranges::count(servers, spare) == 0) servers.push_back(spare);
  if (link_.up()) servers.resize(1);  // only in doubt: all that runs is still with that one
  auto knocks = std::make_unique<Knocks>();
  for (const std::string& server : servers) {
    http::StreamClient::Callbacks callbacks;
    callbacks.on_head = [this, server, answered, failed](const http::ClientResponse& answer) {
      if (is_to_be_left(answer)) return failed(server_is_cut_off(server));
      auto state = state_.lock();  // of two that answer at once the second finds the link up
      if (!link_.up() && std::exchange(state->current, server) != server)
        LOG_INFO("client", "switching to the server " << server);
      answered();
    };
    callbacks.on_end = [this, failed](Result<http::ClientResponse> end) {
      if (!end) failed(explain_(end.error()));
    };
    knocks->all.push_back(http_.start(question(server, kKnockTimeout, true), std::move(callbacks)));
  }
  return knocks;
}

void ServerChoice::look() {
  const State before = *state_.lock();
  const auto due = next_check(before);
  const bool asks = due && *due <= lookout_.clock().mono();
  if (asks) ask_whether_it_is_there(check_times(before.waiting, before.urgent).head_start);
  auto state = state_.lock();
  if (asks) state->asked_at = lookout_.clock().mono();
  state->look_at.reset();
  look_later(*state);
}

void ServerChoice::ask_whether_it_is_there(milliseconds head_start) {
  using enum CheckOutcome::Verdict;
  const Result<uint64_t> entered = link_.enter();
  if (!entered) return;
  const std::vector<std::string> servers = all();
  const MonoTime heard_before = heard_at_;
  CheckOutcome outcome;
  Knocks requests;  // cancelled before the outcome is destroyed
  const auto ask = [&](size_t index, milliseconds timeout) {
    http::StreamClient::Callbacks callbacks;
    callbacks.on_chunk = [](std::string_view) {};
    callbacks.on_end = [this, &outcome, is_current = index == 0](const Result<http::ClientResponse>& answer) {
      if (!answer) outcome.report(kNone);
      else if (is_to_be_left(*answer)) outcome.report(is_current ? kCutOff : kNone);
      else outcome.report(is_current ? kStay : kLeave);
    };
    requests.all.push_back(http_.start(question(servers[index], timeout, index > 0), std::move(callbacks)));
  };
  ask(0, head_start + kCheckTimeout);
  auto verdict = outcome.wait(1, head_start);
  if (verdict == kNone && heard_at_.load() == heard_before) {
    for (size_t i = 1; i < servers.size(); ++i) ask(i, kCheckTimeout);
    verdict = outcome.wait(servers.size(), kCheckTimeout);
  }
  if (verdict == kCutOff) link_.failed(*entered, server_is_cut_off(servers[0]));
  if (verdict == kLeave && heard_at_.load() == heard_before)
    link_.failed(*entered, Error(Reason::kServiceUnavailable, servers[0] + " does not respond"));
}

}  // namespace skerry::client
