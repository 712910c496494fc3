#include "net/ingress/exchange.h"

#include "lib/base/strings.h"
#include "net/ingress/filtering.h"
#include "net/ingress/tolerance.h"

namespace skerry::ingress {
namespace {

// A mirror never holds up the request: what it cannot take, it does not get.
constexpr size_t kMostCopiesUnderWay = 256, kMostCopyBacklog = 256 << 10;

int64_t unix_seconds_now() { return std::chrono::floor<seconds>(SystemClock().now().time_since_epoch()).count(); }

}  // namespace

Exchange::~Exchange() {
  if (door_) door_->cancel();
  if (call_) call_->cancel();
  for (const auto& copy : copies_)
    if (!copy->finished()) copy->cancel();
}

void Exchange::start(std::optional<uint64_t> length, std::string upgrade) {
  table_ = board_.setup.table;
  const bool had_dot_segments = resolve_dot_segments(request);
  Verdict verdict = decide(board_.setup, request, visitor_);
  if (had_dot_segments && !(verdict.route && verdict.route->policy->tolerant)) return refuse(400);
  route_ = verdict.route;
  if (route_ && policy().limits) {
    place_ = board_.limiter.enter(*policy().limits, visitor_.address, board_.wires.loop.now());
    if (!place_) return refuse(503);
  }
  if (verdict.status != 0) return refuse(verdict.status, std::move(verdict.headers), verdict.page);
  if (length.value_or(0) > policy().most_body_bytes) return refuse(413);
  question_ = {
      request.method, std::move(verdict.target), policy().host,    forwarded_fields(request, visitor_, policy()),
      length,         std::move(upgrade),        policy().tolerant};
  if (question_.host.empty()) question_.host = request.headers.get("Host");
  if (!passes(route_->filters.get()) || !choose_backend()) return;
  if (backend_->target.http2 && backend_->target.tls && !question_.upgrade.empty()) {  // it is offered only HTTP/2
    if (is_named(question_.upgrade, "websocket")) return refuse(400);
    question_.upgrade.clear();
  }
  if (const auto& doorman = policy().doorman)  // now: later the backends may be those of another table
    doorman_ = board_.backends[doorman->target != kNoTarget ? doorman->target : route_->doorman];
  if (policy().middlewares)
    for (const Middleware& one : *policy().middlewares)
      if (const auto* auth = std::get_if<middleware::ForwardAuth>(&one.step))
        auth_backends_[auth->target] = board_.backends[auth->target];
  if (!verdict.claim) return ask_doorman();
  check_password(*verdict.claim, password_challenge(policy()), [this] { ask_doorman(); });
}

bool Exchange::passes(const Filters* filters) {
  if (!filters) return true;
  if (Answer own = own_answer(*filters, *route_, request, visitor_); own.status != 0)
    return refuse(own.status, std::move(own.headers)), false;
  edit_question(*filters, *route_, request, question_);
  for (const Mirror& mirror : filters->mirrors) add_mirror(mirror);
  return true;
}

bool Exchange::choose_backend() {
  const auto& backends = board_.backends;
  std::optional<TargetId> target = route_->pinned(request.headers);
  const Branch* branch = nullptr;
  if (policy().keeps_sessions()) session_ = Session::of(policy(), request.headers, unix_seconds_now());
  if (!target && !session_.pod_token.empty()) {
    const auto has_its_pod = [&](TargetId id) { return id != kNoTarget && backends[id]->has(session_.pod_token); };
    if (has_its_pod(route_->target)) target = route_->target;
    for (const Branch& one : route_->branches)
      if (one.share.part > 0 && has_its_pod(one.target)) branch = &one;
  }
  if (!target && !branch) branch = route_->next_branch();
  TargetId id = branch ? branch->target : target.value_or(route_->target);
  if (id != kNoTarget && route_->target != kNoTarget && backends[id]->pods.empty())
    id = route_->target, branch = nullptr;
  if (branch && !passes(branch_filters_ = branch->filters.get())) return false;
  if (id == kNoTarget) return refuse(route_->grpc ? 503 : 500), false;
  backend_ = backends[id];
  if (route_->mirror && route_->mirror->target != id) add_mirror(*route_->mirror);
  return true;
}

void Exchange::add_mirror(const Mirror& mirror) {
  if (mirror.target != kNoTarget && question_.upgrade.empty() && mirror.takes(request.method, request.path))
    mirrors_.push_back(board_.backends[mirror.target]);
}

std::shared_ptr<Call> Exchange::make_call(BackendPtr backend, Question question, Receiver* receiver,
                                          const Retry* retry) {
  return std::make_shared<Call>(board_, std::move(backend), std::move(question), policy().patience, retry, visitor_,
                                receiver);
}

void Exchange::check_password(const Claim& claim, http::Headers challenge, std::function<void()> if_right) {
  // The local copy keeps it alive while `if_right` begins another check.
  const auto waiter = checked_ = std::make_shared<PasswordChecker::Waiter>(
      [this, challenge = std::move(challenge), if_right = std::move(if_right)](bool right) {
        right ? if_right() : refuse(401, challenge);
        client_.on_room();
      });
  if (!board_.checker) board_.checker = std::make_unique<PasswordChecker>(board_.wires);
  using enum PasswordChecker::Outcome;
  const auto outcome = board_.checker->check(claim, visitor_.name, waiter);
  if (outcome == kBusy) refuse(429);
  else if (outcome != kLater) (*waiter)(outcome == kRight);
}

void Exchange::ask_doorman() {
  if (!doorman_) return run_middlewares();
  door_ = make_call(std::move(doorman_), question_for(*policy().doorman, request, visitor_, policy()), this);
  door_->finish();
  door_->start();
}

void Exchange::hear_doorman() {
  const Doorman& doorman = *policy().doorman;
  if (at_door_.status / 100 == 2) {
    const EndToEnd end_to_end(at_door_.headers);
    for (const std::string& name : doorman.headers)
      for (std::string_view value : at_door_.headers.all(name))
        if (end_to_end(name)) add_field(question_.fields, name, value);
    run_middlewares();
    return client_.on_room();
  }
  if (at_door_.status != 401) return refuse(at_door_.status == 403 ? 403 : 500);
  http::Headers how;
  if (!doorman.sign_in.empty()) {
    how.add("Location", sign_in_address(doorman, request, visitor_));
    return refuse(302, std::move(how));
  }
  const std::string challenge = "WWW-Authenticate";
  for (std::string_view value : at_door_.headers.all(challenge)) how.add(challenge, std::string(value));
  refuse(401, std::move(how));
}

void Exchange::run_middlewares() {
  for (const auto& all = policy().middlewares; all && middlewares_passed_ < all->size(); middlewares_passed_++) {
    const Middleware& next = (*all)[middlewares_passed_];
    if (const auto* auth = std::get_if<middleware::BasicAuth>(&next.step)) return check_basic_auth(*auth);
    if (const auto* auth = std::get_if<middleware::ForwardAuth>(&next.step)) return ask_forward_auth(*auth);
    if (const auto* limit = std::get_if<middleware::Limit>(&next.step)) {
      if (!passes(*limit)) return refuse(429);
    } else if (Answer own = apply_to_request(next, request, visitor_, question_); own.status != 0) {
      return refuse(own.status, std::move(own.headers));
    }
  }
  go_on();
}

void Exchange::resume_middlewares() {
  middlewares_passed_++;
  run_middlewares();
}

void Exchange::check_basic_auth(const middleware::BasicAuth& auth) {
  http::Headers challenge = password_challenge({.realm = auth.realm});
  const auto claim = auth.passwords->claim_of(request.headers.get("Authorization"));
  if (!claim) return refuse(401, std::move(challenge));
  check_password(*claim, std::move(challenge), [this, &auth] {
    accept_user(auth, request, question_);
    resume_middlewares();
  });
}

void Exchange::ask_forward_auth(const middleware::ForwardAuth& auth) {
  forward_auth_ = &auth;
  door_ = make_call(auth_backends_.at(auth.target), auth_request_for(auth, question_), this);
  door_->finish();
  door_->start();
}

// Any other response than these has been passed on to the client by on_head().
void Exchange::hear_forward_auth() {
  const middleware::ForwardAuth& auth = *std::exchange(forward_auth_, nullptr);
  const Answer answer = std::exchange(at_door_, {});
  if (answer.own) return refuse(500);
  if (answer.status / 100 != 2) return refuse(302, {{"Location", auth.sign_in}});
  for (std::string& cookie : accept_auth_response(auth, answer.headers, question_))
    auth_cookies_.push_back(std::move(cookie));
  resume_middlewares();
  client_.on_room();
}

bool Exchange::passes(const middleware::Limit& limit) {
  const IpAddress client = limit.per_client ? visitor_.address : IpAddress::v4(0);
  return middleware_places_.emplace_back(board_.limiter.enter(limit.limits, client, board_.wires.loop.now())) !=
         nullptr;
}

void Exchange::apply_middlewares(Answer& answer) {
  for (size_t i = middlewares_passed_; i-- > 0;) {
    const Middleware& passed = (*policy().middlewares)[i];
    apply_to_response(passed, request, visitor_, answer.headers);
    const auto* compress = std::get_if<middleware::Compress>(&passed.step);
    if (!compress || compressor_ || !should_compress(*compress, request, answer)) continue;
    compressor_ = Compressor::make(board_.compressors);
    if (!compressor_) continue;
    answer.headers.add("Content-Encoding", "gzip");
    answer.headers.remove("Accept-Ranges");
    answer.length.reset();
  }
}

// An ExternalName may lead back to this proxy. False: the request has gone round too often.
bool Exchange::count_hop() {
  constexpr char kHops[] = "X-Skerry-Hops";
  constexpr int64_t kMostHops = 4;
  const int64_t hops = parse_int(request.headers.get(kHops)).value_or(0);
  if (hops < 0 || hops >= kMostHops) return false;
  edit_question({.request = {.set = {{kHops, std::to_string(hops + 1)}}}}, *route_, request, question_);
  return true;
}

void Exchange::go_on() {
  if (!backend_->target.external_host.empty() && !count_hop()) return refuse(508);
  stage_ = Stage::kAsking;
  for (BackendPtr& mirror : mirrors_)
    if (mirror->copies_under_way < kMostCopiesUnderWay)
      copies_.push_back(make_call(std::move(mirror), question_, nullptr));
  call_ = make_call(std::move(backend_), std::move(question_), this, policy().retry ? &*policy().retry : nullptr);
  if (call_->question.length == 0u) finish();
  call_->start(session_.pod_token);
  for (const auto& copy : copies_) copy->start();
}

void Exchange::refuse(int status, http::Headers headers, std::string_view page) {
  if (call_) call_->cancel();
  if (stage_ == Stage::kAnswering) return on_broken();
  stage_ = Stage::kAsking;
  reply(*this, status, std::move(headers), page);
}

bool Exchange::wants_body() const { return call_ && stage_ != Stage::kOver && call_->backlog() < kBacklogBytes; }

void Exchange::send(std::string_view data) {
  body_bytes_ += data.size();
  if (body_bytes_ > policy().most_body_bytes && !upgraded_) return refuse(413);
  call_->send(data);
  for (const auto& copy : copies_) copy->backlog() < kMostCopyBacklog ? copy->send(data) : copy->cancel();
}

void Exchange::finish() {
  if (stage_ == Stage::kOver) return;
  if (!call_->question.upgrade.empty() && !upgraded_) return;  // more may follow a 101
  call_->finish();
  for (const auto& copy : copies_) copy->finish();
}

void Exchange::resume() {
  if (const auto& call = call_ ? call_ : door_) call->resume();
}

bool Exchange::hand_over(Wire& relay) { return call_->hand_over(relay); }

void Exchange::on_head(Answer& answer) {
  const bool is_refusal = forward_auth_ && !answer.own && answer.status / 100 != 2 &&
                          (answer.status != 401 || forward_auth_->sign_in.empty());
  if (stage_ == Stage::kAtDoor && !is_refusal) {
    for (const std::string_view renewed : answer.headers.all("Set-Cookie"))
      if (!forward_auth_) auth_cookies_.emplace_back(renewed);
    at_door_ = std::move(answer);
    return;
  }
  stage_ = Stage::kAnswering;
  upgraded_ = answer.status == 101;
  add_date_if_missing(answer.headers);
  apply_middlewares(answer);
  if (route_ && policy().cors) add_cors(*policy().cors, request.headers.get("Origin"), answer.headers);
  if (branch_filters_) edit_answer(*branch_filters_, request, answer.headers);
  if (route_ && route_->filters) edit_answer(*route_->filters, request, answer.headers);
  if (const Pod* pod = call_ ? call_->pod() : nullptr; route_ && pod && policy().keeps_sessions())
    session_.renew(policy(), pod->token, unix_seconds_now(), answer.headers);
  for (const std::string& cookie : auth_cookies_) answer.headers.add("Set-Cookie", cookie);
  without_body_ = answer.own && answer.status >= 400 && request.method == "POST" &&
                  request.headers.get("Content-Type").starts_with("application/grpc");
  if (without_body_) say_in_grpc(answer);
  client_.on_head(answer);
}

void Exchange::on_data(std::string_view data) {
  if (stage_ != Stage::kAnswering || without_body_) return;
  compressor_ ? client_.on_data(compressor_->compress(data, false)) : client_.on_data(data);
}

void Exchange::on_end(const http::Headers& trailers) {
  if (stage_ == Stage::kAtDoor) return forward_auth_ ? hear_forward_auth() : hear_doorman();
  if (const auto compressor = std::move(compressor_)) client_.on_data(compressor->compress("", true));
  stage_ = Stage::kOver;
  client_.on_end(trailers);
}

void Exchange::on_broken() {
  if (stage_ == Stage::kAtDoor) return refuse(500);
  stage_ = Stage::kOver;
  client_.on_broken();
}

}  // namespace skerry::ingress
