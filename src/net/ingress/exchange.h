// Exchange: one request of a client, whichever protocol has brought it: past the doorman, to a backend and its mirrors.
#pragma once

#include "net/ingress/call.h"
#include "net/ingress/compressor.h"
#include "net/ingress/decide.h"
#include "net/ingress/middleware.h"
#include "net/ingress/session.h"

namespace skerry::ingress {

class Exchange final : Receiver {
 public:
  // `visitor` and `client` outlive it.
  Exchange(Switchboard& board, const Visitor& visitor, Receiver& client)
      : board_(board), visitor_(visitor), client_(client) {}
  ~Exchange();

  http::Request request;                                                 // its head, before start()
  void start(std::optional<uint64_t> length, std::string upgrade = "");  // as in Question
  bool wants_body() const;                                               // if not, the client hears on_room()
  void send(std::string_view data);
  void finish();
  void resume();                // the client has room again
  bool hand_over(Wire& relay);  // as in Call
  const BackendPtr& backend() const { return call_->backend(); }

 private:
  enum class Stage { kAtDoor, kAsking, kAnswering, kOver };
  bool passes(const Filters* filters);  // if not, it is answered
  bool choose_backend();                // the same
  void add_mirror(const Mirror& mirror);
  std::shared_ptr<Call> make_call(BackendPtr backend, Question question, Receiver* receiver,
                                  const Retry* retry = nullptr);
  void check_password(const Claim& claim, http::Headers challenge, std::function<void()> if_right);
  void ask_doorman();
  void hear_doorman();
  void run_middlewares();  // from the first that it has not passed
  void resume_middlewares();
  void check_basic_auth(const middleware::BasicAuth& auth);
  void ask_forward_auth(const middleware::ForwardAuth& auth);
  void hear_forward_auth();
  bool passes(const middleware::Limit& limit);
  void apply_middlewares(Answer& answer);
  bool count_hop();
  void go_on();
  void refuse(int status, http::Headers headers = {}, std::string_view page = {});
  const Policy& policy() const { return *route_->policy; }

  void on_head(Answer& answer) override;
  void on_data(std::string_view data) override;
  void on_end(const http::Headers& trailers) override;
  void on_broken() override;
  bool is_full() const override { return client_.is_full(); }
  void on_room() override { client_.on_room(); }

  Switchboard& board_;
  const Visitor& visitor_;
  Receiver& client_;
  std::shared_ptr<const Table> table_;  // as it was when the request came
  const Route* route_ = nullptr;
  Stage stage_ = Stage::kAtDoor;
  Question question_;
  Answer at_door_;
  const Filters* branch_filters_ = nullptr;
  Session session_;
  Limiter::Place place_;
  std::shared_ptr<PasswordChecker::Waiter> checked_;
  BackendPtr backend_, doorman_;
  std::vector<BackendPtr> mirrors_;
  std::shared_ptr<Call> door_, call_;
  std::vector<std::shared_ptr<Call>> copies_;
  size_t middlewares_passed_ = 0;
  std::map<TargetId, BackendPtr> auth_backends_;
  const middleware::ForwardAuth* forward_auth_ = nullptr;  // whose Service is being asked
  std::vector<std::string> auth_cookies_;
  std::vector<Limiter::Place> middleware_places_;
  std::unique_ptr<Compressor> compressor_;
  uint64_t body_bytes_ = 0;
  bool upgraded_ = false;
  bool without_body_ = false;  // of the answer
};

}  // namespace skerry::ingress
