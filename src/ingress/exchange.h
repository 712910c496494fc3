// Exchange: one request of a client, whichever protocol has brought it: past the doorman, to a backend and its mirrors.
#pragma once

#include "ingress/call.h"
#include "ingress/decide.h"
#include "ingress/session.h"

namespace skerry::ingress {

class Exchange final : Receiver {
 public:
  // `visitor` and `client` outlive it.
  Exchange(Switchboard& board, const Visitor& visitor, Receiver& client)
      : board_(board), visitor_(visitor), client_(client) {}
  ~Exchange();

  http::Request request;  // its head, before start()
  // As in Question. The body of a WebSocket is what follows its 101.
  void start(std::optional<uint64_t> length, bool websocket);
  bool wants_body() const;  // if not, the client hears on_room()
  void send(std::string_view data);
  void finish();
  void resume();  // the client has room again

 private:
  enum class Stage { kAtDoor, kAsking, kAnswering, kOver };
  bool passes(const Filters* filters);  // if not, it is answered
  bool choose_backend();                // the same
  void add_mirror(const Mirror& mirror);
  std::shared_ptr<Call> make_call(BackendPtr backend, Question question, Receiver* receiver,
                                  const Retry* retry = nullptr);
  void check_password(const Claim& claim);
  void ask_doorman();
  void hear_doorman();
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
  uint64_t body_bytes_ = 0;
  bool without_body_ = false;  // of the answer
};

}  // namespace skerry::ingress
