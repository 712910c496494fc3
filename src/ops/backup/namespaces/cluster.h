// Cluster: the API as backups and restores use it, over HTTP and with a kubeconfig's credentials. One thread.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "kube/kubeconfig/credentials.h"
#include "lib/http/channels.h"
#include "lib/json/json.h"

namespace skerry::backup {

class Cluster {
 public:
  // Once `interrupted` is set all fails that waits; deleting goes on.
  Cluster(const kubeconfig::RestConfig& config, const Clock& clock, const std::atomic<bool>& interrupted);
  ~Cluster() { loop_->stop(); }

  // Answers other than 2xx are errors. PATCH is a merge patch.
  Result<Json> ask(const std::string& method, const std::string& path, const Json& body = Json());
  Result<std::string> ask_text(const std::string& path) { return send("GET", path, 1 << 20); }
  Result<std::string> post_bytes(const std::string& path, std::string body);
  // From any thread. The running request fails, and so do all later ones.
  void abort_requests() { client_.stop(); }
  // All pages; the items have kind and apiVersion.
  Result<Json> list(const std::string& path);
  // The same, one item at a time. No more than a few megabytes of them are in memory.
  // With a `revision`, the items are as they were at it, and all have their managedFields.
  Status for_each(const std::string& path, const std::function<Status(Json)>& take, int64_t revision = 0);
  void set_detour(http::FindDetour detour) { detour_ = std::move(detour); }

  struct Kind {
    std::string api_version, kind, plural;
    std::string path(const std::string& ns) const;
  };
  // Those of that version which lie in namespaces, and can be listed and made.
  Result<std::vector<Kind>> kinds_of(const std::string& api_version);

  // In a holder.
  Result<std::shared_ptr<http::ChannelSession>> exec(const std::string& pod_path, const std::string& word,
                                                     const std::string& argument);
  Result<std::shared_ptr<http::ChannelSession>> exec_in(const std::string& pod_path, const std::string& container,
                                                        const std::vector<std::string>& command,
                                                        http::ChannelOptions channels);
  Status goes_on() const;
  const Clock& clock() const { return clock_; }

 private:
  Result<std::string> send(const std::string& method, const std::string& path, size_t max_bytes,
                           const char* content_type = nullptr, std::string body = "");

  const kubeconfig::RestConfig config_;
  const Clock& clock_;
  const std::atomic<bool>& interrupted_;
  kubeconfig::Credentials credentials_;
  http::Client client_;
  http::FindDetour detour_;
  uint64_t tls_generation_ = 0;
  const std::shared_ptr<http::EventLoop> loop_ = std::make_shared<http::EventLoop>();
  bool loop_runs_ = false;
};

std::string core_path(const std::string& ns, const std::string& rest);  // "/api/v1/namespaces/<ns><rest>"

}  // namespace skerry::backup
