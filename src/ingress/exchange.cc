#include "ingress/exchange.h"

namespace skerry::ingress {
namespace {

// A mirror never holds up the request: what it cannot take, it does not get.
constexpr size_t kMostCopiesUnderWay = 256, kMostCopyBacklog = 256 << 10;

}  // namespace

Exchange::~Exchange() {
  if (door_) door_->cancel();
  if (call_) call_->cancel();
  if (copy_ && !copy_->finished()) copy_->cancel();
}

void Exchange::start(std::optional<uint64_t> length, bool websocket) {
  table_ = board_.setup.table;
  Verdict verdict = decide(board_.setup, request, visitor_);
  route_ = verdict.route;
  if (verdict.status != 0) return refuse(verdict.status, std::move(verdict.headers));
  if (length.value_or(0) > policy().most_body_bytes) return refuse(413);
  question_ = {request.method, std::move(verdict.target),
               policy().host,  forwarded_fields(request, visitor_, policy()),
               length,         websocket};
  if (question_.host.empty()) question_.host = request.headers.get("Host");
  choose_backends();
  if (websocket && backend_->target.http2) return refuse(400);
  const auto& doorman = policy().doorman;
  if (!doorman) return go_on();
  door_ = make_call(board_.backends[doorman->target], question_for(*doorman, request, visitor_, policy()), this);
  door_->finish();
  door_->start();
}

void Exchange::choose_backends() {
  const auto& backends = board_.backends;
  std::optional<TargetId> target = route_->pinned(request.headers);
  if (!policy().cookie.empty()) pod_token_ = cookie_of(request.headers, policy().cookie);
  if (!target && !pod_token_.empty()) {
    if (backends[route_->target]->has(pod_token_)) target = route_->target;
    for (const Branch& branch : route_->branches)
      if (branch.share.part > 0 && backends[branch.target]->has(pod_token_)) target = branch.target;
  }
  backend_ = backends[target ? *target : route_->next_target()];
  if (backend_->pods.empty()) backend_ = backends[route_->target];
  const auto& mirror = route_->mirror;
  if (mirror && !question_.websocket && backends[mirror->target] != backend_ &&
      mirror->takes(request.method, request.path))
    mirror_ = backends[mirror->target];
}

std::shared_ptr<Call> Exchange::make_call(BackendPtr backend, Question question, Receiver* receiver) {
  return std::make_shared<Call>(board_.wires, std::move(backend), std::move(question), policy().patience, visitor_.name,
                                receiver);
}

void Exchange::hear_doorman() {
  const Doorman& doorman = *policy().doorman;
  if (at_door_.status / 100 == 2) {
    const EndToEnd passes(at_door_.headers);
    for (const std::string& name : doorman.headers)
      for (std::string_view value : at_door_.headers.all(name))
        if (passes(name)) add_field(question_.fields, name, value);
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
  if (mirror_ && mirror_->copies_under_way < kMostCopiesUnderWay)
    copy_ = make_call(std::move(mirror_), question_, nullptr);
  call_ = make_call(std::move(backend_), std::move(question_), this);
  if (call_->question.length == 0u && !call_->question.websocket) finish();
  call_->start(pod_token_);
  if (copy_) copy_->start();
}

void Exchange::refuse(int status, http::Headers headers) {
  if (call_) call_->cancel();
  if (stage_ == Stage::kAnswering) return on_broken();
  stage_ = Stage::kAsking;
  reply(*this, status, std::move(headers));
}

bool Exchange::wants_body() const { return call_ && stage_ != Stage::kOver && call_->backlog() < kBacklogBytes; }

void Exchange::send(std::string_view data) {
  body_bytes_ += data.size();
  if (body_bytes_ > policy().most_body_bytes && !call_->question.websocket) return refuse(413);
  call_->send(data);
  if (copy_) copy_->backlog() < kMostCopyBacklog ? copy_->send(data) : copy_->cancel();
}

void Exchange::finish() {
  if (stage_ == Stage::kOver) return;
  call_->finish();
  if (copy_) copy_->finish();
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
  if (const Pod* pod = call_ ? call_->pod() : nullptr; pod && !policy().cookie.empty() && pod->token != pod_token_)
    answer.headers.add("Set-Cookie", policy().cookie + "=" + pod->token + policy().cookie_attributes);
  for (std::string_view renewed : at_door_.headers.all("Set-Cookie"))
    answer.headers.add("Set-Cookie", std::string(renewed));
  client_.on_head(answer);
}

void Exchange::on_data(std::string_view data) {
  if (stage_ == Stage::kAnswering) client_.on_data(data);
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
