#include "kube/client/server_choice.h"

#include <algorithm>

#include "kube/api/servers.h"
#include "lib/base/log.h"

namespace skerry::client {
namespace {

constexpr auto kKnockTimeout = seconds(8);
constexpr auto kQuietServer = seconds(2);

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
      lookout_(1, clock, "servers"),
      link_({[this] { http_.forget_connections(); },
             [this](auto answered, auto failed) { return knock(std::move(answered), std::move(failed)); }, patience,
             std::move(pause)}) {
  *state_.lock() = {first_, {first_}, false, 0};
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

void ServerChoice::look_later(State& state) {
  if (state.all.size() < 2 || (thrifty_ && state.waiting == 0) || std::exchange(state.looks, true)) return;
  if (thrifty_) heard_ = false;
  lookout_.post_after(kQuietServer, [this] { look(); });
}

std::shared_ptr<void> ServerChoice::waiting() {
  auto state = state_.lock();
  ++state->waiting;
  look_later(*state);
  return {nullptr, [this](void*) { --state_.lock()->waiting; }};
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
  for (const std::string& spare : std::vector(*spares_.lock()))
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
  if (!heard_.exchange(false)) ask_whether_it_is_there();
  auto state = state_.lock();
  state->looks = false;
  look_later(*state);
}

void ServerChoice::ask_whether_it_is_there() {
  const Result<uint64_t> entered = link_.enter();
  if (!entered) return;
  const std::vector<std::string> servers = all();
  const auto answer = http_.send(question(servers[0], kQuietServer, false));
  if (answer && is_to_be_left(*answer)) link_.failed(*entered, server_is_cut_off(servers[0]));
  if (answer) return;
  for (size_t i = 1; i < servers.size() && !heard_; ++i)
    if (const auto other = http_.send(question(servers[i], kQuietServer, true)); other && !is_to_be_left(*other))
      return link_.failed(*entered, Error(Reason::kServiceUnavailable, answer.error().message));
}

}  // namespace skerry::client
