#include "kube/tunnel/search.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "lib/base/strings.h"
#include "lib/http/http1_head.h"
#include "lib/http/proxy.h"

namespace skerry::tunnel {
namespace {

constexpr size_t kLongestHead = 8 << 10;
constexpr size_t kMostHoldersKept = 20'000;
// So that callers give up first, in their own words.
constexpr milliseconds kGrace = seconds(1);

Result<http::SslContext> context_for_servers(Holdings& holdings) {
  const http::ClientTls tls = holdings.tls();
  if (std::string of = tls.ca_pem + tls.cert_pem; of != holdings.context_of) {
    holdings.context = TRY(http::make_client_context(tls));
    holdings.context_of = std::move(of);
  }
  return holdings.context;
}

// Another server's connection after its answer's head, for splice(), which has to be the one who starts a stream.
struct Passage final : http::ByteStream {
  std::shared_ptr<http::SocketStream> socket;
  std::string head;
  Callbacks callbacks;
  bool open = false, answered = false;

  void start(Callbacks given) override { callbacks = std::move(given); }
  bool write(Bytes bytes) override { return socket->write(std::move(bytes)); }
  size_t pending() const override { return socket->pending(); }
  bool closed() const override { return socket->closed(); }
  bool wait_pending_at_most(size_t bytes) override { return socket->wait_pending_at_most(bytes); }
  void pause() override { socket->pause(); }
  void resume() override { socket->resume(); }
  void close() override { socket->close(); }
  void abort() override { socket->abort(); }
};

}  // namespace

void Search::begin() {
  const auto after = [this](milliseconds delay, std::function<void(Search&)> work) {
    holdings_->timers->after(delay, [weak = weak_from_this(), work = std::move(work)] {
      if (const auto self = weak.lock(); self && self->caller_) work(*self);
    });
  };
  after(std::min<milliseconds>(wish_.patience / 4, seconds(1)), [](Search& s) { s.go_on_to(Step::kOthers); });
  after(wish_.patience / 2, [](Search& s) { s.go_on_to(Step::kAddress); });
  after(wish_.patience + kGrace, [](Search& s) { s.finish(Error(Reason::kServiceUnavailable, "i/o timeout")); });
  ask_own_tunnel();
  if (const auto last = holdings_->last_holder.find(wish_.node); asked_ == 0 && last != holdings_->last_holder.end())
    if (const auto server = std::ranges::find(wish_.others, last->second, &OtherServer::name);
        server != wish_.others.end()) {
      ask_server(*server);
      wish_.others.erase(server);
    }
  if (asked_ == 0) go_on_to(Step::kOthers);
}

void Search::go_on_to(Step step) {
  ask_own_tunnel();  // it may have come meanwhile
  if (step_ < Step::kOthers) {
    step_ = Step::kOthers;
    for (const OtherServer& server : wish_.others) ask_server(server);
  }
  if (step_ < Step::kAddress && (step == Step::kAddress || asked_ == 0)) {
    step_ = Step::kAddress;
    dial_address();
  }
  if (asked_ == 0) finish(why_);
}

void Search::no_way(Error why) {
  why_ = std::move(why);
  if (--asked_ == 0 && caller_) go_on_to(Step::kOthers);
}

// Gives the caller to whom has found the way.
StreamPtr Search::finish(const Status& outcome) {
  StreamPtr caller = std::move(caller_);
  if (!caller) return nullptr;
  wish_.done(outcome);
  if (!outcome) caller->close();
  for (const auto& recall : std::exchange(recall_, {})) recall();
  return caller;
}

void Search::ask_own_tunnel() {
  const auto [id, tunnel] = holdings_->held_for(wish_.node);
  if (!tunnel || std::exchange(tunnel_asked_, id) == id) return;
  const auto waits = std::make_shared<bool>(true);
  const std::weak_ptr weak = tunnel;
  const uint32_t channel = tunnel->board().call(wish_.whom, [self = shared_from_this(), weak, waits](auto answer) {
    *waits = false;
    if (answer) weak.lock()->board().connect(*answer, self->finish({}));
    else if (answer.error().is(Reason::kNotFound)) self->no_way(answer.error());
    else self->finish(answer.error());
  });
  if (channel == 0) return;
  ++asked_;
  recall_.push_back([weak, waits, channel] {
    if (const auto held = weak.lock(); held && *waits) held->board().hang_up(channel);
  });
}

void Search::ask_server(const OtherServer& server) {
  const auto ip = IpAddress::parse(server.address);
  const auto context = context_for_servers(*holdings_);
  if (!ip || !context) return;
  const os::SocketAddress address(*ip, server.port);
  sockaddr_storage storage{};
  std::memcpy(&storage, address.get(), address.size());
  const auto passage = std::make_shared<Passage>();
  passage->socket = http::SocketStream::connect(loop_, storage, address.size(), *context, "kubernetes",
                                                std::chrono::ceil<seconds>(wish_.patience), kStreamBound);
  const std::string target = std::string(kThroughPath) + "?node=" + url_encode(wish_.node) +
                             "&to=" + url_encode(wish_.whom) + "&ms=" + std::to_string(wish_.patience.count());
  const http::Headers headers{{"Connection", "Upgrade"}, {"Upgrade", "skerry-tunnel"}};
  passage->write(make_bytes(http::format_request_head("GET", target, "kubernetes", headers)));
  const auto self = shared_from_this();
  const auto on_data = [self, passage, name = server.name](std::string_view bytes) {
    if (passage->open) return passage->callbacks.on_data(bytes);
    if (passage->answered) return;
    const auto taken = http::take_response_head(passage->head.append(bytes));
    if (taken && !*taken) return passage->head.size() > kLongestHead ? passage->abort() : void();
    passage->answered = true;
    const auto head = taken.value_or(std::nullopt);
    if (head && head->status == 502) self->finish(Error(Reason::kServiceUnavailable, head->reason));
    if (!head || head->status != 101 || !self->caller_) return passage->abort();
    passage->open = true;
    auto& holders = self->holdings_->last_holder;
    if (holders.size() >= kMostHoldersKept) holders.clear();
    holders[self->wish_.node] = name;
    http::splice(self->finish({}), passage);
    passage->callbacks.on_data(std::exchange(passage->head, {}));
  };
  const auto on_drain = [passage] { passage->open ? passage->callbacks.on_drain() : void(); };
  const auto on_close = [self, passage] {
    if (passage->open) std::exchange(passage->callbacks, {}).on_close();
    else self->no_way(self->why_);
  };
  passage->socket->start({.on_data = on_data, .on_drain = on_drain, .on_close = on_close});
  ++asked_;
  recall_.push_back([passage] { passage->open ? void() : passage->abort(); });
}

void Search::dial_address() {
  if (!wish_.address) return;
  ++asked_;
  const os::SocketAddress address(wish_.address, wish_.port);
  connect_stream(loop_, address, false, wish_.patience, [self = shared_from_this()](Result<StreamPtr> stream) {
    if (!stream) return self->no_way(stream.error());
    if (!self->caller_) return (*stream)->abort();
    http::splice(self->finish({}), *stream);
  });
}

}  // namespace skerry::tunnel
