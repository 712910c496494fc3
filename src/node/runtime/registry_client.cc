#include "node/runtime/registry_client.h"

#include <unistd.h>

#include <algorithm>

#include "lib/crypto/sha256.h"
#include "lib/http/retries.h"

namespace skerry::runtime {

namespace {

constexpr uint64_t kWorthAnotherTry = 16 << 10;
constexpr size_t kMostForeignUrls = 4;

http::ClientOptions client_options_for(const RegistryEndpoint& endpoint, http::ClientTls tls, std::string proxy) {
  if (proxy.empty()) return {.tls = std::move(tls)};
  http::ClientOptions options = http::download_options({.tls = std::move(tls), .proxy = std::move(proxy)});
  options.retries = !endpoint.is_mirror;  // A busy mirror must not delay the next endpoint.
  return options;
}

}  // namespace

RegistryClient::RegistryClient(const RegistryEndpoint& endpoint, const RegistryAuth& auth, http::ClientTls tls,
                               Pace* pace, bool urgent, std::string proxy)
    : pace_(pace),
      urgent_(urgent),
      is_mirror_(endpoint.is_mirror),
      client_(client_options_for(endpoint, std::move(tls), std::move(proxy))),
      repository_(endpoint, {auth.username, auth.password, auth.identity_token, auth.registry_token}, transport()) {
  if (pace_) pace_->enter(client_);
}

RegistryClient::~RegistryClient() {
  if (pace_) pace_->leave(client_);
}

oci::Transport RegistryClient::transport() {
  return {[this](const http::ClientRequest& request, bool, const http::Client::OnHead& on_head,
                 const http::Client::OnChunk& on_chunk) {
    const http::Client::OnChunk paced = [&](std::string_view chunk) {
      if (pace_) pace_->took(chunk.size());
      return on_chunk(chunk);
    };
    const auto send_once = [this](const auto&... arguments) { return client_.send(arguments...); };
    const auto may_go_on = [this] { return pace_ ? pace_->may_go_on(urgent_) : Status(); };
    auto response = has_mirror_served_ ? http::send_with_retries(request, on_head, paced, send_once, may_go_on)
                                       : send_once(request, on_head, paced);
    if (is_mirror_ && response && response->status == 200 && request.url.find("/manifests/") != std::string::npos)
      has_mirror_served_ = true;
    return response;
  }};
}

Result<std::string> RegistryClient::blob(const std::string& digest, size_t bound) {
  std::string bytes;
  const auto add = [&](std::string_view chunk) -> Status {
    if (bytes.append(chunk).size() <= bound) return {};
    return Error(Reason::kRequestEntityTooLarge, "blob " + digest + " is too large");
  };
  TRY(repository_.read_blob(digest, 0, {.add = add}));
  if (crypt::sha256_digest(bytes) != digest) return Error(Reason::kInvalid, "blob " + digest + " came damaged");
  return bytes;
}

Status RegistryClient::download_more(const std::string& digest, uint64_t size, const std::string& file,
                                     os::PartialFile& part, const std::vector<std::string>& urls) {
  if (pace_) TRY(pace_->may_go_on(urgent_));
  Status written;
  const auto begin = [&](bool resumed) {
    written = part.resume_at(resumed ? part.size() : 0);
    return written;
  };
  const auto add = [&](std::string_view chunk) {
    written = part.append(chunk);
    return written && pace_ && part.size() < size ? pace_->may_go_on(urgent_) : written;
  };
  Status read = repository_.read_blob(digest, part.size(), {begin, add});
  if (!read && read.error().is(Reason::kNotFound))
    for (size_t i = 0; i < std::min(urls.size(), kMostForeignUrls) && !read && written; ++i)
      read = repository_.read_foreign_blob(urls[i], part.size(), {begin, add});
  // A file that did not fit, or whose range the registry refuses, cannot be resumed.
  if (!written || (!read && read.error().code == 416)) unlink(file.c_str());
  return read;
}

Status RegistryClient::download(const std::string& digest, uint64_t size, const std::string& file,
                                const std::vector<std::string>& urls) {
  // Another pull may fetch the same blob.
  const os::PartialFile::Options options{
      .max_bytes = size, .too_large = "blob " + digest + " is larger than its manifest says", .exclusive = true};
  os::PartialFile part = TRY(os::PartialFile::open(file, options));
  // Links in the field drop: it goes on where it ended.
  uint64_t furthest = part.size();
  for (int in_vain = 0; part.size() < size;) {
    const Status done = download_more(digest, size, file, part, urls);
    if (!done && !done.error().is(Reason::kServiceUnavailable) && !done.error().is(Reason::kTimeout)) return done;
    in_vain = part.size() >= furthest + kWorthAnotherTry ? 0 : in_vain + 1;
    furthest = std::max(furthest, part.size());
    if (in_vain < 3 || part.size() == size) continue;
    TRY(done);
    break;  // it says that this is all
  }
  std::string actual = TRY(crypt::sha256_of_file(file));
  if (actual != digest) {
    unlink(file.c_str());
    return Error(Reason::kInvalid, "failed commit: unexpected digest " + actual + ", expected " + digest);
  }
  return {};
}

}  // namespace skerry::runtime
