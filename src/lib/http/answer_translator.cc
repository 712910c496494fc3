#include "lib/http/answer_translator.h"

#include "lib/http/http1_head.h"

namespace skerry::http {

void AnswerTranslator::start(Callbacks callbacks) {
  if (callbacks.also_held) exchange_->also_held(std::move(callbacks.also_held));
  if (callbacks.on_drain) stream_->on_drain(std::move(callbacks.on_drain));
  stream_->on_close([closed = std::move(callbacks.on_close)] {
    if (closed) closed();
  });
}

bool AnswerTranslator::write(Bytes bytes) {
  std::lock_guard l(mutex_);
  if (closed()) return false;
  if (bytes->empty()) return exchange_->changed(), true;  // nothing to send, but more to count
  if (begun_ && !chunks_) return !has_body_ || stream_->write(std::move(bytes));
  input_ += *bytes;
  if (!begun_ && !begin()) return true;
  std::string body;
  if (!has_body_) {
    input_.clear();
  } else if (chunks_) {
    const auto taken = chunks_->feed(input_, body, SIZE_MAX);
    if (!taken) return exchange_->abort(), false;
    input_.erase(0, *taken);
  } else {
    body.swap(input_);
  }
  return body.empty() || stream_->write(make_bytes(std::move(body)));
}

bool AnswerTranslator::begin() {
  auto taken = take_response_head(input_);
  if (taken && !*taken) return false;
  begun_ = true;
  if (!taken) {
    input_.clear();
    exchange_->abort();
    return true;
  }
  auto& head = *taken;
  has_body_ = !bodyless(head->status) && !exchange_->is_head();
  if (head->headers.has("Transfer-Encoding")) chunks_.emplace();
  exchange_->answer(head->status, std::move(head->headers), has_body_, stream_);
  return true;
}

void AnswerTranslator::close() {
  std::lock_guard l(mutex_);
  // Half an answer must not look like a whole one.
  if (!begun_ || (has_body_ && chunks_ && !chunks_->done())) return exchange_->abort();
  stream_->finish();
}

}  // namespace skerry::http
