// Call: one request to a backend, tried at other pods where that is safe, and counted. The loop's thread only.
#pragma once

#include "net/ingress/backend.h"

namespace skerry::ingress {

enum class Failure {
  kUnreached,  // no connection came about
  kUnheard,    // the pod has closed an old connection, and certainly without having seen the request
  kDropped,    // it may have seen it
  kSilent,
  kDenied,  // by a policy
  kFinal,
};

class Call : public std::enable_shared_from_this<Call> {
 public:
  // Without a receiver it is a copy, whose answer is dropped. `retry` may be null, and is there until cancel().
  Call(Switchboard& board, BackendPtr backend, Question question, Patience patience, const Retry* retry,
       const Visitor& visitor, Receiver* receiver);
  ~Call();

  // For who asks. Where no pod answers, the receiver gets an answer of the proxy's own, perhaps at once.
  void start(std::string_view pod_token = "");
  void send(std::string_view data);
  void finish();
  size_t backlog() const;
  void resume();  // the receiver has room again
  void cancel();  // it hears no more
  // Gives the connection to the pod away after an upgrade. False if it has been lost.
  bool hand_over(Wire& relay);
  const Pod* pod() const { return pod_.get(); }
  const BackendPtr& backend() const { return backend_; }

  // For the wire that carries it.
  void on_head(Answer& answer);
  void on_data(std::string_view data);
  void on_end(const http::Headers& trailers);
  void on_failure(Failure failure, bool reused);
  void on_room();
  bool is_full() const { return receiver_ && receiver_->is_full(); }
  bool answered() const { return answered_; }
  // Whether another pod would be tried after this failure.
  bool can_fail_over(Failure failure) const;
  bool finished() const { return finished_; }
  size_t bytes_kept() const { return question.fields.size() + question.target.size() + body_.capacity(); }

  const Question question;
  const Patience patience;
  const std::string client;
  const MeshClient mesh_client;

 private:
  void attempt(std::string_view pod_token, bool may_reuse);
  PodWire* idle_wire(bool http2) const;
  bool may_retry() const;
  bool may_repeat(Failure failure) const;  // without a route's Retry
  void retry();
  void drop_wire();
  MonoTime request_due() const;
  bool set_alarm(MonoTime due);  // if it cannot, the call is given up
  void clear_alarm();
  void on_alarm();
  void give_up(int status);
  void count(int status);
  void forget_body();

  Switchboard& board_;
  Wires& wires_;
  const BackendPtr backend_;
  const Retry* const retry_;
  Receiver* receiver_;
  const bool is_copy_;
  const MonoTime begun_;
  PodPtr pod_;
  PodWire* wire_ = nullptr;
  std::string body_;  // all that was sent, while it can be repeated
  std::optional<Alarms::Id> alarm_;
  int attempts_ = 0, retries_ = 0;  // the second: of those, for retry_
  bool repeatable_ = true, finished_ = false, answered_ = false, backing_off_ = false;
};

}  // namespace skerry::ingress
