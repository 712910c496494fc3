// HTTP/1.1 and upgrades to a pod.
#include <linux/sockios.h>
#include <sys/ioctl.h>

#include "net/ingress/http1.h"
#include "net/ingress/pod_wire.h"
#include "net/ingress/tolerance.h"

namespace skerry::ingress {
namespace {

class Http1PodWire final : public PodWire {
 public:
  using PodWire::PodWire;

 private:
  void ask(const Question& q) override {
    const bool body_is_usual = q.method == "POST" || q.method == "PUT" || q.method == "PATCH";
    // A server that expects no body may take it for the next request, and give its answer to the next client.
    reusable_ = q.upgrade.empty() && (q.length == 0u || body_is_usual);
    body_.reset();
    out_.append(q.method).append(" ").append(q.target).append(" HTTP/1.1\r\n");
    add_field(out_, "Host", host_for(q));
    out_ += q.fields;
    if (!q.length) out_ += "Transfer-Encoding: chunked\r\n";
    else if (*q.length > 0 || body_is_usual) add_field(out_, "Content-Length", std::to_string(*q.length));
    if (!q.upgrade.empty()) add_field(out_ += "Connection: Upgrade\r\n", "Upgrade", q.upgrade);
    else if (!reusable_) out_ += "Connection: close\r\n";
    out_ += "\r\n";
    sent_ = out_.size();
  }

  void send(std::string_view data) override {
    const size_t before = out_.size();
    if (call_->question.length) out_ += data;
    else add_chunk(out_, data);
    sent_ += out_.size() - before;
  }

  void finish() override { call_->question.upgrade.empty() ? send("") : end_output(); }

  size_t listen(std::string_view input, Call* call) override {
    const size_t size = input.size();
    if (!call) {
      if (ended_ || size > 0) close();
    } else if (!read_head(input, *call) || (body_ && call_ && !becomes_relay_ && !read_body(input, *call))) {
      fail(Failure::kFinal);
    } else if (!body_ && ended_) {
      fail(closed_before_request() ? Failure::kUnheard : Failure::kDropped);
    }
    return size - input.size();
  }

  Status read_head(std::string_view& input, Call& call) {
    while (!body_) {
      const std::string_view text = TRY(whole_head(input, searched_));
      if (text.empty()) break;
      input.remove_prefix(text.size());
      http::ResponseHead head = TRY(parse_pod_head(text));
      if (head.status == 101) TRY(check_upgrade(head.headers, call.question));
      if (head.status < 200 && head.status != 101) continue;
      if (head.minor_version == 0 || head.headers.has_token("Connection", "close")) reusable_ = false;
      Answer answer{head.status, std::move(head.reason), std::move(head.headers)};
      body_ = TRY(read_framing(answer, call.question));
      becomes_relay_ = head.status == 101 && call.mesh_client.address;
      call.on_head(answer);
    }
    return {};
  }

  static Status check_upgrade(http::Headers& response, const Question& question) {
    if (response.get("Upgrade").empty()) response.set("Upgrade", question.upgrade);
    if (!question.upgrade.empty() && may_upgrade_to(response.get("Upgrade"))) return {};
    return internal_error("a protocol upgrade that the client did not request");
  }

  Result<BodyReader> read_framing(Answer& answer, const Question& question) {
    if (auto body = body_of(answer, question.method)) return body;
    reusable_ = false;
    answer.length.reset();
    repair_framing(answer.headers, question.tolerant);
    return body_of(answer, question.method);
  }

  Status read_body(std::string_view& input, Call& call) {
    std::string room;
    if (!call.is_full()) call.on_data(TRY(body_->take(input, room)));
    if (body_->done()) complete({}, reusable_ && input.empty() && out_.empty() && call.finished());
    else if (!ended_ || !input.empty()) return {};
    else if (body_->until_closed() && !broken_) complete({}, false);
    else return internal_error("the answer was cut short");
    return {};
  }

  // Its FIN acknowledges all that it had got by then.
  bool closed_before_request() const {
    int unacknowledged = 0;
    return !broken_ && !transport_.tls() && ::ioctl(transport_.fd(), SIOCOUTQ, &unacknowledged) == 0 &&
           static_cast<size_t>(unacknowledged) + out_.size() >= sent_;
  }

  std::optional<BodyReader> body_;  // once the head has come
  size_t searched_ = 0;
  uint64_t sent_ = 0;  // of this request
  bool reusable_ = true, becomes_relay_ = false;
};

}  // namespace

std::shared_ptr<PodWire> make_http1_pod_wire(Wires& wires, http::Transport transport) {
  return std::make_shared<Http1PodWire>(wires, std::move(transport));
}

}  // namespace skerry::ingress
