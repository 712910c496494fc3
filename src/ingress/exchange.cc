#include "ingress/exchange.h"

#include "ingress/filtering.h"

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

void Exchange::start(std::optional<uint64_t> length, bool websocket) {
  table_ = board_.setup.table;
  Verdict verdict = decide(board_.setup, request, visitor_);
  route_ = verdict.route;
  if (route_ && policy().limits) {
    place_ = board_.limiter.enter(*policy().limits, visitor_.address, board_.wires.loop.now());
    if (!place_) return refuse(503);
  }
  if (verdict.status != 0) return refuse(verdict.status, std::move(verdict.headers), verdict.page);
  if (length.value_or(0) > policy().most_body_bytes) return refuse(413);
  question_ = {request.method, std::move(verdict.target),
               policy().host,  forwarded_fields(request, visitor_, policy()),
               length,         websocket};
  if (question_.host.empty()) question_.host = request.headers.get("Host");
  if (!passes(route_->filters.get()) || !choose_backend()) return;
  if (websocket && backend_->target.http2) return refuse(400);
  if (const auto& doorman = policy().doorman)  // now: later the backends may be those of another table
    doorman_ = board_.backends[doorman->target != kNoTarget ? doorman->target : route_->doorman];
  verdict.claim ? check_password(*verdict.claim) : ask_doorman();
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
  if (mirror.target != kNoTarget && !question_.websocket && mirror.takes(request.method, request.path))
    mirrors_.push_back(board_.backends[mirror.target]);
}

std::shared_ptr<Call> Exchange::make_call(BackendPtr backend, Question question, Receiver* receiver,
                                          const Retry* retry) {
  return std::make_shared<Call>(board_, std::move(backend), std::move(question), policy().patience, retry,
                                visitor_.name, receiver);
}

void Exchange::check_password(const Claim& claim) {
  checked_ = std::make_shared<PasswordChecker::Waiter>([this](bool right) {
    right ? ask_doorman() : refuse(401, password_challenge(policy()));
    client_.on_room();
  });
  if (!board_.checker) board_.checker = std::make_unique<PasswordChecker>(board_.wires);
  using enum PasswordChecker::Outcome;
  const auto outcome = board_.checker->check(claim, visitor_.name, checked_);
  if (outcome == kBusy) refuse(429);
  else if (outcome != kLater) (*checked_)(outcome == kRight);
}

void Exchange::ask_doorman() {
  if (!doorman_) return go_on();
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
    go_on();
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

void Exchange::go_on() {
  stage_ = Stage::kAsking;
  for (BackendPtr& mirror : mirrors_)
    if (mirror->copies_under_way < kMostCopiesUnderWay)
      copies_.push_back(make_call(std::move(mirror), question_, nullptr));
  call_ = make_call(std::move(backend_), std::move(question_), this, policy().retry ? &*policy().retry : nullptr);
  if (call_->question.length == 0u && !call_->question.websocket) finish();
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
  if (body_bytes_ > policy().most_body_bytes && !call_->question.websocket) return refuse(413);
  call_->send(data);
  for (const auto& copy : copies_) copy->backlog() < kMostCopyBacklog ? copy->send(data) : copy->cancel();
}

void Exchange::finish() {
  if (stage_ == Stage::kOver) return;
  call_->finish();
  for (const auto& copy : copies_) copy->finish();
}

void Exchange::resume() {
  if (const auto& call = call_ ? call_ : door_) call->resume();
}

void Exchange::on_head(Answer& answer) {
  if (stage_ == Stage::kAtDoor) {
    at_door_ = std::move(answer);
    return;
  }
  stage_ = Stage::kAnswering;
  if (route_ && policy().cors) add_cors(*policy().cors, request.headers.get("Origin"), answer.headers);
  if (branch_filters_) edit_answer(*branch_filters_, request, answer.headers);
  if (route_ && route_->filters) edit_answer(*route_->filters, request, answer.headers);
  if (const Pod* pod = call_ ? call_->pod() : nullptr; pod && policy().keeps_sessions())
    session_.renew(policy(), pod->token, unix_seconds_now(), answer.headers);
  for (std::string_view renewed : at_door_.headers.all("Set-Cookie"))
    answer.headers.add("Set-Cookie", std::string(renewed));
  without_body_ =
      answer.own && answer.status >= 400 && request.headers.get("Content-Type").starts_with("application/grpc");
  if (without_body_) say_in_grpc(answer);
  client_.on_head(answer);
}

void Exchange::on_data(std::string_view data) {
  if (stage_ == Stage::kAnswering && !without_body_) client_.on_data(data);
}

void Exchange::on_end(const http::Headers& trailers) {
  if (stage_ == Stage::kAtDoor) return hear_doorman();
  stage_ = Stage::kOver;
  client_.on_end(trailers);
}

void Exchange::on_broken() {
  if (stage_ == Stage::kAtDoor) return refuse(500);
  stage_ = Stage::kOver;
  client_.on_broken();
}

}  // namespace skerry::ingress
