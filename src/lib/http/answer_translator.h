// AnswerTranslator: takes a response as HTTP/1.1 sends it and answers an HTTP/2 request with it. So proxy() need not
// know how its client speaks. Internal to http.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "lib/http/byte_stream.h"
#include "lib/http/http2_exchange.h"
#include "lib/http/parser.h"
#include "lib/http/response_writer.h"

namespace skerry::http {

class AnswerTranslator final : public ByteStream {
 public:
  AnswerTranslator(std::shared_ptr<Http2Exchange> exchange, std::shared_ptr<ServerStream> stream)
      : exchange_(std::move(exchange)), stream_(std::move(stream)) {}

  void start(Callbacks callbacks) override;  // nothing ever comes from the client: its request is complete
  using ByteStream::write;
  bool write(Bytes bytes) override;
  size_t pending() const override { return stream_->pending(); }
  bool closed() const override { return stream_->closed(); }
  bool wait_pending_at_most(size_t bytes) override { return stream_->wait_pending_at_most(bytes); }
  void pause() override {}
  void resume() override {}
  void close() override;
  void abort() override { exchange_->abort(); }

 private:
  bool begin();  // false: the head is not complete

  const std::shared_ptr<Http2Exchange> exchange_;
  const std::shared_ptr<ServerStream> stream_;
  std::mutex mutex_;  // guards the rest
  std::string input_;
  bool begun_ = false, has_body_ = true;
  std::optional<ChunkDecoder> chunks_;
};

}  // namespace skerry::http
