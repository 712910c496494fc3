// Bucket: a Repository in a folder of S3-compatible storage. It retries a few times if the link or the server fails.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "lib/archive/stream.h"
#include "lib/http/client.h"
#include "store/snapshots/repository.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {

struct BucketSettings {
  std::string url{};     // of the bucket: "https://s3.example.com/name" or "https://name.s3.example.com"
  std::string folder{};  // empty, or ends with a slash
  S3Keys keys{};
  http::ClientOptions client{};
  seconds patience{60};                    // with a request that does not move
  std::vector<std::string> passphrases{};  // all are read with, the first is written with
};

class Bucket final : public Repository {
 public:
  Bucket(BucketSettings settings, const Clock& clock);

  std::string kind() const override { return "bucket"; }
  Result<std::vector<Entry>> list(const std::string& prefix) override;
  Result<std::string> get_range(const std::string& name, uint64_t offset, uint64_t bytes) override;
  Result<bool> expires(const std::string& name) override;
  Status remove(const std::string& name) override;
  void stop() override {
    stopped_ = true;
    client_.stop();
  }

 private:
  // `key`: empty for the bucket itself. Answers other than 2xx are errors.
  Result<http::ClientResponse> ask(const std::string& method, const std::string& key, const S3Query& query = {},
                                   std::string body = "", const std::string& range = "");
  Result<http::ClientResponse> send_counted(const http::ClientRequest& request);
  void wait(milliseconds time) const;
  Error refusal(const http::ClientResponse& answer) const;
  Status write(const std::string& name, archive::Source bytes, int64_t expected_size) override;
  Status upload_parts(const std::string& key, const std::string& id, std::string part, archive::Portions& rest);

  const BucketSettings settings_;
  const Clock& clock_;
  http::Client client_;
  std::atomic<bool> stopped_{false};
  std::chrono::nanoseconds behind_{0};  // our clock, of the bucket's
};

}  // namespace skerry::backup
