// Http1Exchange: how an answer looks in HTTP/1.1. Internal to http.
#pragma once

#include "lib/http/exchange.h"
#include "lib/http/parser.h"
#include "lib/http/server_connection.h"

namespace skerry::http {

class Http1Exchange final : public Exchange {
 public:
  // `keep_alive`: the connection may serve further requests.
  Http1Exchange(std::shared_ptr<ServerConnection> connection, int minor_version, bool keep_alive)
      : connection_(std::move(connection)), minor_version_(minor_version), keep_alive_(keep_alive) {}

  ServerShared& shared() override { return connection_->shared(); }
  std::shared_ptr<Request> request() override { return connection_->request(); }
  void belongs_to(const Party& party) override { connection_->belongs_to(party); }
  void admit() override { connection_->admit(); }
  void answer(int status, Headers headers, std::vector<Bytes> body) override;
  void answer(int status, Headers headers, bool has_body, std::shared_ptr<ServerStream> stream) override;
  std::shared_ptr<ByteStream> upgrade(Headers headers, size_t max_pending) override;
  std::shared_ptr<ByteStream> hijack(size_t max_pending) override { return take_over(max_pending, ""); }

  Outgoing::Push push(std::span<const Bytes> parts, size_t bound) override;
  void finish() override;
  void abort() override { connection_->abort(); }
  const Outgoing& waiting() const override { return connection_->waiting(); }
  bool wait_pending_at_most(size_t bytes) override { return connection_->wait_pending_at_most(bytes); }

 private:
  bool keep_alive(Headers& headers) const;
  std::shared_ptr<ByteStream> take_over(size_t max_pending, std::string head);

  const std::shared_ptr<ServerConnection> connection_;
  const int minor_version_;
  const bool keep_alive_;
  bool chunked_ = false;  // the stream's body
};

}  // namespace skerry::http
