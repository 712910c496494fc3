// Permits: reads pods from the server, to learn that it has not marked them (kube/api/autonomy.h) and so cannot begin
// to put others in their place before the time that was promised. Not from the mirror: nobody knows how old that is.
//
// Threads: ask from anywhere, never waits; the server is asked on the executor given, until it has answered.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "kube/client/controller.h"
#include "kube/client/server_away.h"
#include "lib/base/guarded.h"
#include "node/sync/mirror.h"

namespace skerry::agent {

class Permits final : public client::Reconciler {
 public:
  struct Answer {
    std::optional<MonoTime> asked_at;  // of the last one that counts
    std::optional<seconds> promised;   // what the server had then
    bool tried = false;
  };

  // `wake` is given the uid of a pod for which there is another answer.
  Permits(client::Client& uplink, Mirror& mirror, Executor& executor, std::function<void(const std::string&)> wake);
  ~Permits() override { stop(); }
  void stop();

  void ask(const api::Meta& pod);
  Answer answer(const std::string& uid);
  void forget(const std::string& uid) { entries_.lock()->erase(uid); }

  Result<client::Outcome> reconcile(const client::Key& uid) override;

 private:
  struct Entry {
    std::string ns, name;
    Answer answer;
    bool asking = false;
    Backoff retry = client::kTryAgain;
  };

  client::Client& uplink_;
  Mirror& mirror_;
  const Clock& clock_;
  const std::function<void(const std::string&)> wake_;
  Guarded<std::map<std::string, Entry>> entries_;  // by uid
  client::Controller controller_;
  std::optional<client::OnReturn> on_return_;
};

}  // namespace skerry::agent
