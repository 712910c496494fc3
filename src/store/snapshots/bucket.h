// Bucket: a folder of S3-compatible storage. What put() stores is compressed and sealed (sealing.h), and read back.
//
// Calls block, and ask again a few times where link or server fail. One thread at a time, but for stop().
#pragma once

#include <string>
#include <vector>

#include "lib/archive/stream.h"
#include "lib/http/client.h"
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

class Bucket {
 public:
  struct Entry {
    std::string name;  // below the folder
    uint64_t bytes = 0;
  };

  Bucket(BucketSettings settings, const Clock& clock);

  Result<std::vector<Entry>> list(const std::string& beginning);
  // What does not come back as it was sent is an error, and is removed if that can be done.
  Status put(const std::string& name, archive::Source content);
  // The bucket outlives the source.
  Result<archive::Source> get(const std::string& name);
  // For what the caller has encrypted, or what is no secret. It is read back too.
  Status put_as_is(const std::string& name, const std::string& bytes);
  // Fewer bytes only where the object ends.
  Result<std::string> get_range(const std::string& name, uint64_t offset, uint64_t bytes);
  // Whether the server announces that a lifecycle rule is going to delete this object.
  Result<bool> expires(const std::string& name);
  Status remove(const std::string& name);
  Status check_passphrase() const;
  // What runs fails soon, and all that comes later.
  void stop() { client_.stop(); }

 private:
  // `key`: empty for the bucket itself. Answers other than 2xx are errors.
  Result<http::ClientResponse> ask(const std::string& method, const std::string& key, const S3Query& query = {},
                                   std::string body = "", const std::string& range = "");
  Error refusal(const http::ClientResponse& answer) const;
  Status upload(const std::string& key, archive::Source bytes);
  Status upload_parts(const std::string& key, const std::string& id, std::string part, archive::Portions& rest);
  archive::Source download(const std::string& key);

  const BucketSettings settings_;
  const Clock& clock_;
  http::Client client_;
  std::chrono::nanoseconds behind_{0};  // our clock, of the bucket's
};

}  // namespace skerry::backup
