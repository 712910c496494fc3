// PodWire: a connection to a pod. It carries one call at a time, and between two waits in its pod's pool.
//
// A node that loses power sends no reset, and its pods stay listed as ready for almost a minute. So a call that takes
// longer than a second asks the kernel whether the pod still acknowledges, which a slow pod does and a lost one does
// not.
#pragma once

#include "net/ingress/call.h"
#include "net/ingress/hop.h"

namespace skerry::ingress {

class PodWire : public Wire {
 public:
  // Null if it fails at once.
  static PodWire* connect(Wires& wires, Hop hop, const Backend& backend, PodPtr pod, bool http2);
  using Wire::Wire;

  // A connection of the mesh was allowed for one client only.
  bool can_carry(const MeshClient& client, bool http2, bool in_tunnel) const {
    return http2 == http2_ && client.address == link_->flow.from && in_tunnel == link_->has_tunnel();
  }
  void carry(std::shared_ptr<Call> call);
  virtual void send(std::string_view data) = 0;
  virtual void finish() = 0;
  virtual size_t backlog() const { return out_.size(); }
  void abandon();
  // After an upgrade in the mesh, it reads no further and waits for this.
  void become(Wire& relay);

 protected:
  virtual void ask(const Question& question) = 0;
  // As Wire::work, once it is connected. No call: it is idle.
  virtual size_t listen(std::string_view input, Call* call) = 0;
  const std::string& host_for(const Question& question) const { return host_.empty() ? question.host : host_; }
  void complete(const http::Headers& trailers, bool reusable);
  void fail(Failure failure);
  void on_drained() override;
  size_t bytes_kept() const override { return call_ ? call_->bytes_kept() : 0; }

  std::shared_ptr<Call> call_;

 private:
  size_t work(std::string_view input) final;
  MonoTime deadline() const final;
  MonoTime timeout() const;
  void on_late() final;
  void check_pod();
  void set_probing(bool is_fast);
  void on_closed() final;
  std::string_view client() const final { return call_ ? std::string_view(call_->client) : ""; }

  PodPtr pod_;
  std::string host_;  // where Target::own_host_header asks for it
  http::SslContext tls_;
  MonoTime checked_{};       // the last check of the pod, or the start of the call
  MonoTime acknowledged_{};  // the last check that found nothing outstanding
  bool http2_ = false;
  bool probing_ = false;  // with TCP keepalives
  bool reached_ = false, reused_ = false, abandoned_ = false;
};

std::shared_ptr<PodWire> make_http1_pod_wire(Wires& wires, http::Transport transport);
std::shared_ptr<PodWire> make_http2_pod_wire(Wires& wires, http::Transport transport);

}  // namespace skerry::ingress
