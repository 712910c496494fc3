// StaticPods: the pods of the files in a directory, and their pictures in the API (mirror pods).
//
// What runs depends on the files alone. A changed file's pod starts when the one before it has ended; a file that has
// become unreadable leaves its pod as it is. Pods and statuses are notes of the mirror, so that the next life of the
// agent knows what it finds running. Thread-safe; only reconcile() speaks to the server.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "lib/os/fd.h"
#include "node/pods/own/parts.h"

namespace skerry::agent {

class StaticPods final : public client::Reconciler {
 public:
  using Complain = std::function<void(const std::string& message)>;
  StaticPods(OwnParts parts, Complain complain);

  // Before the mirror's start: what it does not know of by then is taken for left over.
  void start();
  void stop() { controller_.stop(); }

  // Readable when the directory has changed; -1 where that cannot be known.
  int changes() const { return changes_.get(); }
  void read_directory();

  // A change of the API's pods. True if `after` is a mirror pod, which is not to be run.
  bool takes(const api::ObjectPtr& before, const api::ObjectPtr& after);
  // Makes the mirror pod of that name show what runs.
  Result<client::Outcome> reconcile(const client::Key& key) override;

 private:
  struct File {
    std::string seen;    // hash of the text, or why it could not be read
    api::ObjectPtr pod;  // the last that it held
  };
  struct Running {
    std::string file;
    api::ObjectPtr pod;
    Bytes status{};
    bool ending = false;
  };
  // With mutex_ held.
  void read_file_of_pod(const std::string& name);
  void settle();
  void run(const std::string& file, const api::ObjectPtr& pod);
  void save(const Running& running);

  void heard(const std::string& key, Bytes status);
  Result<client::Outcome> create_mirror_pod(const api::Object& pod);

  const OwnParts parts_;
  const Complain complain_;
  os::Fd changes_;
  Mutex mutex_;                             // guards both maps
  std::map<std::string, File> files_;       // by name
  std::map<std::string, Running> running_;  // by key of the pod
  client::Controller controller_;
};

}  // namespace skerry::agent
